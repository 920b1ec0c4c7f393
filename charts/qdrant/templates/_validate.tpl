{{/*
Rules that involve more than one value. Rules about a single value are in values.schema.json. Every message starts with
the key and ends with the fix, and all messages are reported together. statefulset.yaml includes this template, so Helm
changes nothing if a rule fails.
*/}}
{{- define "qdrant.validate" -}}
{{- $v := .Values -}}
{{- $wrong := .Conflicts -}}
{{- $peers := include "qdrant.peers" . | int -}}
{{- $peersKey := $v.autoscaling.enabled | ternary "autoscaling.minReplicas" "replicas" -}}
{{- $fullname := include "qdrant.fullname" . -}}

{{- /* The pod label controller-revision-hash is this name plus 11 characters, and a label value has at most 63. */ -}}
{{- if gt (len $fullname) 52 -}}
{{- $wrong = append $wrong (printf "fullnameOverride: the name %q has %d characters, but the maximum is 52; set fullnameOverride to a shorter name" $fullname (len $fullname)) -}}
{{- end -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]*[a-z0-9])?$" $fullname) -}}
{{- $wrong = append $wrong (printf "fullnameOverride: %q is not a valid Service name; set fullnameOverride to a name that starts with a letter and has no dots" $fullname) -}}
{{- end -}}
{{- /* With a different name, Helm would delete the StatefulSet and create another one with empty claims. */ -}}
{{- with include "qdrant.formerName" . -}}
{{- $wrong = append $wrong (printf "fullnameOverride: the StatefulSet of this release is %q, but with these values (including nameOverride) it would be %q; Helm would delete the old cluster and create a new one without the data; set fullnameOverride=%s" . $fullname .) -}}
{{- end -}}
{{- with include "qdrant.formerSelector" . -}}
{{- $wrong = append $wrong (printf "nameOverride: the StatefulSet selects its pods by the name %q, and Kubernetes does not allow to change that; set nameOverride=%s" . .) -}}
{{- end -}}
{{- /* The configuration would name a directory that no pod has. */ -}}
{{- with include "qdrant.auditClaim" . -}}
{{- $has := eq . "true" -}}
{{- if ne $has $v.persistence.audit.enabled -}}
{{- $wrong = append $wrong (printf "persistence.audit.enabled: the StatefulSet was created %s a claim for the audit log, and Kubernetes does not allow to change that; set persistence.audit.enabled=%s, or delete the StatefulSet without its pods first: kubectl -n %s delete statefulset %s --cascade=orphan" (ternary "with" "without" $has) . $.Release.Namespace $fullname) -}}
{{- end -}}
{{- end -}}

