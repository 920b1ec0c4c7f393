package objectstore

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

const (
	azureAccount = "tests"
	azureClient  = "backup-job"
	// accountToken stands for the token of a ServiceAccount.
	accountToken = "signed-by-kubernetes"
)

// Azurite is Microsoft's emulator of Blob Storage with the container Bucket, and a mock of Microsoft Entra ID.
type Azurite struct {
	// Config has the account key.
	Config store.Config
	// Key and Identity are the variables of a pod with the account key, and of one with a workload identity.
	Key, Identity map[string]string

	client *http.Client
}

// StartAzurite runs both on loopback ports until the test ends. It skips the test without the program.
func StartAzurite(t testing.TB) Azurite {
	t.Helper()
	if _, err := exec.LookPath("azurite-blob"); err != nil {
		t.Skip("SKIP: there is no azurite-blob; install npm, and run: make programs")
	}
	token := azureToken(t)
	entra := httptest.NewTLSServer(entraID(token))
	t.Cleanup(entra.Close)
	private, err := x509.MarshalPKCS8PrivateKey(entra.TLS.Certificates[0].PrivateKey)
	require.NoError(t, err)
	directory := t.TempDir()
	for name, content := range map[string][]byte{
		"cert.pem": []byte(Certificate(entra)),
		"key.pem":  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}),
		"token":    []byte(accountToken),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(directory, name), content, 0o600))
	}
	key := base64.StdEncoding.EncodeToString([]byte(password))
	endpoint := runAzurite(t, directory, key)
	createContainer(t, entra.Client(), endpoint, token)

	keyEnv := map[string]string{"AZURE_STORAGE_KEY": key}
	return Azurite{
		Config: store.Config{
			Provider: store.Azure, Account: azureAccount, Endpoint: endpoint, Bucket: Bucket, CA: Certificate(entra), Credentials: Variables(keyEnv),
		},
		client: entra.Client(),
		Key:    keyEnv,
		Identity: map[string]string{
			"AZURE_AUTHORITY_HOST": entra.URL, "AZURE_TENANT_ID": "tenant", "AZURE_CLIENT_ID": azureClient,
			"AZURE_FEDERATED_TOKEN_FILE": filepath.Join(directory, "token"),
		},
	}
}

// SetTier moves a blob to an access tier, as a lifecycle rule or a rehydration does.
func (a Azurite) SetTier(t testing.TB, key, tier string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, a.Config.Endpoint+"/"+Bucket+"/"+key+"?comp=tier", nil)
	require.NoError(t, err)
	request.Header.Set("Authorization", "Bearer "+azureToken(t))
	request.Header.Set("x-ms-access-tier", tier)
	response, err := a.client.Do(request)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Less(t, response.StatusCode, http.StatusMultipleChoices)
}

func runAzurite(t testing.TB, directory, key string) (endpoint string) {
	t.Helper()
	ports, err := qdrantprocess.FreePorts(t.Context(), 1)
	require.NoError(t, err)
	// Microsoft's library names a newer version of the API than Azurite knows.
	command := exec.CommandContext(context.WithoutCancel(t.Context()), "azurite-blob", "--disableTelemetry", "--skipApiVersionCheck",
		"--blobHost", "127.0.0.1", "--blobPort", fmt.Sprint(ports[0]), "--oauth", "basic", "--cert", "cert.pem", "--key", "key.pem")
	command.Dir = directory
	command.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + directory, "AZURITE_ACCOUNTS=" + azureAccount + ":" + key}
	process, err := childprocess.Start(command, childprocess.Files{Log: filepath.Join(directory, "log")})
	require.NoError(t, err)
	t.Cleanup(func() { process.Kill() })
	return fmt.Sprintf("https://127.0.0.1:%d/%s", ports[0], azureAccount)
}

func createContainer(t testing.TB, client *http.Client, endpoint, token string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeouts.Patience)
	defer cancel()
	require.NoError(t, wait.Until(ctx, "Azurite", wait.Options{Every: 300 * time.Millisecond}, func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodPut, endpoint+"/"+Bucket+"?restype=container", nil)
		if err != nil {
			return err
		}
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		_ = response.Body.Close()
		if response.StatusCode != http.StatusCreated && response.StatusCode != http.StatusConflict {
			return fmt.Errorf("creating the container: %s", response.Status)
		}
		return nil
	}))
}

// azureToken returns an access token. Azurite checks its issuer, audience and times, but no signature.
func azureToken(t testing.TB) string {
	t.Helper()
	issued := time.Now().Add(-time.Minute)
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, jwt.MapClaims{
		"iss": "https://sts.windows.net/tenant/", "aud": "https://storage.azure.com",
		"iat": issued.Unix(), "nbf": issued.Unix(), "exp": issued.Add(time.Hour).Unix(),
	}).SignedString([]byte(password))
	require.NoError(t, err)
	return token
}

// entraID exchanges the token of the ServiceAccount for an access token.
func entraID(token string) http.Handler {
	routes := http.NewServeMux()
	routes.HandleFunc("GET /tenant/v2.0/.well-known/openid-configuration", func(w http.ResponseWriter, r *http.Request) {
		tenant := "https://" + r.Host + "/tenant"
		writeJSON(w, http.StatusOK, map[string]any{
			"issuer": tenant + "/v2.0", "token_endpoint": tenant + "/oauth2/v2.0/token", "authorization_endpoint": tenant + "/oauth2/v2.0/authorize",
		})
	})
	routes.HandleFunc("POST /tenant/oauth2/v2.0/token", func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("client_id") != azureClient || r.FormValue("client_assertion") != accountToken {
			writeJSON(w, http.StatusUnauthorized, map[string]any{"error": "invalid_client", "error_description": "no matching federated identity"})
			return
		}
		writeJSON(w, http.StatusOK, map[string]any{"access_token": token, "token_type": "Bearer", "expires_in": 3000})
	})
	return routes
}
