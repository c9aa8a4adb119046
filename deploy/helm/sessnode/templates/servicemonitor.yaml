{{- if .Values.metrics.serviceMonitor.enabled }}
# It selects only the headless Service, so each pod is scraped once, ready or not. The job has that Service's name.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "sessnode.metadata" (dict "root" . "labels" .Values.metrics.serviceMonitor.labels) | nindent 2 }}
spec:
  selector:
    matchLabels: {app: {{ include "sessnode.name" . | quote }}, app.kubernetes.io/component: nodes}
  endpoints:
    - port: admin
      path: /metrics
      interval: {{ .Values.metrics.serviceMonitor.interval }}
      authorization:
        credentials: {name: {{ include "sessnode.scrapeSecret" . | quote }}, key: token}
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
