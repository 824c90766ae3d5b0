apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zookeeper
spec:
  template:
    spec:
      volumes:
        - name: tls
          secret: { secretName: zookeeper-tls }
      containers:
        - name: zookeeper
          env:
            # Port 2181 without TLS is open only inside the pod, for the probes.
            - name: ZOO_SERVERS
              value: >-
                server.0=zookeeper-0.zookeeper-servers:2888:3888;127.0.0.1:2181
                server.1=zookeeper-1.zookeeper-servers:2888:3888;127.0.0.1:2181
                server.2=zookeeper-2.zookeeper-servers:2888:3888;127.0.0.1:2181
            # So is the AdminServer on port 8080, which lists sessions and paths without a login.
            - name: ZOO_CFG_EXTRA
              value: >-
                metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
                admin.serverAddress=127.0.0.1
                secureClientPort=2281
                ssl.keyStore.location=/tls/zookeeper.pem
                ssl.trustStore.location=/tls/ca.pem
                sslQuorum=true
                ssl.quorum.keyStore.location=/tls/zookeeper.pem
                ssl.quorum.trustStore.location=/tls/ca.pem
          volumeMounts:
            - { name: tls, mountPath: /tls, readOnly: true }
