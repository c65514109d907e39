# Likely mistakes at or next to a secret. The agent rejects each object, and logs why.
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: text-for-a-map, namespace: mistakes}
spec:
  hosts: [text-for-a-map]
  http:
    - route: [{destination: {host: text-for-a-map}}]
      headers: {request: {set: 'authorization: Bearer sesame-text'}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: number-for-a-text, namespace: mistakes}
spec:
  hosts: [number-for-a-text]
  http:
    - route: [{destination: {host: number-for-a-text}}]
      headers: {request: {set: {x-api-key: 735190246813}}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: line-break, namespace: mistakes}
spec:
  hosts: [line-break]
  http:
    - route: [{destination: {host: line-break}}]
      headers: {request: {set: {x-api-key: "sesame-line\n"}}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: misspelled, namespace: mistakes}
spec:
  hosts: [misspelled]
  http:
    - route: [{destination: {host: misspelled}}]
      headers: {request: {sett: {x-api-key: sesame-misspelled}}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: unclosed, namespace: mistakes}
spec:
  hosts: [unclosed]
  http:
    - route: [{destination: {host: unclosed}}]
      headers: {request: {set: {x-api-key: sesame-unclosed}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: text-for-a-match, namespace: mistakes}
spec:
  hosts: [text-for-a-match]
  http:
    - route: [{destination: {host: text-for-a-match}}]
      match: [{headers: {x-api-key: sesame-match}}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: invalid-regex, namespace: mistakes}
spec:
  hosts: [invalid-regex]
  http:
    - route: [{destination: {host: invalid-regex}}]
      match: [{headers: {x-api-key: {regex: 'sesame-regex('}}}]
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: text-for-a-list, namespace: mistakes}
spec: {rules: [{when: [{key: 'request.headers[x-api-key]', values: sesame-values}]}]}
---
apiVersion: security.istio.io/v1
kind: RequestAuthentication
metadata: {name: password, namespace: mistakes}
spec: {jwtRules: [{issuer: a, jwksUri: 'https://mesh:sesame-password@keys.example/?key=sesame-query'}]}
---
apiVersion: security.istio.io/v1
kind: RequestAuthentication
metadata: {name: not-json, namespace: mistakes}
spec: {jwtRules: [{issuer: a, jwks: '{"keys": [{"kty": "oct", "k": sesame-key}]}'}]}
---
apiVersion: isthmus.dev/v1alpha1
kind: ResponsePolicy
metadata: {name: space, namespace: mistakes}
spec: {selector: {matchLabels: {a: b}}, headers: {set: {x-key: 'sesame-space '}}}
---
apiVersion: v1
kind: Secret
metadata: {name: not-base64, namespace: mistakes}
type: kubernetes.io/tls
data: {tls.crt: sesame-certificate, tls.key: sesame-key}
