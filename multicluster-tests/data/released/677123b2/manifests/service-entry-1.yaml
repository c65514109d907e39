apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: example-api, namespace: default}
spec:
  hosts: [api.example.com]
  location: MESH_EXTERNAL
  resolution: DNS
  ports:
    - {number: 443, name: tls, protocol: TLS}
    - {number: 80, name: http, protocol: HTTP, targetPort: 443}
