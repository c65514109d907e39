apiVersion: telemetry.istio.io/v1
kind: Telemetry
metadata: {name: metrics, namespace: shop}
spec:
  metrics:
    - overrides:
        - match: {metric: REQUEST_SIZE}
          disabled: true
        - match: {metric: REQUEST_COUNT, mode: SERVER}
          tagOverrides:
            request_method: {value: request.method}
            source_principal: {operation: REMOVE}
