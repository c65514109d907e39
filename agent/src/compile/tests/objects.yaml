# Four Services, then objects that depend on pods or on each other. A cluster of the tests has some of them.
# Of several versions of one object, it has the first.
apiVersion: v1
kind: Service
metadata: {name: s0}
spec: {ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: s1}
spec: {clusterIP: None, ports: [{name: http, port: 81, appProtocol: grpc}]}
---
apiVersion: v1
kind: Service
metadata: {name: s2}
spec: {selector: {app: a0}, ports: [{name: http, port: 80}, {name: admin, port: 90}]}
---
apiVersion: v1
kind: Service
metadata: {name: s3, namespace: other}
spec: {ports: [{name: http, port: 80}]}
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: s0, annotations: {isthmus.dev/unmeshed: allow}}
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: s1}
---
apiVersion: networking.istio.io/v1
kind: WorkloadEntry
metadata: {name: p0}
spec: {address: 10.0.0.1, labels: {app: a0}, serviceAccount: vm}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: v}
spec: {hosts: [s0], gateways: [mesh, g], http: [{route: [{destination: {host: s0, subset: one}}]}]}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: d}
spec: {host: s0, trafficPolicy: {proxyProtocol: {version: V2}}, subsets: [{name: one, labels: {app: a1}}]}
---
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: plain}
spec: {selector: {matchLabels: {app: a1}}, mtls: {mode: DISABLE}}
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: by-service}
spec: {targetRefs: [{group: '', kind: Service, name: s2}], rules: [{}]}
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: by-label}
spec: {selector: {matchLabels: {app: a0}}, action: DENY, rules: [{}]}
---
apiVersion: networking.istio.io/v1
kind: Sidecar
metadata: {name: all}
spec: {egress: [{hosts: ['./*']}]}
---
apiVersion: networking.istio.io/v1
kind: Sidecar
metadata: {name: older}
spec: {workloadSelector: {labels: {app: a2}}, egress: [{hosts: ['*/*']}]}
---
apiVersion: networking.istio.io/v1
kind: Sidecar
metadata: {name: younger}
spec: {workloadSelector: {labels: {app: a2}}, egress: [{hosts: ['./*']}]}
---
apiVersion: networking.istio.io/v1
kind: Sidecar
metadata: {name: ingress}
spec: {workloadSelector: {labels: {app: a3}}, ingress: [{port: {number: 8080, name: http, protocol: HTTP}, defaultEndpoint: '127.0.0.1:1'}]}
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: g}
spec: {selector: {app: a4}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ['*']}]}
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: e}
spec: {hosts: [e.example], location: MESH_INTERNAL, resolution: STATIC, ports: [{number: 80, name: http, protocol: HTTP}], workloadSelector: {labels: {app: a5}}}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: tls}
spec: {host: s1, workloadSelector: {matchLabels: {app: a6}}, trafficPolicy: {tls: {mode: SIMPLE, credentialName: roots}}}
---
apiVersion: v1
kind: Secret
metadata: {name: roots}
stringData: {note: empty}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: istio, namespace: istio-system}
data: {mesh: '{pathNormalization: {normalization: MERGE_SLASHES}, isthmus: {unmeshedServers: allow}}'}
---
apiVersion: isthmus.dev/v1alpha1
kind: ClusterTrafficPolicy
metadata: {name: c}
spec: {unmeshedClients: allow}
---
apiVersion: v1
kind: Service
metadata: {name: s0}
spec: {clusterIP: 10.96.0.1, trafficDistribution: PreferClose, ports: [{name: http, port: 80}, {name: admin, port: 90}]}
---
apiVersion: v1
kind: Service
metadata: {name: s2}
spec: {type: ExternalName, externalName: e.example}
---
apiVersion: v1
kind: Service
metadata: {name: s3, namespace: other}
spec: {clusterIP: 10.0.0.8, ports: [{name: http, port: 82}]}
---
apiVersion: v1
kind: Service
metadata: {name: s4}
spec: {clusterIP: 10.96.0.4, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: s4}
spec: {clusterIP: 10.96.0.5, ports: [{name: http, port: 84}]}
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: s4}
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: s0, annotations: {isthmus.dev/export-to: west}}
---
apiVersion: v1
kind: Namespace
metadata: {name: other, labels: {mesh: a}}
---
apiVersion: v1
kind: Namespace
metadata: {name: default, labels: {mesh: a}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: v}
spec: {hosts: [s4.default, '*.example'], exportTo: [., other], http: [{route: [{destination: {host: s2}}]}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: w, namespace: other}
spec: {hosts: ['*.cluster.local'], http: [{route: [{destination: {host: s3}}]}]}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: d}
spec: {host: s4, trafficPolicy: {tls: {mode: DISABLE}}}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: all, namespace: istio-system}
spec: {host: '*', trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: pair}
spec: {host: e.example, trafficPolicy: {tls: {mode: MUTUAL, credentialName: roots}}}
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: e, namespace: other}
spec: {hosts: [e.example, s4.default], exportTo: [.], resolution: DNS, ports: [{number: 80, name: tls, protocol: TLS}]}
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: wide}
spec: {hosts: ['*.example'], addresses: [10.96.0.0/24], ports: [{number: 80, name: http, protocol: HTTP}]}
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: g}
spec: {selector: {app: a3}, servers: [{port: {number: 443, name: https, protocol: HTTPS}, hosts: ['*'], tls: {mode: SIMPLE, credentialName: roots}}]}
---
apiVersion: networking.istio.io/v1
kind: Sidecar
metadata: {name: all, namespace: istio-system}
spec: {egress: [{hosts: ['./*']}]}
---
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: a}
spec: {mtls: {mode: STRICT}}
---
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: b}
spec: {mtls: {mode: DISABLE}}
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: by-label}
spec: {selector: {matchLabels: {app: a1}}, rules: [{from: [{source: {namespaces: [other]}}]}]}
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: all, namespace: istio-system}
spec: {action: DENY, rules: [{to: [{operation: {paths: [/a]}}]}]}
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: by-gateway}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: g}], rules: [{}]}
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: ask, namespace: istio-system}
spec: {action: CUSTOM, provider: {name: ask}, rules: [{}]}
---
apiVersion: security.istio.io/v1
kind: RequestAuthentication
metadata: {name: keys}
spec: {jwtRules: [{issuer: a, jwksUri: 'http://s4/keys'}, {issuer: b, jwksUri: 'http://10.96.0.4/keys'}]}
---
apiVersion: telemetry.istio.io/v1
kind: Telemetry
metadata: {name: a}
spec: {accessLogging: [{disabled: true}]}
---
apiVersion: telemetry.istio.io/v1
kind: Telemetry
metadata: {name: b}
spec: {tracing: [{providers: [{name: spans}]}]}
---
apiVersion: isthmus.dev/v1alpha1
kind: ClusterTrafficPolicy
metadata: {name: c}
spec: {services: [s0, s4, remote], importFrom: [north]}
---
apiVersion: isthmus.dev/v1alpha1
kind: ResponsePolicy
metadata: {name: r}
spec: {headers: {remove: [x-a]}}
---
apiVersion: isthmus.dev/v1alpha1
kind: RateLimitPolicy
metadata: {name: l}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: r2}], maxBodyBytes: 100}
---
apiVersion: gateway.networking.k8s.io/v1beta1
kind: ReferenceGrant
metadata: {name: g, namespace: other}
spec: {from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: default}], to: [{group: '', kind: Service}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: istio, namespace: istio-system}
data:
  mesh: |
    discoverySelectors: [{matchLabels: {mesh: a}}]
    extensionProviders:
    - {name: ask, envoyExtAuthzHttp: {service: s4.default.svc.cluster.local, port: 80, failOpen: true}}
    - {name: spans, opentelemetry: {service: other/e.example, port: 80}}
