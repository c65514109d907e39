apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: { name: only-post, namespace: shop }
spec:
  action: ALLOW
  rules: [{ from: [{ source: { namespaces: [shop] } }], to: [{ operation: { methods: [POST] } }] }]
