apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: { name: no-shop, namespace: bank }
spec:
  action: DENY
  rules: [{ from: [{ source: { namespaces: [shop] } }] }]
