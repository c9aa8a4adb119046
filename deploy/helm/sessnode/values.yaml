# docs/operations/kubernetes.md explains these. A value that ends in "secret" or "Secret" names a Secret in the release's namespace, which
# you create. The chart generates none, so every rendering is the same and no upgrade changes a key.

image:
  repository: "" # required, such as registry.example.org/sessnode
  tag: "" # required, such as v0.1.0 or v0.1.0@sha256:…
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The name of the objects. Default: the release's name, followed by -sessnode unless it contains that.
fullnameOverride: ""

replicas: 3
# The pods that must meet to bootstrap the cluster. Leave it when you change replicas: a new pod with another value is refused.
expect: 3

# A pod's request and limit, in Mi or Gi. Sessions may take 40 % of it.
memory: 4Gi
# A pod's request. There is no limit: a pod that is throttled for half a second causes a failover.
cpu: "1"

key:
  secret: "" # the cluster key, as sessnode-key. Default: the name of the objects
  acceptSecret: "" # a second one, during a key rotation

# Further settings of 'sessnode serve' (docs/reference/settings.md), such as {backups: 2, lease: 1s, split: guard}.
settings: {}

persistence:
  enabled: true # false: an emptyDir, which ends with its pod
  size: 10Gi # 3 times the sessions, and some room
  storageClass: "" # default: the cluster's

# Copies of a session go to different zones. This needs Kubernetes 1.35 and machines with the label topology.kubernetes.io/zone.
zones:
  enabled: false

# The Redis API, at the Service NAME-redis. The password is a client key.
redis:
  enabled: false
  tlsSecret: "" # tls.crt and tls.key, valid for the name that applications connect to
  plaintext: false # true: no encryption, for trusted networks only

# Traffic between nodes and to Go clients and proxies always uses TLS. This replaces the certificates that derive from the key.
tls:
  secret: "" # tls.crt, tls.key and ca.crt, see docs/operations/security.md

# At most one of these.
archive:
  directory:
    claim: "" # a PersistentVolumeClaim with ReadWriteMany
  postgres:
    url: "" # without a password, such as postgres://sessnode@db/sessions?sslmode=verify-full
    passwordSecret: ""
    passwordKey: password
    caSecret: "" # ca.crt, to verify the server: the image has no CA certificates

metrics:
  tokenSecret: "" # a token of at least 16 characters, as token. With it the pods serve metrics and the console on port 7947
  serviceMonitor:
    enabled: false
    interval: 15s
    labels: {} # those that your Prometheus selects, such as {release: prometheus}

podDisruptionBudget:
  enabled: true

# How long a pod may take to read its disk or restore the archive before it is restarted.
startupTimeoutSeconds: 3600

# DoNotSchedule keeps a pod pending rather than put more on one machine than on another. ScheduleAnyway only prefers that.
machineSpread: DoNotSchedule
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
podLabels: {}
podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 7946
  fsGroup: 7946
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
