apiVersion: v1
kind: ConfigMap
metadata: {name: istio, namespace: istio-system}
data:
  mesh: |
    extensionProviders:
      - name: jaeger
        opentelemetry: {service: jaeger-collector.isthmus-system.svc.cluster.local, port: 4317}
---
apiVersion: telemetry.istio.io/v1
kind: Telemetry
metadata: {name: mesh-default, namespace: istio-system}
spec:
  accessLogging:
    - filter: {expression: "!has(response.code) || response.code >= 400"}
  tracing:
    - providers: [{name: jaeger}]
      randomSamplingPercentage: 10
