{{/*
These templates adapt a pod to the cluster's registry and to OpenShift. The charts sessnode and sessnode-proxy are installed separately,
so each has this file, and a test keeps the two equal. Global values have the names of both the Valkey chart and the NATS chart.
*/}}

{{/* This takes the values, and returns global.image if it is a map. A parent chart may use that name for something else. */}}
{{- define "sessnode.globalImage" -}}
{{- kindIs "map" (.global).image | ternary (.global).image dict | toYaml -}}
{{- end -}}

{{/* This takes the values, and returns a container's image and pull policy. A registry replaces the one in image.repository. */}}
{{- define "sessnode.image" -}}
{{- $global := include "sessnode.globalImage" . | fromYaml -}}
{{- $repository := .image.repository -}}
{{- with coalesce (.global).imageRegistry $global.registry .image.registry -}}
  {{- $registry := trimSuffix "/" . -}}
  {{- $prefix := printf "^(%s|localhost|[^/]*[.:][^/]*)/" (regexQuoteMeta $registry) -}}
  {{- $repository = print $registry "/" (regexReplaceAll $prefix $repository "") -}}
{{- end -}}
image: {{ print $repository ":" .image.tag | quote }}
imagePullPolicy: {{ eq .image.pullPolicy "IfNotPresent" | ternary $global.pullPolicy "" | default .image.pullPolicy }}
{{- end -}}

{{/* This takes the values, and returns the elements of a pod's imagePullSecrets, or nothing. */}}
{{- define "sessnode.pullSecrets" -}}
{{- $secrets := list -}}
{{- range list .imagePullSecrets (.global).imagePullSecrets (include "sessnode.globalImage" . | fromYaml).pullSecretNames -}}
  {{- range kindIs "slice" . | ternary . (list .) | compact -}}
    {{- $secrets = append $secrets (kindIs "string" . | ternary (dict "name" .) .) -}}
  {{- end -}}
{{- end -}}
{{- with $secrets }}{{ uniq . | toYaml }}{{ end -}}
{{- end -}}

{{/*
This takes a list of the root context, the values and a security context. OpenShift assigns a user and a group, and refuses pods that
name others. There, the image's id 7946 is left out, and any other id is kept.
*/}}
{{- define "sessnode.securityContext" -}}
{{- $context := last . | default dict -}}
{{- $mode := ((((index . 1).global).compatibility).openshift).adaptSecurityContext | default "auto" -}}
{{- if not (has $mode (list "auto" "force" "disabled")) -}}
  {{- fail (printf "global.compatibility.openshift.adaptSecurityContext is %v: choose auto, force or disabled" $mode) -}}
{{- end -}}
{{- $isOpenShift := or (eq $mode "force") (and (eq $mode "auto") ((first .).Capabilities.APIVersions.Has "security.openshift.io/v1")) -}}
{{- range $field, $value := $context -}}
  {{- if and $isOpenShift (eq (toString $value) "7946") -}}
    {{- $context = omit $context $field -}}
  {{- end -}}
{{- end -}}
{{- include "sessnode.stored" $context -}}
{{- end -}}
