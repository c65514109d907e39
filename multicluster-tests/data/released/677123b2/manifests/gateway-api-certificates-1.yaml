apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: partners, namespace: shop}
spec:
  gatewayClassName: isthmus
  tls:
    frontend:
      default:
        validation:
          caCertificateRefs: [{group: "", kind: ConfigMap, name: partner-roots}]
      perPort:
        - {port: 8443, tls: {}}
  listeners:
    - {name: partners, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: shop-tls}]}}
    - {name: public, port: 8443, protocol: HTTPS, tls: {certificateRefs: [{name: shop-tls}]}}
