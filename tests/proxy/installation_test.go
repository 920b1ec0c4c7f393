package proxy

import (
	"crypto/tls"
	"net/http"
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/servertest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// installation is real servers behind nginx, all configured as in the default installation, with shepherd's certificate.
type installation struct {
	*nginx
	objects chart.Objects
	cluster *qdrantprocess.Cluster
	server  profile.Addresses // the first one
	trust   *tls.Config
}

func install(t *testing.T, values string) installation {
	t.Helper()
	return installPeers(t, 1, values)
}

func installPeers(t *testing.T, peers int, values string) installation {
	t.Helper()
	servertest.RequireBinary(t)
	objects := chart.Render(t, values, chart.DefaultInstallation())
	var names []string
	for _, variable := range objects.Job(t, "q-qdrant-keys").Spec.Template.Spec.Containers[0].Env {
		if variable.Name == "SHEPHERD_TLS_NAMES" {
			names = strings.Split(variable.Value, ",")
		}
	}
	directory := t.TempDir()
	trust, err := profile.WriteCertificate(directory, names...)
	require.NoError(t, err)
	config := objects.ConfigMap(t, chart.Fullname).Data["production.yaml"]
	options := qdrantprocess.Options{TLS: directory, Env: []string{"QDRANT__STORAGE__QUOTAS__ENABLED=false"}} // the disk may be full
	cluster, err := profile.Start(t.Context(), directory, peers, config, options)
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	var servers []profile.Addresses
	for _, server := range cluster.Servers {
		servers = append(servers, profile.AddressesOf(server))
	}
	proxy := startRendered(t, directory, objects, servers[0], servers...)
	return installation{nginx: proxy, objects: objects, cluster: cluster, server: servers[0], trust: trust}
}

func (i installation) restClient(t *testing.T) *http.Client {
	t.Helper()
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: i.trust}}
	t.Cleanup(client.CloseIdleConnections)
	return client
}

func (i installation) grpcClient(t *testing.T) *qdrant.Client {
	t.Helper()
	db, err := workload.Connect(i.GRPC, profile.APIKey, i.trust)
	require.NoError(t, err)
	t.Cleanup(func() { _ = db.Close() })
	return db
}
