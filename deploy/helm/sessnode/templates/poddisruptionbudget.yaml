{{- if .Values.podDisruptionBudget.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "sessnode.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "sessnode.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1 # by default a session has two copies
  selector:
    matchLabels: {{ include "sessnode.selector" . }}
{{- end }}
