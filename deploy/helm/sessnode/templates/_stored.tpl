{{/*
These templates write the user's values as the API server stores them, so that Argo CD sees no drift. The charts sessnode and
sessnode-proxy are installed separately, so each has this file, and a test keeps the two equal.
*/}}

{{/* This takes a part of a pod, such as a list of containers, and returns its stored form as YAML. */}}
{{- define "sessnode.stored" -}}
{{- $copy := list . | toJson | fromJsonArray -}}
{{- include "sessnode.normalize" (list "" $copy) -}}
{{- first $copy | toYaml -}}
{{- end -}}

{{/* This takes a list of a field's name and its value, and changes the maps within that value in place. */}}
{{- define "sessnode.normalize" -}}
{{- $parent := first . -}}
{{- $part := last . -}}
{{- if kindIs "slice" $part -}}
  {{- range $part }}{{ include "sessnode.normalize" (list $parent .) }}{{ end -}}
{{- else if kindIs "map" $part -}}
  {{- range $field, $value := $part -}}
    {{- $isVariable := and (eq $field "value") (hasKey $part "name") (has $parent (list "" "env")) -}}
    {{- $json := toJson $value -}}
    {{- if or (eq $json "null") (and $isVariable (eq $json `""`)) (and (eq $field "readOnly") (hasKey $part "mountPath") (not $value)) -}}
      {{- $_ := unset $part $field -}}
    {{- else if $isVariable -}}
      {{- $_ := set $part $field (include "sessnode.text" $value) -}}
    {{- else if or (has $parent (list "requests" "limits")) (has (print $parent "." $field) (list "emptyDir.sizeLimit" "resourceFieldRef.divisor")) -}}
      {{- /* The API server judges any other notation. */ -}}
      {{- if regexMatch `^"?[0-9]*\.?[0-9]+([mkMGT]|[KMGT]i)?"?$` $json -}}
        {{- $_ := set $part $field (include "sessnode.quantity" $value) -}}
      {{- end -}}
    {{- else -}}
      {{- include "sessnode.normalize" (list $field $value) -}}
      {{- if and (has $field (list "requests" "limits")) (not $value) }}{{ $_ := unset $part $field }}{{ end -}}
    {{- end -}}
  {{- end -}}
  {{- /* Kubernetes compares these two references as a whole, so they need their defaults. */ -}}
  {{- with get (dict "fieldRef" (dict "apiVersion" "v1") "resourceFieldRef" (dict "divisor" "1")) $parent -}}
    {{- $_ := merge $part . -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* This writes a value as a string. Unlike toString, it gives a large number no exponent. */}}
{{- define "sessnode.text" -}}
{{- kindIs "string" . | ternary . (toJson .) -}}
{{- end -}}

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
