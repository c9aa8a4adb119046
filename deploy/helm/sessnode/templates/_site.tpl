{{/* This is not empty if the nodes' names include the data centre's zone. */}}
{{- define "sessnode.namesHaveZone" -}}
{{- if and (.Values.site).zone (not (.Values.site).keepNames) }}true{{ end -}}
{{- end -}}

{{/* This refuses values with which the release would not form one cluster with the other data centres. */}}
{{- define "sessnode.checkSite" -}}
{{- $site := .Values.site | default dict -}}
{{- $policy := .Values.networkPolicy | default dict -}}
{{- if and $site.zone .Values.zones.enabled -}}
{{- fail "site.zone and zones.enabled both set the nodes' zone: choose one" -}}
{{- end -}}
{{- $longest := printf "%s-999.%s" (include "sessnode.name" .) (toString $site.zone) -}}
{{- if and (include "sessnode.namesHaveZone" .) (gt (len $longest) 64) -}}
{{- fail (printf "a node's name, such as %s, may have 64 characters: shorten site.zone or fullnameOverride" $longest) -}}
{{- end -}}
{{- if and .Values.hasStandby (not (or .Values.archive.directory.claim .Values.archive.postgres.url)) -}}
{{- fail "hasStandby needs an archive, from which the standby gets the sessions: set archive.postgres.url or archive.directory.claim" -}}
{{- end -}}
{{- if $site.join -}}
  {{- if not $site.zone -}}
  {{- fail "site.join needs site.zone, which keeps the copies and the nodes' names of the data centres apart: give each data centre its own" -}}
  {{- end -}}
  {{- if and (le (int $site.expect) (int .Values.replicas)) (not .Values.hasStandby) -}}
  {{- fail (printf "site.expect is %d, so the %d pods of this release could start a cluster of their own: %s" (int $site.expect)
    (int .Values.replicas) "set site.expect to the number of nodes in all data centres") -}}
  {{- end -}}
  {{- if and $policy.enabled (not $policy.sites) -}}
  {{- fail "the NetworkPolicy would block the nodes of site.join: list their networks in networkPolicy.sites" -}}
  {{- end -}}
{{- else if $site.expect -}}
{{- fail "site.expect counts nodes that this release cannot find: set site.join" -}}
{{- end -}}
{{- end -}}
