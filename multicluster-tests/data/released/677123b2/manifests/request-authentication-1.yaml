apiVersion: security.istio.io/v1
kind: RequestAuthentication
metadata: {name: tokens, namespace: default}
spec:
  selector: {matchLabels: {app: reviews}}
  jwtRules:
    - issuer: https://issuer.example.com
      audiences: [reviews]
      jwksUri: https://issuer.example.com/.well-known/jwks.json
      outputClaimToHeaders: [{header: x-user, claim: sub}]
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: tokens, namespace: default}
spec:
  selector: {matchLabels: {app: reviews}}
  action: DENY
  rules:
    - from: [{source: {notRequestPrincipals: ["*"]}}]
