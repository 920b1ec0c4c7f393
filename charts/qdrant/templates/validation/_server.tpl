{{- define "qdrant.validate.server" -}}
{{- $v := .Values -}}
{{- $wrong := list -}}
{{- /* Qdrant supports upgrades by one minor version. A step back by one may undo an upgrade that is under way. */ -}}
{{- with include "qdrant.serverVersion" . -}}
{{- $new := semver . -}}
{{- $oldest := index $.Chart.Annotations "qdrant-shepherd.io/oldest-server" -}}
{{- $newest := semver $.Chart.AppVersion -}}
{{- with include "qdrant.untestedMinor" $ -}}
{{- if ne . (toString $v.image.allowUntestedMinor) -}}
{{- $wrong = append $wrong (printf "image.tag: this version of the chart supports Qdrant %s to %d.%d, not %s; to run it untested, set image.allowUntestedMinor=%s" $oldest $newest.Major $newest.Minor $new.Original .) -}}
{{- end -}}
{{- else -}}
{{- if or (semverCompare (printf "<%s" $oldest) .) (semverCompare (printf ">%d.%d" $newest.Major $newest.Minor) .) -}}
{{- $wrong = append $wrong (printf "image.tag: this version of the chart supports Qdrant %s to %d.%d, not %s; set image.tag to one of these" $oldest $newest.Major $newest.Minor .) -}}
{{- end -}}
{{- end -}}
{{- with include "qdrant.runningVersion" $ -}}
{{- $running := semver . -}}
{{- $steps := sub $new.Minor $running.Minor -}}
{{- if gt $steps 1 -}}
{{- $wrong = append $wrong (printf "image.tag: Qdrant %s runs now, and an upgrade to %s would skip a minor version, which can lose data; set image.tag to the latest patch of %d.%d first" . $new.Original $running.Major (add1 $running.Minor)) -}}
{{- else if lt $steps -1 -}}
{{- $wrong = append $wrong (printf "image.tag: Qdrant %s runs now, and cannot go back to %s, which is more than one minor version older; set image.tag to the version that runs, or restore a backup into a new release" . $new.Original) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if not (or (kindIs "invalid" $v.collection.shardNumber) (kindIs "invalid" $v.collection.shardNumberPerNode)) -}}
{{- $wrong = append $wrong "collection.shardNumber: conflicts with collection.shardNumberPerNode; set one of them to null" -}}
{{- end -}}
{{- $methods := include "qdrant.quantization" . | fromJson | keys | sortAlpha -}}
{{- if gt (len $methods) 1 -}}
{{- $wrong = append $wrong (printf "collection.quantization: the server uses only one method, and there are %s; set all but one to null" (join " and " $methods)) -}}
{{- end -}}
{{- if semverCompare "<1.20" (include "qdrant.serverVersion" . | default "1.20") -}}
{{- range regexFindAll `"(bits":"bits8|snapshots_storage":"(gcs|azure))"` (toJson (list $v.collection.quantization $v.config)) -1 -}}
{{- $wrong = append $wrong (printf "image.tag: a server before Qdrant 1.20 exits on the setting %s; remove it, or set image.tag to 1.20" .) -}}
{{- end -}}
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
{{- toJson $wrong -}}
{{- end }}
