# Three hosts of one program on Kubernetes 1.30 or newer, with cert-manager. For your own program,
# change the two lines `image:`. See docs/operating/kubernetes.md.
apiVersion: v1
kind: Namespace
metadata:
  name: varve
  labels: {pod-security.kubernetes.io/enforce: restricted}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: varve, namespace: varve}
data:
  # Each pod finds its own name in the journal's address.
  journalnode.toml: |
    dir = "/var/lib/varve"
    listen = "*:8485"
    http = "*:8480"
    journal = "quorum://varve-0.hosts.varve.svc:8485,varve-1.hosts.varve.svc:8485,varve-2.hosts.varve.svc:8485/main"

    [tls]
    certificate = "/etc/varve-tls/tls.crt"
    key = "/etc/varve-tls/tls.key"
    authorities = "/etc/varve-tls/ca.crt"
    writers = ["varve-0.hosts.varve.svc", "varve-1.hosts.varve.svc", "varve-2.hosts.varve.svc", "operator"]
    readers = ["operator", "below:clients"]
    admins = ["operator"]

    [replica]
    listen = "*:8486"
    api = "*:8487"
    rejoin_if_empty = true
    writers = ["below:hosts.varve.svc", "below:clients", "operator"]
    readers = ["below:hosts.varve.svc", "below:clients", "operator"]
  # For the command `varve`, in the job and under `kubectl exec`.
  profile.toml: |
    journal = "quorum://varve-0.hosts.varve.svc:8485,varve-1.hosts.varve.svc:8485,varve-2.hosts.varve.svc:8485/main"

    [tls]
    certificate = "/etc/varve-tls/tls.crt"
    key = "/etc/varve-tls/tls.key"
    authorities = "/etc/varve-tls/ca.crt"
---
# This service gives each pod its name.
apiVersion: v1
kind: Service
metadata: {name: hosts, namespace: varve}
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # a pod gets ready only after it has reached its peers
  selector: {app: varve}
  ports:
    - {name: node, port: 8485}
    - {name: replica, port: 8486}
    - {name: pages, port: 8480}
---
# HTTP clients connect to https://api.varve.svc:8487, and reach a pod that is ready.
apiVersion: v1
kind: Service
metadata: {name: api, namespace: varve}
spec:
  selector: {app: varve}
  ports:
    - {name: api, port: 8487}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: varve, namespace: varve}
spec:
  replicas: 3
  serviceName: hosts
  podManagementPolicy: Parallel  # the first pod cannot get ready alone
  selector:
    matchLabels: {app: varve}
  template:
    metadata:
      labels: {app: varve}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "8480"}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120  # a stop may write an image
      securityContext:
        runAsNonRoot: true
        runAsUser: 8485
        runAsGroup: 8485
        fsGroup: 8485
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {app: varve}
      containers:
        - name: varve
          image: varve:latest
          imagePullPolicy: IfNotPresent
          args: [/etc/varve/journalnode.toml]
          env:
            - {name: VARVE_PROFILE, value: /etc/varve/profile.toml}
          ports:
            - {name: pages, containerPort: 8480}
          # /healthz answers while the state loads, so no startup probe is needed. When several pods
          # hang, each fails it for only 30 s at a time, and the probe must act within that time.
          livenessProbe:
            httpGet: {path: /healthz, port: pages}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 4
          readinessProbe:
            httpGet: {path: /readyz, port: pages}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          lifecycle:
            preStop:
              sleep: {seconds: 3}  # the service api drops this pod meanwhile
          resources:
            requests: {cpu: 500m, memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/varve}
            - {name: config, mountPath: /etc/varve, readOnly: true}
            - {name: tls, mountPath: /etc/varve-tls, readOnly: true}
      volumes:
        - name: config
          configMap: {name: varve}
        - name: tls
          secret: {secretName: hosts, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: varve, namespace: varve}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: varve}
---
# Keep the finished job. Without it the next `kubectl apply` would format again, and after the loss
# of all volumes that would found an empty journal.
apiVersion: batch/v1
kind: Job
metadata: {name: format, namespace: varve}
spec:
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 8485
        runAsGroup: 8485
        fsGroup: 8485
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: format
          image: varve:latest
          imagePullPolicy: IfNotPresent
          command: [varve, journal, format, --timeout, 1h]
          env:
            - {name: VARVE_PROFILE, value: /etc/varve/profile.toml}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/varve, readOnly: true}
            - {name: tls, mountPath: /etc/varve-tls, readOnly: true}
      volumes:
        - name: config
          configMap: {name: varve}
        - name: tls
          secret: {secretName: operator, defaultMode: 0440}
---
# This cluster has a CA of its own, because each name that the CA signs can have permissions.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: self-signed, namespace: varve}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: ca, namespace: varve}
spec:
  secretName: ca
  isCA: true
  commonName: varve
  duration: 175200h  # 20 years
  privateKey: {algorithm: ECDSA, rotationPolicy: Never}  # old certificates stay valid
  issuerRef: {name: self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: ca, namespace: varve}
spec:
  ca: {secretName: ca}
---
# The pods of a StatefulSet mount one secret, so they share one certificate.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: hosts, namespace: varve}
spec:
  secretName: hosts
  commonName: varve-0.hosts.varve.svc
  dnsNames:
    - varve-0.hosts.varve.svc
    - varve-1.hosts.varve.svc
    - varve-2.hosts.varve.svc
    - api.varve.svc
  duration: 8760h
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, rotationPolicy: Always}
  issuerRef: {name: ca}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: operator, namespace: varve}
spec:
  secretName: operator
  commonName: operator
  dnsNames: [operator]
  duration: 8760h
  usages: [digital signature, client auth]
  privateKey: {algorithm: ECDSA, rotationPolicy: Always}
  issuerRef: {name: ca}
---
# Copy this for each client. Each name that ends with .clients may submit and query.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: example-client, namespace: varve}
spec:
  secretName: example-client
  commonName: example.clients
  dnsNames: [example.clients]
  duration: 8760h
  usages: [digital signature, client auth]
  privateKey: {algorithm: ECDSA, rotationPolicy: Always}
  issuerRef: {name: ca}
