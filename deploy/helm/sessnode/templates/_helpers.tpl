{{/*
After 'helm upgrade --reuse-values', the values that an earlier chart lacked have no defaults. So the templates must work without every
value that the schema does not require.
*/}}

{{/* The name of the objects. A pod's label controller-revision-hash adds 11 characters, and may have 63. */}}
{{- define "sessnode.name" -}}
{{- $chart := .Values.nameOverride | default "sessnode" -}}
{{- $name := contains $chart .Release.Name | ternary .Release.Name (print .Release.Name "-" $chart) -}}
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

{{/* These are the labels that the user adds to all objects and pods. */}}
{{- define "sessnode.commonLabels" -}}
{{- $global := (.Values.global).labels -}}
{{- $labels := dict -}}
{{- range $name, $value := merge (dict) (.Values.commonLabels | default dict) (kindIs "map" $global | ternary $global dict) -}}
  {{- if not (kindIs "invalid" $value) }}{{ $_ := set $labels $name (include "sessnode.text" $value) }}{{ end -}}
{{- end -}}
{{- toYaml $labels -}}
{{- end -}}

{{/* This is an object's metadata. It takes a dict with the root context and, optionally, the object's name, labels and annotations. */}}
{{- define "sessnode.metadata" -}}
{{- $labels := merge (include "sessnode.labels" .root | fromYaml) (include "sessnode.commonLabels" .root | fromYaml) -}}
name: {{ .name | default (include "sessnode.name" .root) | quote }}
namespace: {{ quote .root.Release.Namespace }}
labels:
  {{- merge (dict) (.labels | default dict) $labels | toYaml | nindent 2 }}
{{- with merge (dict) (.annotations | default dict) (.root.Values.commonAnnotations | default dict) }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/*
This is the pod's affinity, or nothing. The scheduler ignores all ScheduleAnyway constraints on a machine that lacks the label of one of
them, and many machines have no zone. So anti-affinity states the preference for separate machines too.
*/}}
{{- define "sessnode.affinity" -}}
{{- $affinity := include "sessnode.stored" (.Values.affinity | default dict) | fromYaml -}}
{{- if eq .Values.machineSpread "ScheduleAnyway" -}}
  {{- $field := "preferredDuringSchedulingIgnoredDuringExecution" -}}
  {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "sessnode.selector" . | fromYaml)) -}}
  {{- $terms := append (dig "podAntiAffinity" $field list $affinity) (dict "weight" 100 "podAffinityTerm" $term) -}}
  {{- $affinity = mergeOverwrite $affinity (dict "podAntiAffinity" (dict $field $terms)) -}}
{{- end -}}
{{- with $affinity }}{{ toYaml . }}{{ end -}}
{{- end -}}

{{/* The copies of a session. */}}
{{- define "sessnode.copies" -}}
{{- add1 (dig "backups" 1 (.Values.settings | default dict)) -}}
{{- end -}}

{{/* This is the Secret whose token Prometheus sends. Without one, the admin listener stays on loopback. */}}
{{- define "sessnode.scrapeSecret" -}}
{{- .Values.metrics.readTokenSecret | default .Values.metrics.tokenSecret | default "" -}}
{{- end -}}

{{/* The command of a probe, without its last word. */}}
{{- define "sessnode.probe" -}}
sessnode, probe
{{- if include "sessnode.scrapeSecret" . }}, "-admin={{ if .Values.tls.secret }}https://{{ end }}127.0.0.1:7947"{{ end -}}
{{- end -}}
