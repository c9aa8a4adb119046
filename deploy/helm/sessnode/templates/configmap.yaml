{{- $name := include "sessnode.name" . }}
{{- $expect := min .Values.expect (.Values.replicas | default .Values.expect) }}
{{- $join := list (print $name ":7946") }}
{{- if (.Values.site).join }}
{{- $expect = int (.Values.site.expect | default $expect) }}
{{- $join = concat $join .Values.site.join }}
{{- else if lt $expect (int .Values.expect) }}
{{- /* Members accept a new node with another -expect only if its -join has another length, so a smaller cluster also lists its pods. */}}
{{- range until (int $expect) }}
{{- $join = append $join (printf "%s-%d.%s:7946" $name . $name) }}
{{- end }}
{{- end -}}
# A node reads these when it starts. They depend on the number of pods. If they were in the pod template, scaling down would restart the
# remaining pods just when those must take over the sessions.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "sessnode.metadata" (dict "root" . "name" (print $name "-bootstrap")) | nindent 2 }}
data:
  join: {{ join "," $join | quote }}
  expect: {{ quote $expect }}
