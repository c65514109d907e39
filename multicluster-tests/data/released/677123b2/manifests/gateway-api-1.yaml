apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: payments, namespace: shop}
spec:
  hosts: [api.payments.example]
  ports: [{name: http, number: 80, protocol: HTTP}]
  resolution: DNS
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: payments, namespace: shop}
spec:
  parentRefs: [{name: public, namespace: istio-system}]
  hostnames: [pay.shop.example.com]
  rules:
    - filters: [{type: URLRewrite, urlRewrite: {hostname: api.payments.example}}]
      backendRefs: [{group: networking.istio.io, kind: Hostname, name: api.payments.example, port: 80}]
