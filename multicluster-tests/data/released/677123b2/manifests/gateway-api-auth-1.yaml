apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: admin, namespace: shop}
spec:
  parentRefs: [{name: public, namespace: istio-system}]
  hostnames: [admin.shop.example.com]
  rules:
    - filters:
        - type: ExternalAuth
          externalAuth:
            protocol: HTTP
            backendRef: {name: oauth2-proxy, port: 4180}
            http:
              allowedHeaders: [cookie]
              allowedResponseHeaders: [x-auth-request-email]
      backendRefs: [{name: admin, port: 8080}]