{{- /* Qdrant supports upgrades by one minor version. A step back by one may undo an upgrade that is under way. */ -}}
{{- with include "qdrant.serverVersion" . -}}
{{- $new := semver . -}}
{{- $oldest := index $.Chart.Annotations "qdrant-shepherd.io/oldest-server" -}}
{{- $newest := semver $.Chart.AppVersion -}}
{{- if or (semverCompare (printf "<%s" $oldest) .) (semverCompare (printf ">%d.%d" $newest.Major $newest.Minor) .) -}}
{{- $wrong = append $wrong (printf "image.tag: this version of the chart supports Qdrant %s to %d.%d, not %s; set image.tag to one of these, or use the version of the chart for that server" $oldest $newest.Major $newest.Minor .) -}}
{{- end -}}
{{- with include "qdrant.runningVersion" $ -}}
{{- $running := semver . -}}
{{- $steps := sub $new.Minor $running.Minor -}}
{{- if gt $steps 1 -}}
{{- $wrong = append $wrong (printf "image.tag: Qdrant %s runs now, and an upgrade to %s would skip a minor version, which can lose data; set image.tag to the latest patch of %d.%d first" . $new.Original $running.Major (add1 $running.Minor)) -}}
{{- else if lt $steps -1 -}}
{{- $wrong = append $wrong (printf "image.tag: Qdrant %s runs now, and cannot go back to %s, which is more than one minor version older; set image.tag to the version that runs, or restore a snapshot into a new release" . $new.Original) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $path, $labels := dict "commonLabels" $v.commonLabels "podLabels" $v.podLabels "persistence.data.labels" $v.persistence.data.labels "persistence.snapshots.labels" $v.persistence.snapshots.labels "persistence.audit.labels" $v.persistence.audit.labels -}}
{{- range $key := include "qdrant.selectorLabels" $ | fromYaml | keys | sortAlpha -}}
{{- if hasKey $labels $key -}}
{{- $wrong = append $wrong (printf "%s: the label %s is part of the pod selector; remove it" $path $key) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- if and (not $v.cluster.enabled) (gt $peers 1) -}}
{{- $wrong = append $wrong (printf "cluster.enabled: without cluster mode, the %d servers are independent of each other; set cluster.enabled=true or replicas=1" $peers) -}}
{{- end -}}
{{- $factor := include "qdrant.replicationFactor" . | int -}}
{{- if and (gt $peers 0) (gt $factor $peers) -}}
{{- $wrong = append $wrong (printf "collection.replicationFactor: %d copies need at least as many peers, but %s is %d; set %s=%d or collection.replicationFactor=%d" $factor $peersKey $peers $peersKey $factor $peers) -}}
{{- end -}}
{{- if and (gt $peers 0) (not (kindIs "invalid" $v.collection.writeConsistencyFactor)) (gt (int $v.collection.writeConsistencyFactor) $factor) -}}
{{- $wrong = append $wrong (printf "collection.writeConsistencyFactor: %d copies cannot acknowledge a write when there are only %d; set it to %d or less, or set collection.replicationFactor=%d" (int $v.collection.writeConsistencyFactor) $factor $factor (int $v.collection.writeConsistencyFactor)) -}}
{{- end -}}
{{- if not (or (kindIs "invalid" $v.collection.shardNumber) (kindIs "invalid" $v.collection.shardNumberPerNode)) -}}
{{- $wrong = append $wrong "collection.shardNumber: conflicts with collection.shardNumberPerNode; set one of them to null" -}}
{{- end -}}
{{- if kindIs "invalid" $v.strictMode.enabled -}}
{{- range $key, $value := $v.strictMode -}}
{{- if not (kindIs "invalid" $value) -}}
{{- $wrong = append $wrong (printf "strictMode.%s: has no effect while strict mode is off; set strictMode.enabled=true (or false, to confirm that it is off)" $key) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if kindIs "invalid" $v.quotas.enabled -}}
{{- range $key, $value := $v.quotas -}}
{{- if not (kindIs "invalid" $value) -}}
{{- $wrong = append $wrong (printf "quotas.%s: has no effect while nobody manages the quotas; set quotas.enabled=true (or false, to keep them off)" $key) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $name, $limit := pick $v.quotas "maxResidentMemoryPercent" "maxDiskUsagePercent" -}}
{{- if and (not (kindIs "invalid" $limit)) (ge (int $v.quotas.releaseMarginPercent) (int $limit)) -}}
{{- $wrong = append $wrong (printf "quotas.releaseMarginPercent: %d is not less than quotas.%s (%d), so a server that is over its limit would never accept writes again; lower it" (int $v.quotas.releaseMarginPercent) $name (int $limit)) -}}
{{- end -}}
{{- end -}}
{{- if and $v.quotas.enabled (eq (include "qdrant.quotas.keeper" .) "strictMode") (eq (toString $v.strictMode.enabled) "false") -}}
{{- $wrong = append $wrong "quotas.enabled: Qdrant 1.18 enforces these limits in strict mode only; set strictMode.enabled=true, or null" -}}
{{- end -}}

