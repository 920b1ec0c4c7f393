{{- define "qdrant.validate.network" -}}
{{- $v := .Values -}}
{{- $wrong := list -}}
{{- range $name, $value := $v.proxy.headers -}}
{{- if not (and (regexMatch "^[A-Za-z][A-Za-z0-9-]*$" $name) (regexMatch "^[^\"\\\\$\\x00-\\x1f]*$" $value)) -}}
{{- $wrong = append $wrong (printf "proxy.headers.%s: nginx cannot send this header; write a name of letters, digits and hyphens, and a value without quotation marks, backslashes and dollar signs" $name) -}}
{{- end -}}
{{- end -}}
{{- if $v.proxy.enabled -}}
{{- if and $v.proxy.only (not $v.networkPolicy.enabled) -}}
{{- $wrong = append $wrong "proxy.only: only a network policy can keep clients from the servers; set networkPolicy.enabled" -}}
{{- end -}}
{{- if and (include "qdrant.proxy.tls.shared" .) (ne $v.tls.mode "strict") -}}
{{- $wrong = append $wrong "proxy.tls.shareServerCertificate: the servers have no certificate; set tls.mode=strict, or proxy.tls.existingSecret" -}}
{{- end -}}
{{- if and $v.proxy.tls.requiredIfStrict (eq $v.tls.mode "strict") (not $v.proxy.only) (not (include "qdrant.entrance.tls" .)) -}}
{{- $wrong = append $wrong "proxy.tls: the servers accept only TLS, and the proxy would be a way in without it; set proxy.tls.shareServerCertificate=true or proxy.tls.existingSecret, or proxy.enabled=false to keep the servers as the entrance, or proxy.tls.requiredIfStrict=false to allow plain text" -}}
{{- end -}}
{{- if and $v.proxy.proxyProtocol (not $v.proxy.trustedNetworks) -}}
{{- $wrong = append $wrong "proxy.proxyProtocol: the proxy takes the client's address only from networks that it trusts; add that of the load balancer to proxy.trustedNetworks" -}}
{{- end -}}
{{- end -}}
{{- /* The schema admits this type only because its own refusal could not name the remedy. */ -}}
{{- if eq $v.service.type "LoadBalancer" -}}
{{- $wrong = append $wrong "service.type: a load balancer gets a Service of its own; set loadBalancer.enabled and loadBalancer.sourceRanges instead" -}}
{{- end -}}
{{- $nodePorts := $v.service.nodePorts -}}
{{- if and (or $nodePorts.http $nodePorts.grpc) (or (ne $v.service.type "NodePort") (eq (int $nodePorts.http) (int $nodePorts.grpc))) -}}
{{- $wrong = append $wrong "service.nodePorts: needs two different ports and a Service with node ports; set service.type=NodePort" -}}
{{- end -}}
{{- if or (ne (len $v.service.ipFamilies) (uniq $v.service.ipFamilies | len)) (and (gt (len $v.service.ipFamilies) 1) (not (has $v.service.ipFamilyPolicy (list "PreferDualStack" "RequireDualStack")))) -}}
{{- $wrong = append $wrong "service.ipFamilies: lists a family twice, or two for Services with one; set service.ipFamilyPolicy=PreferDualStack, or remove one" -}}
{{- end -}}
{{- if and $v.loadBalancer.enabled $v.networkPolicy.enabled (not $v.loadBalancer.sourceRanges) -}}
{{- $wrong = append $wrong "loadBalancer.sourceRanges: the network policy blocks clients outside the cluster; set the networks that can connect, or [0.0.0.0/0] for all" -}}
{{- end -}}
{{- range $range := $v.loadBalancer.enabled | ternary $v.loadBalancer.sourceRanges list -}}
{{- if contains "." $range -}}
{{- $address := 0 -}}
{{- range splitList "/" $range | first | splitList "." -}}{{- $address = add (mul $address 256) (int .) -}}{{- end -}}
{{- $size := 1 -}}
{{- range splitList "/" $range | last | int | sub 32 | int | until -}}{{- $size = mul $size 2 -}}{{- end -}}
{{- if mod $address $size -}}
{{- $wrong = append $wrong (printf "loadBalancer.sourceRanges: %s is an address in a network, and Kubernetes refuses that; set the network itself, such as 10.0.0.0/8, or a single address with /32" $range) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and $v.ingress.enabled (not $v.ingress.hosts) -}}
{{- $wrong = append $wrong "ingress.hosts: an Ingress without hosts routes no requests; add a host, such as {host: qdrant.example.org}" -}}
{{- end -}}
{{- if and $v.ingress.grpc.enabled (not $v.ingress.grpc.hosts) -}}
{{- $wrong = append $wrong "ingress.grpc.hosts: an Ingress without hosts routes no requests; add a host, such as {host: grpc.example.org}" -}}
{{- end -}}
{{- if and $v.gateway.backendTLSPolicy.enabled (include "qdrant.entrance.tls" .) -}}
{{- if and (include "qdrant.entrance.ownCertificate" .) (not $v.gateway.backendTLSPolicy.hostname) -}}
{{- $wrong = append $wrong "gateway.backendTLSPolicy.hostname: the gateway checks the certificate of the proxy; set it to a name in proxy.tls.existingSecret" -}}
{{- else if not (or $v.proxy.enabled $v.shepherd.enabled $v.gateway.backendTLSPolicy.caConfigMap) -}}
{{- $wrong = append $wrong "gateway.backendTLSPolicy.caConfigMap: without shepherd, no ConfigMap has the CA; set it to one with the entry ca.crt" -}}
{{- end -}}
{{- end -}}
{{- range $name, $route := pick $v.gateway "httpRoute" "grpcRoute" -}}
{{- if and $route.enabled (not $route.parentRefs) -}}
{{- $wrong = append $wrong (printf "gateway.%s.parentRefs: a route without a gateway routes no requests; add a gateway, such as {name: my-gateway}" $name) -}}
{{- end -}}
{{- end -}}

{{- $http := $v.gateway.httpRoute -}}
{{- $grpc := $v.gateway.grpcRoute -}}
{{- if and $http.enabled $grpc.enabled -}}
{{- $shared := false -}}
{{- range $parent := $http.parentRefs -}}{{- $shared = or $shared (has $parent $grpc.parentRefs) -}}{{- end -}}
{{- $both := or (not $http.hostnames) (not $grpc.hostnames) -}}
{{- range $host := $http.hostnames -}}{{- $both = or $both (has $host $grpc.hostnames) -}}{{- end -}}
{{- if and $shared $both -}}
{{- $wrong = append $wrong "gateway.grpcRoute.hostnames: a gateway accepts only one of two routes of different kinds for the same host; set other hostnames than those of gateway.httpRoute, or another sectionName in parentRefs" -}}
{{- end -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end }}
