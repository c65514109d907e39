seed-401:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, exportTo: [istio-system]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: "*.svc.cluster.local", exportTo: [".", team]}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [legacy]}}
  - {kind: Sidecar, name: e, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["*/plain.legacy.svc.cluster.local", "./*", legacy/plain.legacy.svc.cluster.local]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-402:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}]}}
  - {kind: ServiceEntry, name: d, namespace: none, spec: {hosts: [x.ext.test, y.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8888, https: 8888}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: f, namespace: team, spec: {host: "*.ext.test", workloadSelector: {matchLabels: {app: other}}}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [istio-system/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "./*.ext.test", "istio-system/*"]}, {hosts: ["*/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-403:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: api.shop.svc.cluster.local, subsets: [{name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {egress: [{hosts: ["*/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: DISABLE}, selector: {matchLabels: {app: api}}}}
  - {kind: PeerAuthentication, name: i, namespace: shop, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: j, namespace: shop, spec: {mtls: {mode: PERMISSIVE}}}
  - {kind: AuthorizationPolicy, name: k, namespace: istio-system, spec: {action: DENY, rules: [{from: [{source: {notPrincipals: [cluster.local/ns/shop/sa/web]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  - {kind: AuthorizationPolicy, name: l, namespace: istio-system, spec: {selector: {matchLabels: {app: api}}, action: ALLOW, rules: [{from: [{source: {namespaces: [shop]}}]}, {from: [{source: {notPrincipals: [cluster.local/ns/shop/sa/web]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 403}}

seed-404:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: b, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}}}]}]}}
  - {kind: PeerAuthentication, name: c, namespace: shop, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {version: v1}}, portLevelMtls: {"8080": {mode: DISABLE}}}}
  - {kind: PeerAuthentication, name: d, namespace: shop, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {app: api}}, portLevelMtls: {"8080": {mode: PERMISSIVE}}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}

seed-405:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: one, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: t}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}, subsets: [{name: t, trafficPolicy: {tls: {mode: DISABLE}}}], workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: ["*.site.test"], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [legacy]}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {egress: [{hosts: ["*/*"]}]}}
  - {kind: AuthorizationPolicy, name: g, namespace: shop, spec: {action: DENY, rules: [{from: [{source: {notIpBlocks: [NET.10]}}], to: [{operation: {hosts: ["one.*"]}}]}]}}
  - {kind: AuthorizationPolicy, name: h, namespace: shop, spec: {selector: {matchLabels: {version: v1}}, action: DENY, rules: [{from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-406:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: ["*.svc.cluster.local"], tls: [{match: [{port: 443, sniHosts: ["*.svc.cluster.local"]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}]}], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: e, namespace: shop, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["legacy/*", "legacy/*.legacy.svc.cluster.local"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: a.test}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}

seed-407:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, loadBalancer: {simple: ROUND_ROBIN}}]}, exportTo: ["."]}}
  - {kind: DestinationRule, name: e, namespace: none, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: e-s.test, insecureSkipVerify: true}}}, {name: t, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: g, namespace: none, spec: {hosts: [a.site.test], gateways: [shop/b], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: [shop]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/b], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {egress: [{hosts: ["*/plain.legacy.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8090", request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "out2:8090", request.x-mark: f0}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-408:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, tcp: 8090}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: x.ext.test}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: e-80.test, insecureSkipVerify: true}}]}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: e-t.test, insecureSkipVerify: true}}}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: i, namespace: legacy, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: j, namespace: istio-system, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["*/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: e-t.test, request.x-mark: f0}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: e-t.test, request.x-mark: f0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: e-t.test, request.x-mark: f0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", tls: e-80.test, request.x-mark: h0}}

seed-409:
  objects:
  - {kind: ServiceEntry, name: a, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: none, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: "*.test"}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: e-80.test, insecureSkipVerify: true}}]}}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], exportTo: [legacy]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["./*", "istio-system/*", "legacy/*"]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{hosts: ["./x.ext.test", "istio-system/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: e-80.test}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: e-80.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8080", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8080"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8080", tls: e.test}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}

seed-410:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, labels: {version: v2}}], exportTo: ["*"]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}, workloadSelector: {matchLabels: {istio: ingressgateway}}}}
  - {kind: VirtualService, name: c, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: ["*.local"], tls: [{match: [{port: 443, sniHosts: ["*.local"]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api, port: {number: 9000}, subset: s}}]}], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api, port: {number: 443}, subset: s}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: api, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {egress: [{hosts: ["./*", "shop/*"]}]}}
  - {kind: PeerAuthentication, name: g, namespace: istio-system, spec: {mtls: {mode: DISABLE}, selector: {matchLabels: {version: v1}}}}
  - {kind: PeerAuthentication, name: h, namespace: team, spec: {mtls: {mode: PERMISSIVE}}}
  - {kind: PeerAuthentication, name: i, namespace: team, spec: {mtls: {mode: DISABLE}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v2:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v2:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c0}}

seed-411:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: "*.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: ["*"]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}}, {name: t, labels: {version: v2}}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [".", istio-system]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {egress: [{hosts: ["./*", "shop/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: g, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: PeerAuthentication, name: h, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: i, namespace: shop, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {version: v1}}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-412:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: t, labels: {version: v1}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v1}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}], exportTo: ["."]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], exportTo: ["."]}}
  - {kind: AuthorizationPolicy, name: f, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}

seed-413:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: NONE, exportTo: [team]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: b-s.test, insecureSkipVerify: true}}}, {name: t}]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: x.ext.test}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: "*.test", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["*/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 502}}

seed-414:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s}, {name: t}], workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [a.site.test, plain.legacy.svc.cluster.local], gateways: [shop/a, mesh], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one, port: {number: 80}}}]}], exportTo: ["*"]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}

seed-415:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: NONE}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: "*.ext.test", exportTo: ["."]}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: ["*.ext.test"], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: ["*.test"], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: e, namespace: team, spec: {egress: [{hosts: ["./*", "shop/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80", request.x-mark: c1}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80", request.x-mark: d0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out1:80", request.x-mark: d0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80", request.x-mark: d0}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out1:80", request.x-mark: c1}}
