apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ quote .Release.Name }}
  namespace: {{ quote .Release.Namespace }}
spec:
  replicas: 2
  selector:
    matchLabels: {app: {{ quote .Release.Name }}}
  template:
    metadata:
      labels: {app: {{ quote .Release.Name }}}
    spec:
      initContainers:
        {{- include "sessnode-proxy.container" . | nindent 8 }}
      containers:
        - name: shop
          image: {{ quote .Values.image }}
          env:
            - {name: REDIS_URL, value: {{ include "sessnode-proxy.url" . | quote }}}
      volumes:
        {{- include "sessnode-proxy.volume" . | nindent 8 }}
