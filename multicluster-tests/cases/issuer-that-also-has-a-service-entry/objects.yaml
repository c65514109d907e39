apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: issuer, namespace: default}
spec:
  hosts: [api.partner.example]
  resolution: STATIC
  endpoints: [{address: PARTNER}]
  ports: [{number: 8443, name: tls, protocol: TLS}]
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: impostor, namespace: shop}
spec:
  hosts: [keys.corp.example]
  addresses: [IMPOSTOR]
  ports: [{number: 8080, name: http, protocol: HTTP}]
---
apiVersion: security.istio.io/v1
kind: RequestAuthentication
metadata: {name: tokens, namespace: default}
spec:
  selector: {matchLabels: {app: app}}
  jwtRules:
    - {issuer: bank, jwksUri: "https://api.partner.example:8443/bank/keys.json"}
    - {issuer: bank, jwksUri: "http://keys.corp.example:8080/keys.json", fromHeaders: [{name: x-token}]}