{{- /* Settings that `config` cannot contain, because they would contradict the chart or end the process. */ -}}
{{- $forbidden := dict
  "service.api_key" "set auth.existingSecret; a key must not be in values or in a ConfigMap"
  "service.read_only_api_key" "set auth.existingSecret; a key must not be in values or in a ConfigMap"
  "service.alt_api_key" "set auth.existingSecret; a key must not be in values or in a ConfigMap"
  "service.enable_tls" "set tls.mode"
  "service.verify_https_client_certificate" "remove it; the kubelet's probes have no client certificate, so no pod would become ready"
  "service.http_port" "remove it; Services, probes and policies use port 6333"
  "service.grpc_port" "remove it; Services and policies use port 6334"
  "service.metrics_port" "set metrics.enabled; the port is 6336"
  "service.metrics_prefix" "set metrics.prefix"
  "cluster.enabled" "set the value cluster.enabled"
  "cluster.peer_id" "remove it; all servers would have the same id, and each chooses its own"
  "cluster.p2p.port" "remove it; Services and policies use port 6335"
  "cluster.p2p.enable_tls" "set tls.mode and tls.p2p"
  "storage.storage_path" "remove it; the data volume is mounted at /qdrant/storage"
  "storage.snapshots_path" "remove it; the snapshots volume is mounted at /qdrant/snapshots"
  "storage.snapshots_config.s3_config.access_key" "set QDRANT__STORAGE__SNAPSHOTS_CONFIG__S3_CONFIG__ACCESS_KEY in extraEnv from a Secret"
  "storage.snapshots_config.s3_config.secret_key" "set QDRANT__STORAGE__SNAPSHOTS_CONFIG__S3_CONFIG__SECRET_KEY in extraEnv from a Secret"
  "inference.token" "set QDRANT__INFERENCE__TOKEN in extraEnv from a Secret"
  "storage.collection.replication_factor" "set collection.replicationFactor"
  "storage.collection.write_consistency_factor" "set collection.writeConsistencyFactor"
  "storage.optimizers.indexing_threshold" "write indexing_threshold_kb; with both spellings, the server exits"
  "storage.optimizers.max_segment_size" "write max_segment_size_kb; with both spellings, the server exits"
  "storage.optimizers.memmap_threshold" "set collection.vectorsMemory"
  "storage.hnsw_index.full_scan_threshold" "write full_scan_threshold_kb; with both spellings, the server exits"
-}}
{{- range $path, $fix := $forbidden -}}
{{- $at := $v.config -}}
{{- $section := list -}}
{{- range initial (splitList "." $path) -}}
{{- if kindIs "map" $at -}}
{{- $section = append $section . -}}
{{- if and (hasKey $at .) (not (kindIs "map" (get $at .))) -}}
{{- $wrong = append $wrong (printf "config.%s: would replace a whole section of settings; set a map with the settings to change" (join "." $section)) -}}
{{- end -}}
{{- $at = get $at . -}}
{{- end -}}
{{- end -}}
{{- if and (kindIs "map" $at) (hasKey $at (last (splitList "." $path))) -}}
{{- $wrong = append $wrong (printf "config.%s: cannot be set here; %s" $path $fix) -}}
{{- end -}}
{{- end -}}

{{- /* Environment variables take precedence over `config`, so the same holds for them. A Secret can be the source of a secret. */ -}}
{{- range $v.extraEnv -}}
{{- $path := regexFind "^QDRANT__.*" (toString .name) | trimPrefix "QDRANT__" | replace "__" "." | lower -}}
{{- if regexMatch "(^|[._])(api_key|access_key|secret_key|token)$" $path -}}
{{- if hasKey . "value" -}}
{{- $wrong = append $wrong (printf "extraEnv: %s contains a key in plain text; set auth.existingSecret, or use valueFrom" .name) -}}
{{- end -}}
{{- else if hasKey $forbidden $path -}}
{{- $wrong = append $wrong (printf "extraEnv: %s cannot be set here; %s" .name (get $forbidden $path)) -}}
{{- end -}}
{{- end -}}

