apiVersion: v1
kind: ConfigMap
metadata: {name: web, namespace: shop}
data:
  service: "spec: {type: ClusterIP}"
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web, namespace: shop, annotations: {networking.istio.io/service-type: ClusterIP}}
spec:
  gatewayClassName: isthmus
  infrastructure:
    parametersRef: {group: "", kind: ConfigMap, name: web}
  listeners:
    - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
    - {name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: web}]}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: moved, namespace: shop}
spec:
  parentRefs: [{name: web}]
  rules:
    - filters: [{type: RequestRedirect, requestRedirect: {hostname: shop.example}}]
