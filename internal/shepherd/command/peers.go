package command

import (
	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/apikeys"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
)

func (s *settings) peers(ownPod string) (*connect.Cluster, error) {
	cluster, err := s.peersBeforeKeys(ownPod)
	if err != nil {
		return nil, err
	}
	return cluster, cluster.Keys.Missing()
}

// peersBeforeKeys is like peers, but the file with the API key may get its key later. In the chart the keys are files,
// which follow the Secret; the environment variable is for the command line and never changes.
func (s *settings) peersBeforeKeys(ownPod string) (*connect.Cluster, error) {
	if err := oneOf("scheme", s.scheme, "http", "https"); err != nil {
		return nil, err
	}
	config := connect.Config{Scheme: s.scheme, Domain: s.domain, CAFile: s.caFile, CAPending: s.tls.source != "", OwnPod: ownPod}
	config.Dial, config.Keys = s.process.Dial, apikeys.Fixed(s.apiKey)
	if s.apiKeyFile != "" {
		config.Keys = apikeys.FromFiles(s.apiKeyFile, s.altAPIKeyFile, s.log)
	}
	cluster, err := connect.New(config)
	switch {
	case err != nil:
		return nil, err
	case s.apiKey != "" && s.apiKeyFile != "":
		return nil, commandline.Usage("set SHEPHERD_API_KEY or %s (--api-key-file), not both", variable("api-key-file"))
	case s.apiKeyFile == "" && s.altAPIKeyFile != "":
		return nil, commandline.Usage("--alt-api-key-file (%s): set %s (--api-key-file) too", variable("alt-api-key-file"), variable("api-key-file"))
	}
	return cluster, nil
}
