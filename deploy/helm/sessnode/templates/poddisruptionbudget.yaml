{{- if .Values.podDisruptionBudget.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "sessnode.metadata" (dict "root" .) | nindent 2 }}
spec:
  maxUnavailable: 1 # by default a session has two copies
  selector:
    matchLabels: {{ include "sessnode.selector" . }}
{{- end }}
