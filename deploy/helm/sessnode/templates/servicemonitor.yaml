{{- if .Values.metrics.serviceMonitor.enabled }}
# It selects only the headless Service, so each pod is scraped once, ready or not. The job has that Service's name.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "sessnode.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (dict) .Values.metrics.serviceMonitor.labels (include "sessnode.labels" . | fromYaml) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {app: {{ include "sessnode.name" . | quote }}, app.kubernetes.io/component: nodes}
  endpoints:
    - port: admin
      path: /metrics
      interval: {{ .Values.metrics.serviceMonitor.interval }}
      authorization:
        credentials: {name: {{ .Values.metrics.tokenSecret | quote }}, key: token}
      {{- with .Values.tls.secret }}
      scheme: https
      tlsConfig:
        serverName: node.sessnode
        ca:
          secret: {name: {{ quote . }}, key: ca.crt}
      {{- end }}
      relabelings:
        - {sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance, action: replace} # a pod's address changes
{{- end }}
