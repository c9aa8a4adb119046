# Three sessnode nodes for Kubernetes 1.26 or later. docs/operations/kubernetes.md explains the parts. First create the key:
#   sessnode keygen -o sessnode-key && kubectl create secret generic sessnode --from-file=sessnode-key
# and push a release's image, or the one from 'make image', to your registry:
#   skopeo copy --all oci-archive:sessnode-v0.1.0-image.tar docker://registry.example.org/sessnode:v0.1.0
# Applications connect to sessnode-0.sessnode:7946 and the others, with a client key.
# A client-side 'kubectl apply' merges ports by their number alone. To add the TCP port to existing objects, use --server-side.
# This is the chart deploy/helm/sessnode with its default values; 'make deploy-test ARGS=-update' writes all below this comment.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "sessnode"
  labels:
    app: sessnode
    app.kubernetes.io/instance: sessnode
    app.kubernetes.io/name: sessnode
spec:
  maxUnavailable: 1 # by default a session has two copies
  selector:
    matchLabels: {app: "sessnode"}
---
# A node reads these when it starts. They depend on the number of pods. If they were in the pod template, scaling down would restart the
# remaining pods just when those must take over the sessions.
apiVersion: v1
kind: ConfigMap
metadata:
  name: "sessnode-bootstrap"
  labels:
    app: sessnode
    app.kubernetes.io/instance: sessnode
    app.kubernetes.io/name: sessnode
data:
  join: "sessnode:7946"
  expect: "3"
---
apiVersion: v1
kind: Service
metadata:
  name: "sessnode"
  labels:
    app: sessnode
    app.kubernetes.io/component: nodes
    app.kubernetes.io/instance: sessnode
    app.kubernetes.io/name: sessnode
spec:
  clusterIP: None
  publishNotReadyAddresses: true # nodes must find each other before they are ready
  selector: {app: "sessnode"}
  ports:
    - {name: sessnode, port: 7946, targetPort: 7946, protocol: UDP, appProtocol: udp} # nodes, and clients without TCP
    - {name: clients, port: 7946, targetPort: 7946, protocol: TCP, appProtocol: tcp}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "sessnode"
  labels:
    app: sessnode
    app.kubernetes.io/instance: sessnode
    app.kubernetes.io/name: sessnode
spec:
  serviceName: "sessnode"
  replicas: 3
  podManagementPolicy: Parallel # a pod becomes ready only when -expect nodes have met
  minReadySeconds: 15 # slots move to a restarted pod after 10 s (-settle)
  selector:
    matchLabels: {app: "sessnode"}
  template:
    metadata:
      labels:
        app: sessnode
        app.kubernetes.io/instance: sessnode
        app.kubernetes.io/name: sessnode
      annotations:
        sessnode/expect: "3" # Another value restarts the pods, which then read their ConfigMap again.
    spec:
      terminationGracePeriodSeconds: 180 # SIGTERM drains the node for up to -drain-deadline; then it completes its disk and archive
      automountServiceAccountToken: false
      enableServiceLinks: false # their variables would begin with SESSNODE_, like settings
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          nodeTaintsPolicy: Honor # Otherwise a control plane or a cordoned machine counts as empty, and pods wait for it.
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {app: "sessnode"}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          nodeTaintsPolicy: Honor
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: "sessnode"}}
      securityContext:
        fsGroup: 7946
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        runAsUser: 7946
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: sessnode
          image: "registry.example.org/sessnode:v0.1.0"
          imagePullPolicy: IfNotPresent
          command: [sessnode, serve]
          # The node's name is the host name, which is the pod's and does not change. The pod's address changes, so it is passed here.
          # It has no port, because Kubernetes writes IPv6 addresses without the brackets that a port would need.
          args:
            - -bind=:7946
            - -advertise=$(POD_IP)
            - -join=$(JOIN)
            - -expect=$(EXPECT)
            - -join-timeout=5m
            - -memory=1638MiB
            - -drain-deadline=2m
            - -log=json
          # Keys and certificates are set here, so that the probes and 'kubectl exec' find them too.
          env:
            - name: POD_IP
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: status.podIP}}
            - name: JOIN
              valueFrom: {configMapKeyRef: {name: sessnode-bootstrap, key: join}}
            - name: EXPECT
              valueFrom: {configMapKeyRef: {name: sessnode-bootstrap, key: expect}}
            - {name: CREDENTIALS_DIRECTORY, value: /etc/sessnode} # contains the key, sessnode-key
            - {name: GOMEMLIMIT, value: 3686MiB} # collect garbage more often before the kernel kills the process
          ports:
            - {name: sessnode, containerPort: 7946, protocol: UDP}
            - {name: clients, containerPort: 7946, protocol: TCP}
          # The probes run inside the pod: the admin listener is on loopback, or needs a token, which the kubelet cannot take from a secret.
          startupProbe: # a node does not answer while it reads its disk or restores the archive
            exec: {command: [sessnode, probe, live]}
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 1800
          readinessProbe:
            exec: {command: [sessnode, probe, ready]}
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            exec: {command: [sessnode, probe, live]}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 3
            terminationGracePeriodSeconds: 10 # a pod that hangs cannot drain
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: "1"
              memory: 4Gi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: secrets, mountPath: /etc/sessnode, readOnly: true}
            - {name: state, mountPath: /data} # where the image keeps the members and the sessions
      volumes:
        - name: secrets
          projected:
            sources:
              - secret: {name: "sessnode", items: [{key: sessnode-key, path: sessnode-key}]}
  # Kubernetes compares this list as a whole, so it has every field that the API server would add.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: state} # sessions, encrypted, and the members. No labels: an upgrade cannot change anything here
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: "10Gi"}}
        volumeMode: Filesystem
      status: {phase: Pending}
