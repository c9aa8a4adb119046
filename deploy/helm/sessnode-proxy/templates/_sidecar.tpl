{{/* Each template takes the root context of the chart that depends on this one. deploy/helm/shop is an example. */}}

{{/* An element of initContainers. */}}
{{- define "sessnode-proxy.container" -}}
{{- $v := index .Values "sessnode-proxy" -}}
{{- if eq (toString $v.enabled) "false" -}}
{{- fail "sessnode-proxy.enabled is false, but your chart includes the sidecar: put its templates inside an 'if'" -}}
{{- end -}}
{{- if semverCompare "<1.29.0-0" .Capabilities.KubeVersion.Version -}}
{{- fail (printf "a sidecar needs Kubernetes 1.29 or later, and this is %s" .Capabilities.KubeVersion.Version) -}}
{{- end -}}
{{- if eq (empty $v.key.secret) (empty $v.tls.secret) -}}
{{- fail "set either sessnode-proxy.key.secret or, if the nodes have your own certificates, sessnode-proxy.tls.secret" -}}
{{- end -}}
{{- range list "readTokenSecret" "tokenSecret" -}}
  {{- if and $v.tls.secret (get $v.metrics .) -}}
    {{- fail (printf "sessnode-proxy.metrics.%s does not work with tls.secret, as a client's certificate cannot serve HTTPS: unset it" .) -}}
  {{- end -}}
{{- end -}}
{{- if and $v.metrics.tokenSecret (eq (toString $v.metrics.tokenSecret) (toString $v.metrics.readTokenSecret)) -}}
{{- fail "sessnode-proxy.metrics.tokenSecret and readTokenSecret name the same Secret: unset tokenSecret" -}}
{{- end -}}
{{- if not (and $v.image.repository $v.image.tag) -}}
{{- fail "set sessnode-proxy.image.repository and sessnode-proxy.image.tag to where you have pushed the image" -}}
{{- end -}}
{{- $container := include "sessnode-proxy.uncheckedContainer" . -}}
{{- $fields := fromYamlArray $container | first -}}
{{- $taken := list -}}
{{- range $fields.args -}}
  {{- $taken = append $taken (regexFind "^[^=]+" . | replace "-" "_" | upper | print "SESSNODE") -}}
{{- end -}}
{{- range $fields.env -}}
  {{- if has .name $taken -}}
    {{- fail (printf "sessnode-proxy.extraEnv has %s, which is already set: remove it, and use the chart's value or settings" .name) -}}
  {{- end -}}
  {{- $taken = append $taken .name -}}
{{- end -}}
{{- $container -}}
{{- end -}}

{{- define "sessnode-proxy.uncheckedContainer" -}}
{{- $v := index .Values "sessnode-proxy" -}}
- name: sessnode-proxy
  restartPolicy: Always # a sidecar: it starts before the application, and stops after it
  {{- include "sessnode-proxy.image" $v | nindent 2 }}
  command: [sessnode, proxy]
  args:
    - {{ print "-node=" $v.node | quote }}
    - -redis=127.0.0.1:{{ $v.port }}
    - -log=json
    {{- if $v.key.acceptSecret }}
    - -accept-key-files=/etc/sessnode/accept-key
    {{- end }}
    {{- if $v.tls.secret }}
    - -tls-cert=/etc/sessnode/tls.crt
    - -tls-key=/etc/sessnode/tls.key
    - -tls-ca=/etc/sessnode/ca.crt
    {{- end }}
    {{- if or $v.metrics.readTokenSecret $v.metrics.tokenSecret }}
    - -admin=:7945
    {{- end }}
    {{- range $setting, $value := $v.settings }}
    - {{ printf "-%s=%v" $setting $value | quote }}
    {{- end }}
  env:
    - {name: CREDENTIALS_DIRECTORY, value: /etc/sessnode} # contains the key, sessnode-key
    {{- with $v.extraEnv }}
    {{- include "sessnode-proxy.stored" . | nindent 4 }}
    {{- end }}
  {{- if $v.metrics.tokenSecret }}
    - {name: SESSNODE_ADMIN_TOKEN_FILE, value: /etc/sessnode/token}
  {{- end }}
  {{- if $v.metrics.readTokenSecret }}
    - {name: SESSNODE_ADMIN_READ_TOKEN_FILE, value: /etc/sessnode/read-token}
  {{- end }}
  {{- if or $v.metrics.readTokenSecret $v.metrics.tokenSecret }}
  ports:
    - {name: proxy-admin, containerPort: 7945, protocol: TCP}
  {{- end }}
  # The application starts when the cluster serves. There is no readiness probe: an outage of the cluster would take all pods out
  # of service, including pages that need no session.
  startupProbe:
    exec: {command: [sessnode, probe, -admin=127.0.0.1:7945, ready]}
    periodSeconds: 1
    timeoutSeconds: 3
    failureThreshold: 300
  livenessProbe:
    exec: {command: [sessnode, probe, -admin=127.0.0.1:7945, live]}
    periodSeconds: 10
    timeoutSeconds: 3
  resources:
    {{- include "sessnode-proxy.stored" ($v.resources | default dict) | nindent 4 }}
  securityContext:
    {{- include "sessnode-proxy.securityContext" (list . $v $v.securityContext) | nindent 4 }}
  volumeMounts:
    - {name: sessnode-proxy, mountPath: /etc/sessnode, readOnly: true} # the application's container does not get the key
    {{- with $v.extraVolumeMounts }}
    {{- include "sessnode-proxy.stored" . | nindent 4 }}
    {{- end }}
{{- end -}}

{{/* An element of volumes. Its files keep the default mode, as the pod may have no fsGroup. */}}
{{- define "sessnode-proxy.volume" -}}
{{- $v := index .Values "sessnode-proxy" -}}
- name: sessnode-proxy
  projected:
    sources:
      {{- with $v.key.secret }}
      - secret: {name: {{ quote . }}, items: [{key: sessnode-key, path: sessnode-key}]}
      {{- end }}
      {{- with $v.key.acceptSecret }}
      - secret: {name: {{ quote . }}, items: [{key: sessnode-key, path: accept-key}]}
      {{- end }}
      {{- with $v.tls.secret }}
      - secret: {name: {{ quote . }}, items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}, {key: ca.crt, path: ca.crt}]}
      {{- end }}
      {{- with $v.metrics.tokenSecret }}
      - secret: {name: {{ quote . }}, items: [{key: token, path: token}]}
      {{- end }}
      {{- with $v.metrics.readTokenSecret }}
      - secret: {name: {{ quote . }}, items: [{key: token, path: read-token}]}
      {{- end }}
{{- end -}}

{{/* This is the pod's field imagePullSecrets, with the global secrets and those in your chart's imagePullSecrets, or nothing. */}}
{{- define "sessnode-proxy.imagePullSecrets" -}}
{{- with include "sessnode-proxy.pullSecrets" .Values -}}
imagePullSecrets:
  {{- . | nindent 2 }}
{{- end -}}
{{- end -}}

{{/* The URL for the application's Redis client. */}}
{{- define "sessnode-proxy.url" -}}
redis://127.0.0.1:{{ index .Values "sessnode-proxy" "port" }}
{{- end -}}
