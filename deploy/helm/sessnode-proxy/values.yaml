# Your chart sets these under "sessnode-proxy". docs/guide/redis-proxy.md explains the proxy.

image:
  repository: "" # required, such as registry.example.org/sessnode
  tag: "" # required
  pullPolicy: IfNotPresent

# The headless Service of the nodes. In another namespace: NAME.NAMESPACE.svc:7946
node: sessnode:7946
# The application connects to this port of 127.0.0.1, without a password.
port: 6379

key:
  secret: "" # a Secret with the application's client key, as sessnode-key
  acceptSecret: "" # a second one, during a key rotation
tls:
  secret: "" # in place of the key, if the nodes have your own certificates: tls.crt, tls.key and ca.crt

# Further settings of 'sessnode proxy', such as {redis-rules: "same-id=myapp:*", timeout: 3s}.
settings: {}

metrics:
  tokenSecret: "" # a token of at least 16 characters, as token. With it the proxy serves metrics on the pod's port proxy-admin

resources:
  requests: {cpu: 100m, memory: 64Mi}
  limits: {memory: 256Mi}
securityContext:
  runAsNonRoot: true
  runAsUser: 7946
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
  seccompProfile: {type: RuntimeDefault}
