{{- if .Values.redis.enabled }}
# Only ready pods: one that starts or drains gets no new connection.
apiVersion: v1
kind: Service
metadata:
  {{- $name := print (include "sessnode.name" .) "-redis" }}
  {{- $labels := dict "app.kubernetes.io/component" "redis" }}
  {{- include "sessnode.metadata" (dict "root" . "name" $name "labels" $labels "annotations" (.Values.redis.service).annotations) | nindent 2 }}
spec:
  selector: {{ include "sessnode.selector" . }}
  ports:
    - {name: redis, port: 6379, protocol: TCP, targetPort: redis, appProtocol: tcp}
{{- end }}
