apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: public, namespace: istio-system}
spec:
  gatewayClassName: isthmus
  addresses: [{type: Hostname, value: istio-ingressgateway}]
  listeners: [{name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: staff-only, namespace: istio-system}
spec:
  action: DENY
  selector: {matchLabels: {istio: ingressgateway}}
  rules: [{to: [{operation: {paths: [/all/staff]}}], when: [{key: "request.headers[x-staff]", notValues: ["yes"]}]}]
---
apiVersion: security.istio.io/v1
kind: RequestAuthentication
metadata: {name: tokens, namespace: istio-system}
spec:
  selector: {matchLabels: {istio: ingressgateway}}
  jwtRules:
    - {issuer: platform, jwksUri: "http://shadow.default.svc.cluster.local:9080/", outputClaimToHeaders: [{header: x-subject, claim: sub}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {name: login-tls, namespace: istio-system}
spec:
  targetRefs: [{group: "", kind: Service, name: login-tls}]
  validation: {hostname: login.test, caCertificateRefs: [{group: "", kind: Secret, name: roots}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: public, namespace: istio-system}]
  rules:
    - backendRefs: &shop [{name: shop, port: 9080}]
    - matches: [{path: {value: /http}}]
      backendRefs: *shop
      retry: {codes: [503], attempts: 2}
      filters:
        - {type: RequestMirror, requestMirror: {backendRef: {name: shadow, port: 9080}}}
        - {type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: x-role, value: 100% admin}]}}
        - &login
          type: ExternalAuth
          externalAuth:
            protocol: HTTP
            backendRef: {name: login, port: 9080}
            http: {path: /check/, allowedHeaders: [X-Role, x-echo-status, x-echo-header, x-echo-delay], allowedResponseHeaders: [X-User]}
            forwardBody: {maxSize: 8}
        - {type: CORS, cors: {allowOrigins: ["https://app.test"]}}
    - matches: [{path: {value: /moved}}]
      filters: [{type: RequestRedirect, requestRedirect: {hostname: hidden.test}}, *login]
    - matches: [{path: {value: /hurried}}]
      backendRefs: *shop
      timeouts: {request: 100ms}
      filters: [*login]
    - matches: [{path: {value: /all}}]
      backendRefs: *shop
      filters:
        - type: ExternalAuth
          externalAuth: {protocol: HTTP, backendRef: {name: login, port: 9080}, http: {allowedHeaders: [x-echo-header]}}
    - matches: [{path: {value: /grpc}}]
      backendRefs: *shop
      filters:
        - type: ExternalAuth
          externalAuth:
            protocol: GRPC
            backendRef: {name: login-grpc, port: 9090}
            grpc: {allowedHeaders: [x-let, x-report-in]}
            forwardBody: {maxSize: 8}
    - matches: [{path: {value: /tls}}]
      backendRefs: *shop
      filters:
        - type: ExternalAuth
          externalAuth: {protocol: HTTP, backendRef: {name: login-tls, namespace: istio-system, port: 9080}, http: {allowedHeaders: [x-let]}}
