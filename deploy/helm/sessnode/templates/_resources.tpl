{{/* This converts a Kubernetes quantity, such as 0.5 or 2Gi, to thousandths of its unit. */}}
{{- define "sessnode.thousandths" -}}
{{- $suffix := regexFind "[a-zA-Z]*$" (toString .) -}}
{{- $factors := dict "m" 0.001 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- mulf (toString . | trimSuffix $suffix) (get $factors $suffix) 1000 | ceil | int64 -}}
{{- end -}}

{{/* This writes a quantity as the API server stores it: as a whole number with the largest possible suffix. */}}
{{- define "sessnode.quantity" -}}
{{- $number := include "sessnode.thousandths" . | int64 -}}
{{- $suffix := "m" -}}
{{- if not (mod $number 1000) -}}
  {{- $number = div $number 1000 -}}
  {{- $suffix = "" -}}
  {{- $isBinary := hasSuffix "i" (toString .) -}}
  {{- $base := ternary 1024 1000 $isBinary -}}
  {{- range ternary (list "Ki" "Mi" "Gi" "Ti") (list "k" "M" "G" "T") $isBinary -}}
    {{- if and $number (not (mod $number $base)) -}}
      {{- $number = div $number $base -}}
      {{- $suffix = . -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- print $number $suffix -}}
{{- end -}}

{{/*
These are the container's requests and limits. The values memory and cpu supply what resources leaves out. Helm does not tell a template
which values the user has set, so those two count as set when they differ from their defaults in values.yaml.
*/}}
{{- define "sessnode.resources" -}}
{{- $v := .Values -}}
{{- $requests := ($v.resources).requests | default dict | deepCopy -}}
{{- $limits := ($v.resources).limits | default dict | deepCopy -}}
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
{{- range $quantities := list $requests $limits -}}
  {{- range $name, $quantity := $quantities -}}
    {{- $_ = set $quantities $name (include "sessnode.quantity" $quantity) -}}
  {{- end -}}
{{- end -}}
{{- dict "requests" $requests "limits" $limits | toYaml -}}
{{- end -}}

{{/* This is the container's memory limit in MiB. */}}
{{- define "sessnode.mebibytes" -}}
{{- div (include "sessnode.thousandths" (include "sessnode.resources" . | fromYaml).limits.memory) (mul 1000 1024 1024) -}}
{{- end -}}
