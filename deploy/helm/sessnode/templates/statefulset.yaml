{{- include "sessnode.check" . }}
{{- $name := include "sessnode.name" . }}
{{- $selector := include "sessnode.selector" . }}
{{- $account := .Values.serviceAccount | default dict }}
{{- $postgres := .Values.archive.postgres }}
{{- range include "sessnode.warnings" . | fromYamlArray }}
# WARNING: {{ . }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "sessnode.metadata" (dict "root" . "annotations" .Values.workloadAnnotations) | nindent 2 }}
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
        {{- $common := include "sessnode.commonLabels" . | fromYaml }}
        {{- merge (include "sessnode.labels" . | fromYaml) (.Values.podLabels | default dict) $common | toYaml | nindent 8 }}
      annotations:
        sessnode/expect: {{ (.Values.site).expect | default .Values.expect | quote }} # Another value restarts the pods, which then read their ConfigMap again.
        {{- with (.Values.site).join }}
        sessnode/join: {{ join "," . | quote }}
        {{- end }}
        {{- with merge (dict) (.Values.podAnnotations | default dict) (.Values.commonAnnotations | default dict) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      terminationGracePeriodSeconds: 180 # SIGTERM drains the node for up to -drain-deadline; then it completes its disk and archive
      {{- if or $account.create $account.name }}
      serviceAccountName: {{ $account.name | default $name | quote }}
      serviceAccount: {{ $account.name | default $name | quote }} # Unless Helm removes this alias too, it restores a removed name.
      {{- end }}
      automountServiceAccountToken: {{ $account.automount | default false }}
      enableServiceLinks: false # their variables would begin with SESSNODE_, like settings
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- range . }}
        - {{ merge (deepCopy .) (empty .labelSelector | ternary (dict "labelSelector" (dict "matchLabels" (fromYaml $selector))) dict) | toJson }}
        {{- end }}
        {{- else }}
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          nodeTaintsPolicy: Honor # Otherwise a control plane or a cordoned machine counts as empty, and pods wait for it.
          whenUnsatisfiable: {{ .Values.machineSpread }}
          labelSelector: {matchLabels: {{ $selector }}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          nodeTaintsPolicy: Honor
          {{- if .Values.zones.enabled }}
          whenUnsatisfiable: DoNotSchedule
          minDomains: {{ include "sessnode.copies" . }} # with fewer zones than copies, pods stay pending
          {{- else }}
          whenUnsatisfiable: ScheduleAnyway
          {{- end }}
          labelSelector: {matchLabels: {{ $selector }}}
        {{- end }}
      {{- with include "sessnode.pullSecrets" .Values }}
      imagePullSecrets:
        {{- . | nindent 8 }}
      {{- end }}
      {{- with include "sessnode.affinity" . }}
      affinity:
        {{- . | nindent 8 }}
      {{- end }}
      {{- range $field := list "nodeSelector" "tolerations" "priorityClassName" "runtimeClassName" }}
      {{- if get $.Values $field }}
      {{- pick $.Values $field | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      securityContext:
        {{- include "sessnode.securityContext" (list . .Values .Values.podSecurityContext) | nindent 8 }}
      {{- with .Values.extraInitContainers }}
      initContainers:
        {{- include "sessnode.stored" . | nindent 8 }}
      {{- end }}
      containers:
        - name: sessnode
          {{- include "sessnode.image" .Values | nindent 10 }}
          command: [sessnode, serve]
          # The node's name is the host name, which is the pod's and does not change. The pod's address changes, so it is passed here.
          # It has no port, because Kubernetes writes IPv6 addresses without the brackets that a port would need.
          args:
            {{- include "sessnode.args" . | nindent 12 }}
          # Keys and certificates are set here, so that the probes and 'kubectl exec' find them too.
          env:
            {{- include "sessnode.env" . | nindent 12 }}
          {{- with .Values.extraEnvFrom }}
          envFrom:
            {{- include "sessnode.stored" . | nindent 12 }}
          {{- end }}
          ports:
            - {name: sessnode, containerPort: 7946, protocol: UDP}
            - {name: clients, containerPort: 7946, protocol: TCP}
            {{- if .Values.redis.enabled }}
            - {name: redis, containerPort: 6379, protocol: TCP}
            {{- end }}
            {{- if include "sessnode.scrapeSecret" . }}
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
            {{- include "sessnode.resources" . | nindent 12 }}
          securityContext:
            {{- $restricted := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
            {{- mergeOverwrite $restricted (.Values.securityContext | default dict) | include "sessnode.stored" | nindent 12 }}
          volumeMounts:
            - {name: secrets, mountPath: /etc/sessnode, readOnly: true}
            - {name: state, mountPath: /data} # where the image keeps the members and the sessions
            {{- if .Values.archive.directory.claim }}
            - {name: archive, mountPath: /archive}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- include "sessnode.stored" . | nindent 12 }}
            {{- end }}
        {{- with .Values.extraContainers }}
        {{- include "sessnode.stored" . | nindent 8 }}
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
              {{- with .Values.metrics.readTokenSecret }}
              - secret: {name: {{ quote . }}, items: [{key: token, path: read-token}]}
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
        {{- with .Values.extraVolumes }}
        {{- include "sessnode.stored" . | nindent 8 }}
        {{- end }}
  {{- if .Values.persistence.enabled }}
  # Kubernetes compares this list as a whole, so it has every field that the API server would add.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: state} # sessions, encrypted, and the members. No labels: an upgrade cannot change anything here
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ trimPrefix "-" . | quote }}
        {{- end }}
        resources: {requests: {storage: {{ include "sessnode.quantity" .Values.persistence.size | quote }}}}
        volumeMode: Filesystem
      status: {phase: Pending}
  {{- end }}
