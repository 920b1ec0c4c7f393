package bundle

import (
	"encoding/base64"
	"regexp"
	"slices"
	"strings"
)

const (
	hidden    = "REDACTED"
	sensitive = `(?i:api[-_]?key|secret(?:[-_]?access)?[-_]?key|access[-_]?key|password|token|authorization|signature|credential)`
)

var (
	// credentials are known by their form, and assignments by their name: the Secrets may be unreadable, or a key may be in the values.
	credentials = regexp.MustCompile(`eyJ[\w-]+\.[\w-]+\.[\w-]+|AGE-SECRET-KEY-[\w-]+|(?s:-----BEGIN [A-Z ]*PRIVATE KEY-----.*?-----END [A-Z ]*PRIVATE KEY-----)`)
	assignments = regexp.MustCompile(`(` + sensitive + `\\?"?(?:: [|>]-?\s+|: ?|=)\\?["']?)[^"'\\\n&{\[ ][^"'\\\n&]*`)
	naming      = regexp.MustCompile(sensitive + `$`)
	passwords   = regexp.MustCompile(`(://)[^/\s:@"]+:[^/\s@"]+`)
	// The server's errors quote the values of requests. In its JSON logs, those quotation marks are escaped.
	quotedInJSON = regexp.MustCompile("\\\\\".*\\\\\"|`.*`")
	quotedInText = regexp.MustCompile("\".*\"|`.*`")
	accessLine   = regexp.MustCompile(`actix_web::middleware::logger`)
)

// redactor removes keys and tokens from a text.
type redactor struct{ secrets []string }

// learn adds the value of a Secret. Short ones would match ordinary words.
func (r *redactor) learn(value []byte) {
	if text := strings.TrimSpace(string(value)); len(text) >= 8 {
		r.secrets = append(r.secrets, text, base64.StdEncoding.EncodeToString(value))
	}
}

func (r *redactor) text(text string) string {
	for _, secret := range r.secrets {
		text = strings.ReplaceAll(text, secret, hidden)
	}
	text = credentials.ReplaceAllString(text, hidden)
	return passwords.ReplaceAllString(assignments.ReplaceAllString(text, "${1}"+hidden), "${1}"+hidden)
}

// serverLog removes what may be a payload or a filter.
func serverLog(log string) string {
	var out strings.Builder
	for line := range strings.Lines(log) {
		switch {
		case accessLine.MatchString(line):
		case strings.HasPrefix(line, "{"):
			line = quotedInJSON.ReplaceAllString(line, hidden)
		default:
			line = quotedInText.ReplaceAllString(line, hidden)
		}
		out.WriteString(line)
	}
	return out.String()
}

// tree redacts decoded JSON, and leaves out some fields at any depth.
func (r *redactor) tree(value any, without ...string) any {
	switch v := value.(type) {
	case string:
		return r.text(v)
	case []any:
		for i := range v {
			if flag, _ := v[i].(string); strings.HasPrefix(flag, "-") && naming.MatchString(flag) && i+1 < len(v) {
				v[i+1] = hidden
			}
			v[i] = r.tree(v[i], without...)
		}
	case map[string]any:
		// An environment variable or a header. Those of the user can be anything.
		if name, named := v["name"].(string); named && v["value"] != nil && (!strings.HasPrefix(name, "SHEPHERD_") || strings.HasSuffix(name, "KEY")) {
			v["value"] = hidden
		}
		for field := range v {
			if _, text := v[field].(string); text && naming.MatchString(field) {
				v[field] = hidden
			}
			if v[field] = r.tree(v[field], without...); slices.Contains(without, field) {
				delete(v, field)
			}
		}
	}
	return value
}
