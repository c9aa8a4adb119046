{{/* The name of the objects. A pod's label controller-revision-hash adds 11 characters, and may have 63. */}}
{{- define "sessnode.name" -}}
{{- $name := contains "sessnode" .Release.Name | ternary .Release.Name (print .Release.Name "-sessnode") -}}
{{- $name = .Values.fullnameOverride | default $name -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" $name) -}}
{{- fail (printf "the name %q does not fit a StatefulSet: set fullnameOverride to %s" $name
  "at most 52 lower-case letters, digits and hyphens, beginning with a letter") -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* Selectors cannot change, so this has no version. */}}
{{- define "sessnode.selector" -}}
{app: {{ include "sessnode.name" . | quote }}}
{{- end -}}

{{- define "sessnode.labels" -}}
app: {{ include "sessnode.name" . | quote }}
app.kubernetes.io/name: sessnode
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* A pod's memory in MiB. */}}
{{- define "sessnode.mebibytes" -}}
{{- mul (regexFind "^[0-9]+" .Values.memory | atoi) (hasSuffix "Gi" .Values.memory | ternary 1024 1) -}}
{{- end -}}

{{/* The copies of a session. */}}
{{- define "sessnode.copies" -}}
{{- add1 (dig "backups" 1 .Values.settings) -}}
{{- end -}}

{{/* The command of a probe, without its last word. */}}
{{- define "sessnode.probe" -}}
sessnode, probe
{{- if .Values.metrics.tokenSecret }}, "-admin={{ if .Values.tls.secret }}https://{{ end }}127.0.0.1:7947"{{ end -}}
{{- end -}}

{{/* Refuses values that the schema allows, but with which the pods would not start, or would not do what was asked for. */}}
{{- define "sessnode.check" -}}
{{- $v := .Values -}}
{{- $postgres := $v.archive.postgres -}}
{{- if gt (int $v.expect) (int $v.replicas) -}}
{{- fail (printf "expect is %v, so %v replicas would never become ready: set expect to %v" $v.expect $v.replicas $v.replicas) -}}
{{- end -}}
{{- if lt (include "sessnode.mebibytes" . | atoi) 128 -}}
{{- fail (printf "memory is %s: a node needs at least 128Mi" $v.memory) -}}
{{- end -}}
{{- if and $v.zones.enabled (semverCompare "<1.35.0-0" .Capabilities.KubeVersion.Version) -}}
{{- fail (printf "zones.enabled needs Kubernetes 1.35 or later, which tells a pod its machine's zone, and this is %s: %s"
  .Capabilities.KubeVersion.Version "upgrade it, or give 'helm template' your --kube-version") -}}
{{- end -}}
{{- if and $v.redis.enabled (eq (empty $v.redis.tlsSecret) (not $v.redis.plaintext)) -}}
{{- fail "redis.enabled needs either redis.tlsSecret or, for no encryption, redis.plaintext" -}}
{{- end -}}
{{- if and $v.archive.directory.claim $postgres.url -}}
{{- fail "archive.directory.claim and archive.postgres.url are both set: choose one" -}}
{{- end -}}
{{- if and (not $postgres.url) (or $postgres.passwordSecret $postgres.caSecret) -}}
{{- fail "archive.postgres has secrets but no url, so nothing would be archived: set archive.postgres.url" -}}
{{- end -}}
{{- if regexMatch "^[a-z]+://[^/@]*:[^/@]*@|[?&]password=" $postgres.url -}}
{{- fail "archive.postgres.url contains a password: put it into the Secret of archive.postgres.passwordSecret" -}}
{{- end -}}
{{- if and (contains "sslmode=verify-" $postgres.url) (not $postgres.caSecret) -}}
{{- fail "archive.postgres.url verifies the server, and the image has no CA certificates: set archive.postgres.caSecret" -}}
{{- end -}}
{{- if and $v.metrics.serviceMonitor.enabled (not $v.metrics.tokenSecret) -}}
{{- fail "metrics.serviceMonitor.enabled needs metrics.tokenSecret: without a token, nodes serve metrics only on loopback" -}}
{{- end -}}
{{- end -}}
