{{- define "qdrant.validate.security" -}}
{{- $v := .Values -}}
{{- $wrong := list -}}
{{- if eq $v.tls.mode "strict" -}}
{{- if eq $v.tls.issuer "secret" -}}
{{- if not $v.tls.existingSecret -}}
{{- $wrong = append $wrong "tls.existingSecret: TLS requires a certificate; set it to the name of a Secret with tls.crt, tls.key and ca.crt, or set tls.issuer to shepherd or certManager" -}}
{{- end -}}
{{- else -}}
{{- $lifetime := include "qdrant.seconds" $v.tls.lifetime | int64 -}}
{{- $renewBefore := include "qdrant.seconds" $v.tls.renewBefore | int64 -}}
{{- if and (eq $v.tls.issuer "shepherd") (not $v.shepherd.enabled) -}}
{{- $wrong = append $wrong "tls.issuer: shepherd has to renew the certificate; set shepherd.enabled, or set this to certManager or secret" -}}
{{- end -}}
{{- if and (eq $v.tls.issuer "certManager") (not $v.tls.certManager.issuerName) -}}
{{- $wrong = append $wrong "tls.certManager.issuerName: cert-manager needs an issuer; set it to the name of one whose authority is yours" -}}
{{- end -}}
{{- if $v.tls.existingSecret -}}
{{- $wrong = append $wrong "tls.existingSecret: the certificate comes from tls.issuer; set it to null, or set tls.issuer=secret" -}}
{{- end -}}
{{- if ne (list $v.tls.certKey $v.tls.keyKey $v.tls.caKey | join " ") "tls.crt tls.key ca.crt" -}}
{{- $wrong = append $wrong "tls.certKey: the issuer names the entries tls.crt, tls.key and ca.crt; remove tls.certKey, tls.keyKey and tls.caKey" -}}
{{- end -}}
{{- if or (lt $lifetime 3600) (gt $lifetime 31536000) -}}
{{- $wrong = append $wrong "tls.lifetime: certificates are issued for an hour to a year; set it to a value between 1h and 365d" -}}
{{- end -}}
{{- if or (lt $renewBefore 300) (ge $renewBefore $lifetime) -}}
{{- $wrong = append $wrong "tls.renewBefore: a certificate is renewed at least 5 minutes before its end; set it to 5m or more, and to less than tls.lifetime" -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if eq $v.tls.mode "permissive" -}}
{{- $wrong = append $wrong "tls.mode: permissive is reserved for a later version; set it to strict or none" -}}
{{- end -}}
{{- if lt (include "qdrant.seconds" $v.tls.clientDelay | int64) 120 -}}
{{- $wrong = append $wrong "tls.clientDelay: the proxy and shepherd may need two minutes to get a new authority; set it to 2m or more" -}}
{{- end -}}
{{- $running := include "qdrant.config.live" . | fromYaml -}}
{{- if dig "cluster" "enabled" false $running -}}
{{- $wanted := eq (include "qdrant.p2p.scheme" .) "https" -}}
{{- $encrypted := dig "cluster" "p2p" "enable_tls" false $running -}}
{{- if and $wanted (not $encrypted) -}}
{{- $wrong = append $wrong "tls.p2p: the peers of this cluster know each other by addresses without TLS, and that cannot change; upgrade with the profiles that you installed with (docs/operations/upgrade.md#the-values-of-a-release), or set tls.p2p=false" -}}
{{- else if and $encrypted (not $wanted) -}}
{{- $wrong = append $wrong "tls.p2p: the peers of this cluster know each other by addresses with TLS, and that cannot change; upgrade with the profiles that you installed with (docs/operations/upgrade.md#the-values-of-a-release), or set tls.mode=strict and tls.p2p=true" -}}
{{- else if and $v.shepherd.enabled (ne (eq $v.tls.mode "strict") (dig "service" "enable_tls" false $running)) -}}
{{- $pods := include "qdrant.replicas.live" . | int -}}
{{- if gt $pods 1 -}}
{{- $wrong = append $wrong (printf "tls.mode: pods with and without TLS cannot ask each other, so the rollout would stop at the first one; set it back, or scale the StatefulSet to 0 first, and then upgrade with replicas=%d, the present number of pods" $pods) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and .EmptyAuth (include "qdrant.replicas.live" .) -}}
{{- $wrong = append $wrong "auth: the section is empty, which discards the API key of other values files, and the server would accept every request; remove the line, or write auth: {}" -}}
{{- end -}}
{{- if and $v.auth.generate $v.auth.existingSecret -}}
{{- $wrong = append $wrong "auth.generate: conflicts with auth.existingSecret; set only one of them" -}}
{{- end -}}
{{- $keyed := include "qdrant.apiKeySource" . -}}
{{- if and $v.auth.enforceInternal (not $keyed) (not $v.extraEnvFrom) -}}
{{- $wrong = append $wrong "auth.enforceInternal: requires an API key; set auth.existingSecret or auth.generate" -}}
{{- else if and (not $keyed) (not $v.extraEnvFrom) (dig "service" "enforce_internal_auth" false $running) (include "qdrant.hasOtherPeers" .) -}}
{{- $wrong = append $wrong "auth.existingSecret: the running peers would refuse those without the API key; keep the key, or first upgrade with it and auth.enforceInternal=false" -}}
{{- end -}}
{{- range $name, $token := include "qdrant.tokens" . | fromJson -}}
{{- if not (include "qdrant.auth.secretName" $) -}}
{{- $wrong = append $wrong "auth.tokens: are signed with the API key; set auth.existingSecret or auth.generate" -}}
{{- end -}}
{{- if not (regexMatch "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$" $name) -}}
{{- $wrong = append $wrong (printf "auth.tokens.%s: is part of the name of a Secret; use lower-case letters, digits and hyphens" $name) -}}
{{- end -}}
{{- if and (ne ($token.lifetime | default "never") "never") (lt (include "qdrant.seconds" $token.lifetime | int) 600) -}}
{{- $wrong = append $wrong (printf "auth.tokens.%s.lifetime: ends before the kubelet delivers the next token; set at least 10m" $name) -}}
{{- end -}}
{{- if $v.shepherd.tend.dryRun -}}
{{- $wrong = append $wrong "shepherd.tend.dryRun: the tokens would be neither renewed nor revoked; set it to false, and pause shepherd instead" -}}
{{- end -}}
{{- if not ($token.collections | default dict | values | compact) -}}
{{- $wrong = append $wrong (printf "auth.tokens.%s.collections: is empty; name a collection, or remove the token" $name) -}}
{{- end -}}
{{- end -}}
{{- if and (or $v.audit.ship.enabled $v.audit.maxSize) (not (and $v.audit.enabled $v.shepherd.enabled)) -}}
{{- $wrong = append $wrong "audit.ship.enabled: it and audit.maxSize need the log and a sidecar; set audit.enabled=true and shepherd.enabled=true" -}}
{{- end -}}
{{- if not $keyed -}}
{{- range $path, $exposed := dict "loadBalancer.enabled" $v.loadBalancer.enabled "ingress.enabled" $v.ingress.enabled "ingress.grpc.enabled" $v.ingress.grpc.enabled "gateway.httpRoute.enabled" $v.gateway.httpRoute.enabled "gateway.grpcRoute.enabled" $v.gateway.grpcRoute.enabled "service.type" (eq $v.service.type "NodePort") -}}
{{- if $exposed -}}
{{- $wrong = append $wrong (printf "%s: would expose a server without an API key; set auth.existingSecret" $path) -}}
{{- end -}}
{{- end -}}
{{- $service := get $v.config "service" -}}
{{- if and (kindIs "map" $service) (eq (get ($service | default dict) "jwt_rbac" | toString) "true") -}}
{{- $wrong = append $wrong "config.service.jwt_rbac: tokens are signed with the API key, and without one the server accepts every request; set auth.existingSecret" -}}
{{- end -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end }}
