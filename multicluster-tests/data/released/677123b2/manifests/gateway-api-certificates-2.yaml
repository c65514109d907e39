apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {name: billing, namespace: shop}
spec:
  targetRefs: [{group: "", kind: Service, name: billing, sectionName: https}]
  validation:
    hostname: billing.shop.example.com
    caCertificateRefs: [{group: "", kind: ConfigMap, name: internal-roots}]
