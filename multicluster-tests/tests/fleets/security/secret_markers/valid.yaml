# A marker in each field that can hold a secret. The proxies' own calls fail, so that they are logged.
apiVersion: v1
kind: ConfigMap
metadata: {name: istio, namespace: istio-system}
data:
  mesh: |
    accessLogFile: /dev/stdout
    defaultConfig:
      proxyMetadata: {API_KEY: sesame-proxy-metadata}
      tracing: {sampling: 100}
    defaultProviders: {tracing: [spans]}
    extensionProviders:
      - name: spans
        opentelemetry:
          service: pay.default.svc.cluster.local
          port: 9080
          http: {path: /v1/traces, headers: [{name: api-key, value: sesame-collector}]}
      - name: logs
        envoyOtelAls:
          service: absent.default.svc.cluster.local
          port: 9
          grpc: {initialMetadata: [{name: api-key, value: sesame-grpc-collector}]}
      - name: authorizer
        envoyExtAuthzHttp:
          service: absent.default.svc.cluster.local
          port: 9
          includeAdditionalHeadersInCheck: {authorization: Bearer sesame-authorizer}
---
apiVersion: v1
kind: Secret
metadata: {name: client, annotations: {note: sesame-annotation}}
stringData: {password: sesame-secret}
---
apiVersion: telemetry.istio.io/v1
kind: Telemetry
metadata: {name: logs}
spec:
  accessLogging: [{providers: [{name: envoy}, {name: logs}]}]
  tracing: [{customTags: {key: {literal: {value: sesame-tag}}}}]
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: public}
spec:
  selector: {istio: ingressgateway}
  servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [pay.example]}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: pay}
spec:
  hosts: [pay]
  http:
    - match:
        - headers: {x-team: {exact: sesame-match}}
        - headers: {x-team: {regex: sesame-regex.*}}
          withoutHeaders: {x-other: {prefix: sesame-without}}
          queryParams: {key: {exact: sesame-query}}
      headers:
        request: {set: {x-api-key: sesame-policy}, add: {x-added: sesame-added}}
        response: {set: {x-returned: sesame-response}}
      route:
        - destination: {host: pay}
          headers: {request: {set: {authorization: Bearer sesame-destination}}}
    - match: [{uri: {exact: /direct}}]
      directResponse: {status: 200, body: {string: sesame-body}}
    - route: [{destination: {host: pay}}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: public}
spec:
  hosts: [pay.example]
  gateways: [public]
  http: [{headers: {request: {set: {x-api-key: sesame-policy}}}, route: [{destination: {host: pay}}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: pay}
spec:
  parentRefs: [{group: multicluster.x-k8s.io, kind: ServiceImport, name: pay}]
  rules:
    - matches: [{headers: [{name: x-team, value: sesame-route-match}], queryParams: [{name: key, value: sesame-route-query}]}]
      filters:
        - {type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: x-api-key, value: sesame-route-request}]}}
        - {type: ResponseHeaderModifier, responseHeaderModifier: {add: [{name: x-key, value: sesame-route-response}]}}
      backendRefs: [{name: pay, port: 9080}]
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: key}
spec:
  selector: {matchLabels: {app: pay}}
  rules:
    - when: [{key: 'request.headers[x-api-key]', values: [sesame-policy], notValues: [sesame-withdrawn]}]
    - when: [{key: 'request.auth.claims[key]', values: [sesame-claim]}]
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: checked}
spec:
  selector: {matchLabels: {app: pay}}
  action: CUSTOM
  provider: {name: authorizer}
  rules: [{to: [{operation: {paths: [/checked]}}]}]
---
apiVersion: security.istio.io/v1
kind: RequestAuthentication
metadata: {name: tokens}
spec:
  selector: {matchLabels: {app: pay}}
  jwtRules:
    - {issuer: shared, fromHeaders: [{name: x-shared}], jwks: '{"keys": [{"kty": "oct", "k": "sesame-shared-secret-of-the-issuer-000000000"}]}'}
    - {issuer: remote, fromHeaders: [{name: x-token}], jwksUri: 'http://absent.default.svc.cluster.local:9/keys?key=sesame-jwks-uri'}
---
apiVersion: isthmus.dev/v1alpha1
kind: RateLimitPolicy
metadata: {name: pay}
spec:
  selector: {matchLabels: {app: pay}}
  limits:
    - {name: team, match: [{headers: {x-team: {exact: sesame-match}}}], by: [{header: x-api-key}], requests: 1000, per: 1s}
---
apiVersion: isthmus.dev/v1alpha1
kind: ResponsePolicy
metadata: {name: ingress, namespace: istio-system}
spec:
  selector: {matchLabels: {istio: ingressgateway}}
  headers: {set: {x-signature: sesame-response-policy}}
