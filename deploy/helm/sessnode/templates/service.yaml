apiVersion: v1
kind: Service
metadata:
  name: {{ include "sessnode.name" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "sessnode.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true # nodes must find each other before they are ready
  selector: {{ include "sessnode.selector" . }}
  ports:
    - {name: sessnode, port: 7946, protocol: UDP} # nodes, and clients without TCP
    - {name: clients, port: 7946, protocol: TCP}
    {{- if .Values.metrics.tokenSecret }}
    - {name: admin, port: 7947, protocol: TCP}
    {{- end }}
