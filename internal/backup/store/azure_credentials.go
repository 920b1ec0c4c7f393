package store

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
)

const azureKey = "AZURE_STORAGE_KEY"

// connectAzure returns a client of the container at an address, with the account key or else the workload identity.
func connectAzure(address string, c Config, transport *clock) (*container.Client, error) {
	options := &container.ClientOptions{ClientOptions: azureOptions(transport)}
	if c.Credentials.useKey(azureKey) {
		signer, err := container.NewSharedKeyCredential(c.Account, "")
		if err != nil {
			return nil, err
		}
		options.PerCallPolicies = []policy.Policy{keyReader{from: c.Credentials, signer: signer}}
		return container.NewClientWithSharedKeyCredential(address, signer, options)
	}
	if !strings.HasPrefix(address, "https:") {
		return nil, errors.New("a workload identity needs TLS: set an endpoint with https, or " + azureKey)
	}
	identity, err := workloadIdentity(c.Credentials, transport.next)
	if err != nil {
		return nil, err
	}
	return container.NewClient(address, identity, options)
}

// azureOptions turn the library's retries off, because Store has its own.
func azureOptions(transport http.RoundTripper) azcore.ClientOptions {
	return azcore.ClientOptions{Transport: &http.Client{Transport: transport}, Retry: policy.RetryOptions{MaxRetries: -1}}
}

// keyReader gives the signer the current account key before each request.
type keyReader struct {
	from   Credentials
	signer *container.SharedKeyCredential
}

func (k keyReader) Do(request *policy.Request) (*http.Response, error) {
	key := k.from.read(azureKey)
	if key == "" {
		return nil, fmt.Errorf("%s is missing (%w)", azureKey, ErrDenied)
	}
	if err := k.signer.SetAccountKey(key); err != nil {
		return nil, fmt.Errorf("reading %s: %w (%w)", azureKey, err, ErrDenied)
	}
	return request.Next()
}

// workloadIdentity uses the variables that Azure's webhook gives a pod. The library's default credential would fall back to
// the identity of the node.
func workloadIdentity(c Credentials, transport http.RoundTripper) (azcore.TokenCredential, error) {
	options := &azidentity.WorkloadIdentityCredentialOptions{
		ClientOptions: azureOptions(transport),
		ClientID:      c.variable("AZURE_CLIENT_ID"),
		TenantID:      c.variable("AZURE_TENANT_ID"),
		TokenFilePath: c.variable("AZURE_FEDERATED_TOKEN_FILE"),
		// The webhook names the authority. Discovery would need egress to the public cloud's as well.
		DisableInstanceDiscovery: true,
	}
	options.Cloud.ActiveDirectoryAuthorityHost = c.variable("AZURE_AUTHORITY_HOST")
	if options.TokenFilePath == "" || options.TenantID == "" {
		return nil, fmt.Errorf("there is no key and no workload identity: set %s, or enable workload identity in the cluster", azureKey)
	}
	if options.ClientID == "" {
		return nil, errors.New("AZURE_CLIENT_ID is missing: add azure.workload.identity/client-id to the serviceAccountAnnotations of this Job")
	}
	return azidentity.NewWorkloadIdentityCredential(options)
}
