# Three servers for Kubernetes 1.28 and newer:  kubectl apply -k packaging/kubernetes
# Clients of the same namespace connect to zookeeper:2181. The pods meet the "restricted" standard.
apiVersion: v1
kind: Service
metadata:
  name: zookeeper
  labels: { app: zookeeper }
spec:
  selector: { app: zookeeper }
  ports:
    - { name: client, port: 2181 }
---
# The names by which the servers find each other, also before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: zookeeper-servers
  labels: { app: zookeeper }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: zookeeper }
  ports:
    - { name: quorum, port: 2888 }
    - { name: election, port: 3888 }
    - { name: metrics, port: 7000 }
---
# A drain of Kubernetes nodes stops at most one server at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: zookeeper
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: zookeeper }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zookeeper
spec:
  serviceName: zookeeper-servers
  replicas: 3
  # A server is ready only when more than half of them run, so they have to start together.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: zookeeper }
  template:
    metadata:
      labels: { app: zookeeper }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7000"
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      volumes:
        # The entry point writes zoo.cfg here.
        - name: conf
          emptyDir: {}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: zookeeper }
      containers:
        - name: zookeeper
          image: zoon
          # By default Kubernetes always pulls an image without a tag, even if the machine has it.
          imagePullPolicy: IfNotPresent
          env:
            - name: ZOO_MY_ID
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" }
            - name: ZOO_SERVERS
              value: >-
                server.0=zookeeper-0.zookeeper-servers:2888:3888;2181
                server.1=zookeeper-1.zookeeper-servers:2888:3888;2181
                server.2=zookeeper-2.zookeeper-servers:2888:3888;2181
            # For a while after a pod's start, DNS may still have its old address, on which the server could
            # not listen.
            - name: ZOO_CFG_quorumListenOnAllIPs
              value: "true"
            - name: ZOO_CFG_EXTRA
              value: >-
                metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
          ports:
            - { name: client, containerPort: 2181 }
            - { name: quorum, containerPort: 2888 }
            - { name: election, containerPort: 3888 }
            - { name: metrics, containerPort: 7000 }
          # Allows 20 minutes to load a large database.
          startupProbe:
            exec: { command: [zoon, health] }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 600
          livenessProbe:
            exec: { command: [zoon, health] }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            exec: { command: [zoon, health, --ready] }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: { cpu: 250m, memory: 1Gi }
            # The server divides this memory, and limits its tree to fit: see "zoon help guide limits".
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            readOnlyRootFilesystem: true
          volumeMounts:
            - { name: conf, mountPath: /conf }
            - { name: data, mountPath: /data }
            - { name: log, mountPath: /datalog }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
    - metadata: { name: log }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
