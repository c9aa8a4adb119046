{{/*
These are the container's requests and limits. The values memory and cpu supply what resources leaves out. Helm does not tell a template
which values the user has set, so those two count as set when they differ from their defaults in values.yaml.
*/}}
{{- define "sessnode.resources" -}}
{{- $v := .Values -}}
{{- $given := include "sessnode.stored" ($v.resources | default dict) | fromYaml -}}
{{- $requests := $given.requests | default dict -}}
{{- $limits := $given.limits | default dict -}}
{{- $hasMemory := ne $v.memory "4Gi" -}}
{{- $hasCPU := ne (toString $v.cpu) "1" -}}
{{- if and $hasMemory $limits.memory -}}
  {{- fail "memory and resources.limits.memory are both set: choose one" -}}
{{- end -}}
{{- if and $hasCPU (hasKey $requests "cpu") -}}
  {{- fail "cpu and resources.requests.cpu are both set: choose one" -}}
{{- end -}}
{{- $_ := set $limits "memory" (coalesce $limits.memory (ternary $v.memory $requests.memory $hasMemory) $v.memory) -}}
{{- $_ = set $requests "memory" (dig "memory" $limits.memory $requests) -}}
{{- $isLimitLower := and (not $hasCPU) (lt (include "sessnode.thousandths" ($limits.cpu | default 1) | int64) 1000) -}}
{{- $_ = set $requests "cpu" (dig "cpu" (ternary $limits.cpu $v.cpu $isLimitLower) $requests) -}}
{{- range $name, $limit := $limits -}}
  {{- $request := dig $name 0 $requests -}}
  {{- if gt (include "sessnode.thousandths" $request | int64) (include "sessnode.thousandths" $limit | int64) -}}
    {{- fail (printf "the request for %s is %v, which is above its limit of %v: lower the request" $name $request $limit) -}}
  {{- end -}}
{{- end -}}
{{- dict "requests" $requests "limits" $limits | include "sessnode.stored" -}}
{{- end -}}

{{/* This is the container's memory limit in MiB. */}}
{{- define "sessnode.mebibytes" -}}
{{- div (include "sessnode.thousandths" (include "sessnode.resources" . | fromYaml).limits.memory) (mul 1000 1024 1024) -}}
{{- end -}}
