{{- include "sessnode.check" . }}
{{- $name := include "sessnode.name" . }}
{{- $selector := include "sessnode.selector" . }}
{{- $mebibytes := include "sessnode.mebibytes" . | atoi }}
{{- $postgres := .Values.archive.postgres -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "sessnode.labels" . | nindent 4 }}
spec:
  serviceName: {{ quote $name }}
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel # a pod becomes ready only when -expect nodes have met
  minReadySeconds: 15 # slots move to a restarted pod after 10 s (-settle)
  selector:
    matchLabels: {{ $selector }}
  template:
    metadata:
      labels:
        {{- merge (include "sessnode.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      terminationGracePeriodSeconds: 180 # SIGTERM drains the node for up to -drain-deadline; then it completes its disk and archive
      automountServiceAccountToken: false
      enableServiceLinks: false # their variables would begin with SESSNODE_, like settings
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: {{ .Values.machineSpread }}
          labelSelector: {matchLabels: {{ $selector }}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          {{- if .Values.zones.enabled }}
          whenUnsatisfiable: DoNotSchedule
          minDomains: {{ min .Values.replicas (include "sessnode.copies" . | atoi) }} # with fewer zones than copies, pods stay pending
          {{- else }}
          whenUnsatisfiable: ScheduleAnyway
          {{- end }}
          labelSelector: {matchLabels: {{ $selector }}}
      {{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- if get $.Values $field }}
      {{- pick $.Values $field | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      containers:
        - name: sessnode
          {{- $missing := "set image.repository and image.tag to where you have pushed the image" }}
          image: {{ printf "%s:%s" (required $missing .Values.image.repository) (required $missing .Values.image.tag) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [sessnode, serve]
          # The node's name is the host name, which is the pod's and does not change. The pod's address changes, so it is passed here.
          # It has no port, because Kubernetes writes IPv6 addresses without the brackets that a port would need.
          args:
            - -bind=:7946
            - -advertise=$(POD_IP)
            - -join={{ $name }}:7946
            - -expect={{ .Values.expect }}
            - -join-timeout=5m
            - -memory={{ div (mul $mebibytes 2) 5 }}MiB
            - -drain-deadline=2m
            - -log=json
            {{- if eq (get .Values.settings "split") "guard" }}
            - -min-members={{ add1 (div .Values.replicas 2) }} # the default would count the Service's name as one node
            {{- end }}
            {{- if .Values.zones.enabled }}
            - -zone=$(ZONE)
            - -require-zone
            {{- end }}
            {{- if and .Values.redis.enabled .Values.redis.plaintext }}
            - -redis=plain::6379
            {{- else if .Values.redis.enabled }}
            - -redis=:6379
            - -redis-tls-cert=/etc/sessnode/redis.crt
            - -redis-tls-key=/etc/sessnode/redis.key
            {{- end }}
            {{- if .Values.metrics.tokenSecret }}
            - -admin=:7947
            {{- end }}
            {{- if .Values.archive.directory.claim }}
            - -archive=dir:/archive
            {{- else if $postgres.url }}
            - {{ print "-archive=" $postgres.url | quote }}
            {{- end }}
            {{- range $setting, $value := .Values.settings }}
            - {{ printf "-%s=%v" $setting $value | quote }}
            {{- end }}
          # Keys and certificates are set here, so that the probes and 'kubectl exec' find them too.
          env:
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            {{- if .Values.zones.enabled }}
            - name: ZONE # Kubernetes copies the label from the machine when it schedules the pod
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            {{- end }}
            - {name: CREDENTIALS_DIRECTORY, value: /etc/sessnode} # contains the key, sessnode-key
            - {name: GOMEMLIMIT, value: {{ div (mul $mebibytes 9) 10 }}MiB} # collect garbage more often before the kernel kills the process
            {{- if .Values.key.acceptSecret }}
            - {name: SESSNODE_ACCEPT_KEY_FILES, value: /etc/sessnode/accept-key}
            {{- end }}
            {{- if .Values.tls.secret }}
            - {name: SESSNODE_TLS_CERT, value: /etc/sessnode/tls.crt}
            - {name: SESSNODE_TLS_KEY, value: /etc/sessnode/tls.key}
            - {name: SESSNODE_TLS_CA, value: /etc/sessnode/ca.crt}
            {{- end }}
            {{- if .Values.metrics.tokenSecret }}
            - {name: SESSNODE_ADMIN_TOKEN_FILE, value: /etc/sessnode/token}
            {{- end }}
            {{- with $postgres.passwordSecret }}
            - name: PGPASSWORD
              valueFrom: {secretKeyRef: {name: {{ quote . }}, key: {{ quote $postgres.passwordKey }}}}
            {{- end }}
            {{- if $postgres.caSecret }}
            - {name: PGSSLROOTCERT, value: /etc/sessnode/postgres-ca.crt}
            {{- end }}
          ports:
            - {name: sessnode, containerPort: 7946, protocol: UDP}
            - {name: clients, containerPort: 7946, protocol: TCP}
            {{- if .Values.redis.enabled }}
            - {name: redis, containerPort: 6379, protocol: TCP}
            {{- end }}
            {{- if .Values.metrics.tokenSecret }}
            - {name: admin, containerPort: 7947, protocol: TCP}
            {{- end }}
          # The probes run inside the pod: the admin listener is on loopback, or needs a token, which the kubelet cannot take from a secret.
          startupProbe: # a node does not answer while it reads its disk or restores the archive
            exec: {command: [{{ include "sessnode.probe" . }}, live]}
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: {{ div .Values.startupTimeoutSeconds 2 }}
          readinessProbe:
            exec: {command: [{{ include "sessnode.probe" . }}, ready]}
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            exec: {command: [{{ include "sessnode.probe" . }}, live]}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 3
            terminationGracePeriodSeconds: 10 # a pod that hangs cannot drain
          resources:
            requests: {cpu: {{ quote .Values.cpu }}, memory: {{ .Values.memory }}}
            limits: {memory: {{ .Values.memory }}} # 2.5 times -memory. No CPU limit: throttling causes failovers
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: secrets, mountPath: /etc/sessnode, readOnly: true}
            - {name: state, mountPath: /data} # where the image keeps the members and the sessions
            {{- if .Values.archive.directory.claim }}
            - {name: archive, mountPath: /archive}
            {{- end }}
      volumes:
        - name: secrets
          projected:
            sources:
              - secret: {name: {{ .Values.key.secret | default $name | quote }}, items: [{key: sessnode-key, path: sessnode-key}]}
              {{- with .Values.key.acceptSecret }}
              - secret: {name: {{ quote . }}, items: [{key: sessnode-key, path: accept-key}]}
              {{- end }}
              {{- with .Values.tls.secret }}
              - secret:
                  name: {{ quote . }}
                  items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}, {key: ca.crt, path: ca.crt}]
              {{- end }}
              {{- if and .Values.redis.enabled .Values.redis.tlsSecret }}
              - secret:
                  name: {{ quote .Values.redis.tlsSecret }}
                  items: [{key: tls.crt, path: redis.crt}, {key: tls.key, path: redis.key}]
              {{- end }}
              {{- with .Values.metrics.tokenSecret }}
              - secret: {name: {{ quote . }}, items: [{key: token, path: token}]}
              {{- end }}
              {{- with $postgres.caSecret }}
              - secret: {name: {{ quote . }}, items: [{key: ca.crt, path: postgres-ca.crt}]}
              {{- end }}
        {{- with .Values.archive.directory.claim }}
        - name: archive
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- if not .Values.persistence.enabled }}
        - name: state
          emptyDir: {}
        {{- end }}
  {{- if .Values.persistence.enabled }}
  volumeClaimTemplates:
    - metadata: {name: state} # sessions, encrypted, and the members. No labels: an upgrade cannot change anything here
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.persistence.size }}}}
  {{- end }}
