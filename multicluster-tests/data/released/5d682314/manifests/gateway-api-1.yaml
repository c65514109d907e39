apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: public, namespace: istio-system}
spec:
  gatewayClassName: isthmus
  addresses: [{type: Hostname, value: istio-ingressgateway}]
  listeners:
    - {name: http, port: 80, protocol: HTTP, allowedRoutes: &all {namespaces: {from: All}}}
    - {name: a, port: 443, protocol: HTTPS, hostname: a.shop.test, tls: &tls {certificateRefs: [{name: shop-tls}]}, allowedRoutes: *all}
    - {name: b, port: 443, protocol: HTTPS, hostname: b.shop.test, tls: *tls, allowedRoutes: *all}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: public, namespace: istio-system}]
  rules:
    - backendRefs: &import [{group: multicluster.x-k8s.io, kind: ServiceImport, name: shop, port: 9080}]
    - matches: [{path: {value: /copied}}]
      filters:
        - {type: RequestMirror, requestMirror: {backendRef: {name: shadow, port: 9080}}}
        - {type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: x-text, value: '100% %REQ(host)%'}]}}
      backendRefs: *import
    - matches: [{path: {value: /gone}}]
      backendRefs: [{name: gone, port: 9080}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: public, namespace: istio-system, sectionName: http}]
  hostnames: [grpc.shop.test]
  rules:
    - backendRefs: [{group: multicluster.x-k8s.io, kind: ServiceImport, name: shop, port: 9090}]
    - matches: [{headers: [{name: x-gone, value: 'yes'}]}]
      backendRefs: [{name: gone, port: 9090}]
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: no-admin, namespace: istio-system}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: public}]
  action: DENY
  rules: [{to: [{operation: {paths: [/admin]}}]}]
---
apiVersion: isthmus.dev/v1alpha1
kind: RateLimitPolicy
metadata: {name: small, namespace: istio-system}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: GatewayClass, name: isthmus}]
  maxBodyBytes: 10
