package chart

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

var (
	// secretName is a name whose value nobody else may read. Names of files that hold one are no secret.
	secretName = regexp.MustCompile(`(?i)(api_?key|secret_?key|password|passwd|secret|token|private_?key|access_?key)s?$`)
	// namesOfSecrets are the variables that say what a Secret and its entries are called.
	namesOfSecrets = []string{"SHEPHERD_SECRET", "SHEPHERD_SECRET_KEYS", "SHEPHERD_TLS_SECRET", "SHEPHERD_AUTHORITY_SECRET", "SHEPHERD_ISSUER_SECRET"}
	pem            = regexp.MustCompile(`-----BEGIN [A-Z ]*PRIVATE KEY-----`)
)

// secrets: nothing in a ConfigMap that would have to be in a Secret.
func (f *findings) secrets(o Objects) {
	for _, object := range o.All {
		if secret, is := object.Typed.(*corev1.Secret); is && len(secret.Data)+len(secret.StringData) > 0 {
			f.addf(object, "has entries, which Helm would store with the release")
		}
	}
	for _, object := range o.All {
		configMap, ok := object.Typed.(*corev1.ConfigMap)
		if !ok {
			continue
		}
		for _, file := range slices.Sorted(maps.Keys(configMap.Data)) {
			text := configMap.Data[file]
			if pem.MatchString(text) {
				f.addf(object, "%s holds a private key", file)
			}
			if !strings.HasSuffix(file, ".yaml") {
				continue
			}
			var content any
			if err := yaml.Unmarshal([]byte(text), &content); err != nil {
				f.addf(object, "%s is no YAML: %v", file, err)
				continue
			}
			for _, path := range secretPaths("", content) {
				f.addf(object, "%s holds a secret: %s", file, path)
			}
		}
	}
}

// secretPaths returns the paths below value that are called like a secret and hold some text.
func secretPaths(path string, value any) []string {
	var paths []string
	switch value := value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			at := strings.TrimPrefix(path+"."+key, ".")
			if text, ok := value[key].(string); ok && text != "" && secretName.MatchString(key) {
				paths = append(paths, at)
			}
			paths = append(paths, secretPaths(at, value[key])...)
		}
	case []any:
		for i, element := range value {
			paths = append(paths, secretPaths(fmt.Sprintf("%s[%d]", path, i), element)...)
		}
	}
	return paths
}
