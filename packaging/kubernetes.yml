# Three to five hosts of one program on Kubernetes 1.30 or newer, with cert-manager. Apply it through
# kustomization.yml: see docs/operating/kubernetes.md.
# The namespace is not in this file, because `kubectl delete` would remove the volumes with it.
apiVersion: v1
kind: ConfigMap
metadata: {name: varve, namespace: varve}
data:
  # Each pod finds its own name in the journal's address, so the address has all five. In both files
  # that line comes first, because kustomization.yml counts its dots.
  journalnode.toml: |
    journal = "quorum://varve-0.hosts.varve.svc:8485,varve-1.hosts.varve.svc:8485,varve-2.hosts.varve.svc:8485,varve-3.hosts.varve.svc:8485,varve-4.hosts.varve.svc:8485/main"
    dir = "/var/lib/varve"
    listen = "*:8485"
    http = "*:8480"

    [tls]
    certificate = "/etc/varve-tls/tls.crt"
    key = "/etc/varve-tls/tls.key"
    authorities = "/etc/varve-tls/ca.crt"
    writers = ["varve-0.hosts.varve.svc", "any.hosts.varve.svc", "operator"]
    readers = ["operator", "below:clients"]
    admins = ["operator"]

    [replica]
    listen = "*:8486"
    api = "*:8487"
    rejoin_if_empty = true
    writers = ["below:hosts.varve.svc", "below:clients", "operator"]
    readers = ["below:hosts.varve.svc", "below:clients", "operator"]
  # For the command `varve`. A format or a restore makes the journal on these three hosts.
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
      affinity:
        podAntiAffinity:  # a pod waits, and never joins another copy on its machine
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: varve}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway  # many clusters have no zones
          labelSelector:
            matchLabels: {app: varve}
      containers:
        - name: varve
          image: varve:latest
          imagePullPolicy: IfNotPresent
          args: [/etc/varve/journalnode.toml]
          env:
            - {name: VARVE_PROFILE, value: /etc/varve/profile.toml}
          envFrom:
            - secretRef: {name: settings, optional: true}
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
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/varve, readOnly: true}
            - {name: tls, mountPath: /etc/varve-tls, readOnly: true}
      volumes:
        - name: config
          configMap: {name: varve}
        - name: tls
          secret: {secretName: hosts, defaultMode: 0440}
        - name: tmp  # an image passes through it on its way to a backup
          emptyDir: {}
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
# An idle pod with the operator's certificate: `kubectl exec deploy/operator -- varve ...`.
apiVersion: apps/v1
kind: Deployment
metadata: {name: operator, namespace: varve}
spec:
  selector:
    matchLabels: {app: varve-operator}
  template:
    metadata:
      labels: {app: varve-operator}
    spec:
      terminationGracePeriodSeconds: 1
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 8485
        runAsGroup: 8485
        fsGroup: 8485
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: operator
          image: varve:latest
          imagePullPolicy: IfNotPresent
          command: [sleep, infinity]
          env:
            - {name: VARVE_PROFILE, value: /etc/varve/profile.toml}
          envFrom:
            - secretRef: {name: settings, optional: true}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/varve, readOnly: true}
            - {name: tls, mountPath: /etc/varve-tls, readOnly: true}
      volumes:
        - name: config
          configMap: {name: varve}
        - name: tls
          secret: {secretName: operator, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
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
    - varve-3.hosts.varve.svc
    - varve-4.hosts.varve.svc
    - api.varve.svc
    - any.hosts.varve.svc  # gives the hosts their permissions in each namespace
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
