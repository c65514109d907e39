apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: ratings, namespace: default}
spec:
  hosts: [ratings.default.svc.clusterset.local]
  http:
    - match: [{uri: {prefix: /slow}}]
      fault:
        delay: {fixedDelay: 5s, percentage: {value: 10}}
      route: [{destination: {host: ratings.default.svc.clusterset.local}}]
    - route: [{destination: {host: ratings.default.svc.clusterset.local}}]
      timeout: 2s
      retries: {attempts: 3, perTryTimeout: 500ms, retryOn: "5xx,reset"}
