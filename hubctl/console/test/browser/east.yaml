apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: cart, namespace: shop }
spec:
  hosts: [cart]
  http:
    # The subset is not defined, which is a finding.
    - name: beta
      match: [{ uri: { prefix: /beta } }]
      route: [{ destination: { host: cart, subset: beta } }]
    - route: [{ destination: { host: cart } }]
