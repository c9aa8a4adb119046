{{- if .Values.redis.enabled }}
# Only ready pods: one that starts or drains gets no new connection.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "sessnode.name" . }}-redis
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "sessnode.labels" . | nindent 4 }}
    app.kubernetes.io/component: redis
spec:
  selector: {{ include "sessnode.selector" . }}
  ports:
    - {name: redis, port: 6379, protocol: TCP, targetPort: redis, appProtocol: tcp}
{{- end }}
