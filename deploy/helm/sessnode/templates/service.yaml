apiVersion: v1
kind: Service
metadata:
  {{- $labels := dict "app.kubernetes.io/component" "nodes" }}
  {{- include "sessnode.metadata" (dict "root" . "labels" $labels "annotations" (.Values.service).annotations) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # nodes must find each other before they are ready
  selector: {{ include "sessnode.selector" . }}
  ports:
    - {name: sessnode, port: 7946, targetPort: 7946, protocol: UDP, appProtocol: udp} # nodes, and clients without TCP
    - {name: clients, port: 7946, targetPort: 7946, protocol: TCP, appProtocol: tcp}
    {{- if include "sessnode.scrapeSecret" . }}
    - {name: admin, port: 7947, targetPort: 7947, protocol: TCP, appProtocol: http{{ if .Values.tls.secret }}s{{ end }}}
    {{- end }}
