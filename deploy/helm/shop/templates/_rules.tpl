{{/*
This sets redis-rules to cluster in a new release that has no rules of its own, and keeps it in that release's upgrades. A default in
values.yaml would also change the rules of the releases that were installed without it.
*/}}
{{- define "shop.defaultRules" -}}
{{- $proxy := index .Values "sessnode-proxy" -}}
{{- $settings := $proxy.settings | default dict -}}
{{- $hasOwnRules := or (hasKey $settings "redis-rules") (hasKey $settings "redis-sessions") -}}
{{- range $proxy.extraEnv -}}
  {{- $hasOwnRules = or $hasOwnRules (has .name (list "SESSNODE_REDIS_RULES" "SESSNODE_REDIS_SESSIONS" "SESSNODE_CONFIG")) -}}
{{- end -}}
{{- $followsNodes := .Release.IsInstall -}}
{{- range lookup "apps/v1" "Deployment" .Release.Namespace .Release.Name | dig "spec" "template" "spec" "initContainers" list -}}
  {{- $followsNodes = or $followsNodes (has "-redis-rules=cluster" .args) -}}
{{- end -}}
{{- if and $followsNodes (not $hasOwnRules) -}}
  {{- $_ := set $proxy "settings" (set $settings "redis-rules" "cluster") -}}
{{- end -}}
{{- end -}}
