# A Jaeger that accepts OTLP and Zipkin spans and keeps the latest traces in memory. See docs/observability/addons.md.
apiVersion: v1
kind: ConfigMap
metadata: {name: jaeger, namespace: isthmus-system, labels: {app.kubernetes.io/name: jaeger}}
data:
  # An endpoint without a host listens on IPv4 and IPv6.
  jaeger.yaml: |
    receivers:
      otlp:
        protocols:
          grpc: {endpoint: ":4317"}
          http: {endpoint: ":4318"}
      zipkin: {endpoint: ":9411"}
    processors:
      batch: {}
    exporters:
      jaeger_storage_exporter: {trace_storage: recent}
    extensions:
      jaeger_storage:
        backends:
          recent: {memory: {max_traces: 20000}}
      jaeger_query:
        storage: {traces: recent}
    service:
      extensions: [jaeger_storage, jaeger_query]
      pipelines:
        traces: {receivers: [otlp, zipkin], processors: [batch], exporters: [jaeger_storage_exporter]}
---
apiVersion: v1
kind: Service
metadata: {name: jaeger-collector, namespace: isthmus-system, labels: {app.kubernetes.io/name: jaeger}}
spec:
  selector: {app.kubernetes.io/name: jaeger}
  ports:
    - {name: grpc-otlp, port: 4317}
    - {name: http-otlp, port: 4318}
    - {name: http-zipkin, port: 9411}
---
apiVersion: v1
kind: Service
metadata: {name: jaeger-query, namespace: isthmus-system, labels: {app.kubernetes.io/name: jaeger}}
spec:
  selector: {app.kubernetes.io/name: jaeger}
  ports: [{name: http, port: 16686}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: jaeger, namespace: isthmus-system, labels: {app.kubernetes.io/name: jaeger}}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: jaeger}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: jaeger, sidecar.istio.io/inject: "false"}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: jaeger
          image: jaegertracing/jaeger:2.10.0
          args: [--config=/etc/jaeger/jaeger.yaml]
          ports:
            - {name: grpc-otlp, containerPort: 4317}
            - {name: http-otlp, containerPort: 4318}
            - {name: http-zipkin, containerPort: 9411}
            - {name: http, containerPort: 16686}
          readinessProbe: {tcpSocket: {port: grpc-otlp}, periodSeconds: 5}
          resources: {requests: {cpu: 50m, memory: 128Mi}, limits: {memory: 1Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: config, mountPath: /etc/jaeger, readOnly: true}]
      volumes: [{name: config, configMap: {name: jaeger}}]