{{- range $path, $resources := dict "resources" $v.resources "shepherd.resources" $v.shepherd.resources "shepherd.tend.resources" $v.shepherd.tend.resources "helmTest.resources" $v.helmTest.resources "proxy.resources" $v.proxy.resources "backup.resources" (include "qdrant.backup.resources" . | fromYaml) "backup.verify.resources" $v.backup.verify.resources -}}
{{- $set := include "qdrant.resources" $resources | fromYaml -}}
{{- $limits := get $set "limits" | default dict -}}
{{- $requests := get $set "requests" | default dict -}}
{{- range $name, $request := $requests -}}
{{- if and (hasKey $limits $name) (gt (include "qdrant.amount" $request | float64) (get $limits $name | include "qdrant.amount" | float64)) -}}
{{- $wrong = append $wrong (printf "%s.requests.%s: %v is more than the limit, %v, and Kubernetes would refuse the pods; lower it, or raise %s.limits.%s" $path $name $request (get $limits $name) $path $name) -}}
{{- end -}}
{{- end -}}
{{- /* Devices and huge pages cannot be shared: Kubernetes wants the same request and limit, and whole devices. It counts
       thousandths in 63 bits, and takes what does not fit for a fraction. */ -}}
{{- range $name := concat (keys $limits) (keys $requests) | uniq | sortAlpha -}}
{{- if regexMatch "/|^hugepages-" $name -}}
{{- $limit := hasKey $limits $name | ternary (get $limits $name) 0.5 | include "qdrant.amount" | float64 -}}
{{- $request := hasKey $requests $name | ternary (get $requests $name | default $limit) $limit | include "qdrant.amount" | float64 -}}
{{- $pieces := divf $limit (hasPrefix "hugepages-" $name | ternary (trimPrefix "hugepages-" $name) "1" | include "qdrant.amount" | float64) -}}
{{- if or (ne $request $limit) (ne $pieces (floor $pieces)) (ge $limit 9.2e15) -}}
{{- $wrong = append $wrong (printf "%s.limits.%s: a container gets whole devices and huge pages, and no others can use them; set it to a whole number of them, and the request to the same or to null" $path $name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- range $name := list "data" "snapshots" "audit" -}}
{{- $modes := (get $v.persistence $name).accessModes -}}
{{- if or (not $modes) (and (has "ReadWriteOncePod" $modes) (gt (len $modes) 1)) -}}
{{- $wrong = append $wrong (printf "persistence.%s.accessModes: a claim needs an access mode, and ReadWriteOncePod excludes others; set it to [ReadWriteOnce]" $name) -}}
{{- end -}}
{{- end -}}
{{- if $v.storageClass.create -}}
{{- with include "qdrant.storageClass.live" . -}}
{{- if ne . (dict "provisioner" $v.storageClass.provisioner "parameters" $v.storageClass.parameters "reclaimPolicy" $v.storageClass.reclaimPolicy "volumeBindingMode" $v.storageClass.volumeBindingMode | toJson) -}}
{{- $wrong = append $wrong (printf "storageClass.name: the StorageClass %s exists with another provisioner, parameters or policy (%s), and Kubernetes does not allow to change them; set storageClass.name to another name, or storageClass.create=false to use it as it is" $v.storageClass.name .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if eq $v.persistence.retentionPolicy.whenScaled "Delete" -}}
{{- $wrong = append $wrong "persistence.retentionPolicy.whenScaled: Delete can erase the only copy of data on a peer that leaves; set it to Retain, and delete claims by hand after their peer is gone" -}}
{{- end -}}

{{- if and $v.recovery.deleteClaims (not $v.guard.enabled) -}}
{{- $wrong = append $wrong "recovery.deleteClaims: the guard checks each claim that shepherd deletes; set guard.enabled=true" -}}
{{- end -}}
{{- if and $v.recovery.replaceLostNodes (not $v.recovery.deleteClaims) -}}
{{- $wrong = append $wrong "recovery.replaceLostNodes: a pod leaves a lost node only without its claims; set recovery.deleteClaims=true" -}}
{{- end -}}
{{- if and $v.recovery.replaceLostNodes (lt (include "qdrant.seconds" $v.recovery.lostNodeAfter | int64) 30) -}}
{{- $wrong = append $wrong "recovery.lostNodeAfter: a node that misses a few reports would lose its volumes; set it to 30s or more" -}}
{{- end -}}
{{- if and $v.volumeSnapshots.enabled (not $v.shepherd.enabled) -}}
{{- $wrong = append $wrong "volumeSnapshots.enabled: shepherd takes and restores the volume snapshots; set shepherd.enabled=true" -}}
{{- end -}}

{{- if $v.backup.enabled -}}
{{- $part := include "qdrant.amount" $v.backup.partSize | float64 -}}
{{- $port := include "qdrant.backup.port" . | int -}}
{{- if not $v.shepherd.enabled -}}
{{- $wrong = append $wrong "backup.enabled: shepherd takes and watches the backups; set shepherd.enabled" -}}
{{- end -}}
{{- if not $v.backup.store.bucket -}}
{{- $wrong = append $wrong "backup.store.bucket: backups need a bucket; set it to the name of one that exists" -}}
{{- end -}}
{{- if or (lt $port 1) (gt $port 65535) -}}
{{- $wrong = append $wrong "backup.store.endpoint: it has no valid port; set one from 1 to 65535" -}}
{{- end -}}
{{- if and $v.backup.encryption.enabled (not $v.backup.encryption.recipients) (not $v.backup.suspend) -}}
{{- $wrong = append $wrong "backup.encryption.recipients: nobody could read the backups; add the public key that age-keygen prints, or set backup.encryption.enabled=false" -}}
{{- end -}}
{{- if or (lt $part 5242880.0) (gt $part 5368709120.0) -}}
{{- $wrong = append $wrong "backup.partSize: S3 refuses such parts; set it to a size from 5Mi to 5Gi" -}}
{{- end -}}
{{- if and $v.backup.store.pathStyle $v.backup.store.virtualHostedStyle -}}
{{- $wrong = append $wrong "backup.store.virtualHostedStyle: conflicts with backup.store.pathStyle; set only one of them" -}}
{{- end -}}
{{- if and $v.backup.verify.enabled (not $v.backup.sharedSecret) (eq ($v.backup.verify.namespace | default .Release.Namespace) .Release.Namespace) -}}
{{- $wrong = append $wrong "backup.verify.namespace: with an identity in its namespace, the release could read all old backups; set it to another namespace" -}}
{{- end -}}
{{- end -}}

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
{{- $wrong = append $wrong "tls.p2p: the peers of this cluster know each other by addresses without TLS, and that cannot change; set tls.p2p=false" -}}
{{- else if and $encrypted (not $wanted) -}}
{{- $wrong = append $wrong "tls.p2p: the peers of this cluster know each other by addresses with TLS, and that cannot change; set tls.mode=strict and tls.p2p=true" -}}
{{- else if and $v.shepherd.enabled (ne (eq $v.tls.mode "strict") (dig "service" "enable_tls" false $running)) -}}
{{- if gt (include "qdrant.replicas.live" . | int) 1 -}}
{{- $wrong = append $wrong "tls.mode: pods with and without TLS cannot ask each other, so the rollout would stop at the first one; set it back, or scale the StatefulSet to 0 first" -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $name, $value := $v.proxy.headers -}}
{{- if not (and (regexMatch "^[A-Za-z][A-Za-z0-9-]*$" $name) (regexMatch "^[^\"\\\\$\\x00-\\x1f]*$" $value)) -}}
{{- $wrong = append $wrong (printf "proxy.headers.%s: nginx cannot send this header; write a name of letters, digits and hyphens, and a value without quotation marks, backslashes and dollar signs" $name) -}}
{{- end -}}
{{- end -}}
{{- if $v.proxy.enabled -}}
{{- if and $v.proxy.only (not $v.networkPolicy.enabled) -}}
{{- $wrong = append $wrong "proxy.only: only a network policy can keep clients from the servers; set networkPolicy.enabled" -}}
{{- end -}}
{{- if and $v.proxy.proxyProtocol (not $v.proxy.trustedNetworks) -}}
{{- $wrong = append $wrong "proxy.proxyProtocol: the proxy takes the client's address only from networks that it trusts; add that of the load balancer to proxy.trustedNetworks" -}}
{{- end -}}
{{- end -}}
{{- if gt (without (values $v.collection.quantization) nil | len) 1 -}}
{{- $wrong = append $wrong (printf "collection.quantization: the server uses only one method, and there are %s; set all but one to null" (keys $v.collection.quantization | sortAlpha | join " and ")) -}}
{{- end -}}
{{- if and $v.auth.enforceInternal (not (include "qdrant.auth.secretName" .)) -}}
{{- $wrong = append $wrong "auth.enforceInternal: requires an API key; set auth.existingSecret or auth.generate" -}}
{{- end -}}
{{- $keyed := include "qdrant.auth.secretName" . -}}
{{- range $v.extraEnv -}}
{{- if eq (toString .name) "QDRANT__SERVICE__API_KEY" -}}{{- $keyed = true -}}{{- end -}}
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
{{- if and $v.proxy.enabled (not $v.gateway.backendTLSPolicy.hostname) -}}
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

{{- with $v.autoscaling -}}
{{- if .enabled -}}
{{- if not $v.cluster.enabled -}}
{{- $wrong = append $wrong "autoscaling.enabled: requires cluster mode, because independent servers cannot share load; set cluster.enabled=true" -}}
{{- end -}}
{{- if gt (int .minReplicas) (int .maxReplicas) -}}
{{- $wrong = append $wrong (printf "autoscaling.minReplicas: %d is greater than maxReplicas (%d); lower minReplicas or raise maxReplicas" (int .minReplicas) (int .maxReplicas)) -}}
{{- end -}}
{{- $requests := get $v.resources "requests" | default dict -}}
{{- range list (list "CPU" "cpu" .targetCPUUtilizationPercentage) (list "Memory" "memory" .targetMemoryUtilizationPercentage) -}}
{{- if and (not (kindIs "invalid" (index . 2))) (not (get $requests (index . 1))) -}}
{{- $wrong = append $wrong (printf "autoscaling.target%sUtilizationPercentage: requires a resource request; set resources.requests.%s, or set this to null" (index . 0) (index . 1)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* Without shepherd, nobody moves the shards off a pod that leaves. Only a person who has done it may lower the number. */ -}}
{{- if not $v.shepherd.enabled -}}
{{- $live := include "qdrant.replicas.live" . | int -}}
{{- if and $v.autoscaling.enabled (gt $live (int $v.autoscaling.maxReplicas)) -}}
{{- $wrong = append $wrong (printf "autoscaling.maxReplicas: %d pods run, and the autoscaler would remove those above %d at once, with their shards; set autoscaling.maxReplicas=%d, or remove peers first (docs/operations/scale.md)" $live (int $v.autoscaling.maxReplicas) $live) -}}
{{- else if and (not $v.autoscaling.enabled) (gt (int $v.replicas) 0) (gt $live (int $v.replicas)) -}}
{{- if include "qdrant.autoscaler.live" . -}}
{{- $wrong = append $wrong (printf "replicas: the autoscaler has set %d pods, and without it there would be %d; the others would leave with their shards; set replicas=%d, and remove peers later (docs/operations/scale.md)" $live (int $v.replicas) $live) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* One or two peers tolerate no loss. There, allow 1 anyway, because 0 would only block node drains. */ -}}
{{- $tolerated := max 1 (min (include "qdrant.quorum.tolerated" $peers | int) (sub $factor 1)) | int -}}
{{- if and $v.podDisruptionBudget.enabled (gt $peers 0) (gt (int $v.podDisruptionBudget.maxUnavailable) $tolerated) -}}
{{- $wrong = append $wrong (printf "podDisruptionBudget.maxUnavailable: with %d of %d peers down, consensus could lose its majority, or a shard with %d copies could lose all of them; set it to %d or less" (int $v.podDisruptionBudget.maxUnavailable) $peers $factor $tolerated) -}}
{{- end -}}
{{- $grace := include "qdrant.gracePeriod" . | int -}}
{{- if lt $grace (add (int $v.preStopSeconds) 20 | int) -}}
{{- $wrong = append $wrong (printf "terminationGracePeriodSeconds: %d leaves less than 20 s to shut down after preStopSeconds (%d); set it to %d or more" $grace (int $v.preStopSeconds) (add (int $v.preStopSeconds) 20)) -}}
{{- end -}}

{{- if and (or $v.shepherd.enabled $v.auth.generate) (not $v.shepherd.image.repository) -}}
{{- $wrong = append $wrong (printf "shepherd.image.repository: %s requires the image of shepherd, but this chart does not set its repository; use a published chart, or build the image with `make image`, push it, and set shepherd.image.repository" ($v.shepherd.enabled | ternary "shepherd.enabled" "auth.generate")) -}}
{{- end -}}
{{- if $v.shepherd.enabled -}}
{{- if not $v.cluster.enabled -}}
{{- $wrong = append $wrong "shepherd.enabled: requires cluster mode; set cluster.enabled=true or shepherd.enabled=false" -}}
{{- end -}}
{{- range $v.extraEnv -}}
{{- if eq (toString .name) "QDRANT__SERVICE__API_KEY" -}}
{{- $wrong = append $wrong "extraEnv: shepherd needs the API key, but cannot read it from QDRANT__SERVICE__API_KEY; set auth.existingSecret instead" -}}
{{- end -}}
{{- end -}}
{{- $most := $v.autoscaling.enabled | ternary (int $v.autoscaling.maxReplicas) $peers | int -}}
{{- $sum := include "qdrant.longestStop" . | int -}}
{{- if gt $sum $grace -}}
{{- $wrong = append $wrong (printf "terminationGracePeriodSeconds: %d is less than %d, the sum of rollout.maxWait (%s), rollout.permitFor (%s) for each of %d pods, preStopSeconds (%d) and one minute to shut down; set terminationGracePeriodSeconds=%d, or lower rollout.maxWait or rollout.permitFor" $grace $sum $v.rollout.maxWait $v.rollout.permitFor $most (int $v.preStopSeconds) $sum) -}}
{{- end -}}
{{- else -}}
{{- if $v.guard.enabled -}}
{{- $wrong = append $wrong "guard.enabled: the policy requires shepherd; set shepherd.enabled=true or guard.enabled=false" -}}
{{- end -}}
{{- if $v.recovery.replaceLostVolumes -}}
{{- $wrong = append $wrong "recovery.replaceLostVolumes: requires shepherd; set shepherd.enabled=true" -}}
{{- end -}}
{{- end -}}
{{- if and $v.auth.generate $v.auth.existingSecret -}}
{{- $wrong = append $wrong "auth.generate: conflicts with auth.existingSecret; set only one of them" -}}
{{- end -}}

{{- range $name := list "serviceMonitor" "podMonitor" "prometheusRule" -}}
{{- if and (get $v.metrics $name).enabled (not $v.metrics.enabled) -}}
{{- $wrong = append $wrong (printf "metrics.%s.enabled: requires the metrics port; set metrics.enabled=true" $name) -}}
{{- end -}}
{{- end -}}
{{- if and $v.metrics.serviceMonitor.enabled $v.metrics.podMonitor.enabled -}}
{{- $wrong = append $wrong "metrics.podMonitor.enabled: with a ServiceMonitor too, Prometheus would count everything twice; set metrics.serviceMonitor.enabled=false" -}}
{{- end -}}
{{- with $v.metrics.serviceMonitor -}}
{{- if gt (include "qdrant.seconds" .scrapeTimeout | int64) (include "qdrant.seconds" .interval | int64 | default 86400) -}}
{{- $wrong = append $wrong (printf "metrics.serviceMonitor.scrapeTimeout: %s is longer than the interval, %s, and Prometheus would refuse the target; lower it" .scrapeTimeout .interval) -}}
{{- end -}}
{{- end -}}
{{- if and $v.metrics.prefix (or $v.metrics.prometheusRule.enabled $v.metrics.dashboard.enabled) -}}
{{- $wrong = append $wrong "metrics.prefix: the alerts and the dashboard use metric names without a prefix; set it to \"\", or disable metrics.prometheusRule and metrics.dashboard" -}}
{{- end -}}
{{- with $v.metrics.prometheusRule.alerts -}}
{{- $expressions := dict -}}
{{- range $path, $content := $.Files.Glob "alerts/*.yaml" -}}
{{- range get ($content | toString | fromYaml) "groups" -}}
{{- range .rules -}}{{- $_ := set $expressions .alert .expr -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- range $name, $change := . -}}
{{- if not (hasKey $expressions $name) -}}
{{- $wrong = append $wrong (printf "metrics.prometheusRule.alerts.%s: there is no alert of this name; set one of those in docs/alerts" $name) -}}
{{- else if or (omit $change "enabled" "threshold" "for" "severity") (and (hasKey $change "enabled") (not (kindIs "bool" $change.enabled))) (and (hasKey $change "severity") (not (kindIs "string" $change.severity))) (and (hasKey $change "for") (not (regexMatch "^[1-9][0-9]{0,4}[smhd]$" (toString $change.for)))) -}}
{{- $wrong = append $wrong (printf "metrics.prometheusRule.alerts.%s: is not a change of an alert; set only enabled (true or false), threshold (a number), for (a duration such as 10m) and severity (a word)" $name) -}}
{{- else if and (hasKey $change "threshold") (or (not (regexMatch "^[0-9.]+$" (toString $change.threshold))) (not (regexMatch "[<>]=? [0-9.]+$" (get $expressions $name)))) -}}
{{- $wrong = append $wrong (printf "metrics.prometheusRule.alerts.%s.threshold: is no number, or the alert compares with none; remove it" $name) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- with $wrong -}}
{{- fail (printf "\n\n  %s\n" (. | uniq | join "\n  ")) -}}
{{- end -}}
{{- end }}
