apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: own, namespace: default}
spec:
  action: DENY
  rules:
    - from: [{source: {notNamespaces: [default, istio-system]}}]
    - when: [{key: "request.headers[x-debug]", values: ["*"]}]
