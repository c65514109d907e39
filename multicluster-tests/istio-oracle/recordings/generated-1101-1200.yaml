seed-1101:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, subsets: [{name: s}, {name: t}]}}
  - {kind: VirtualService, name: b, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: b0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: c, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["*"]}}
  - {kind: Sidecar, name: d, namespace: istio-system, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*/*.shop.svc.cluster.local", "team/*"]}, {hosts: ["./*", "istio-system/*"]}]}}
  - {kind: PeerAuthentication, name: e, namespace: shop, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: f, namespace: istio-system, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api, version: v2}}}}
  - {kind: AuthorizationPolicy, name: g, namespace: team, spec: {action: DENY, rules: [{from: [{source: {principals: ["*/sa/web"]}}]}]}}
  - {kind: AuthorizationPolicy, name: h, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: b0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: b0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: b0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: b0}}

seed-1102:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: ServiceEntry, name: c, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, tcp: 8090}}]}}
  - {kind: ServiceEntry, name: d, namespace: team, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8888}}]}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: e-s.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, tls: {mode: DISABLE}}]}}, {name: t}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: ["*.site.test"], gateways: [shop/b], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090", tls: e.test}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8888", tls: e.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "out2:8090", request.x-mark: g0}}

seed-1103:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: b-8081.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: c-s.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: c-s-80.test, insecureSkipVerify: true}}]}}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: c-t.test, insecureSkipVerify: true}}}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: "*.local", subsets: [{name: s, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: d-t.test, insecureSkipVerify: true}}}], exportTo: [".", istio-system]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: [shop]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [legacy]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["istio-system/*.legacy.svc.cluster.local"]}]}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {egress: [{hosts: ["./*", legacy/plain.legacy.svc.cluster.local]}]}}
  - {kind: Sidecar, name: i, namespace: team, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: [shop/plain.legacy.svc.cluster.local]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: a.test}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: a.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1104:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}}], workloadSelector: {matchLabels: {istio: ingressgateway}}}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.shop.svc.cluster.local", subsets: [{name: t, labels: {version: v2}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: api.shop.svc.cluster.local, workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: ["*.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: s}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {egress: [{hosts: ["./*", istio-system/one.shop.svc.cluster.local]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: h, namespace: team, spec: {egress: [{hosts: ["./*", "shop/*"]}]}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: j, namespace: istio-system, spec: {action: DENY, rules: [{from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

seed-1105:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: d-80.test, insecureSkipVerify: true}}]}, subsets: [{name: s}, {name: t}]}}
  - {kind: DestinationRule, name: e, namespace: none, spec: {host: x.ext.test, subsets: [{name: t}], exportTo: ["."]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*.site.test", x.ext.test], gateways: [istio-system/b, mesh], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}], exportTo: [shop]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1106:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: t}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: t}]}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}], exportTo: [none]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: e-80.test, insecureSkipVerify: true}}]}, workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: g0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: g0}}

seed-1107:
  objects:
  - {kind: ServiceEntry, name: a, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080}}], exportTo: ["*"]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081}}], exportTo: [legacy]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, exportTo: ["."]}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {egress: [{hosts: ["*/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: ["*/plain.legacy.svc.cluster.local"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: h, namespace: team, spec: {egress: [{hosts: ["./x.ext.test"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", tls: c.test, request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "out2:8080", tls: c.test, request.x-mark: d0}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", tls: c.test, request.x-mark: d0}}

seed-1108:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: s, labels: {version: v2}}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: t, labels: {version: v2}}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: ["*.local"], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: [shop/one.shop.svc.cluster.local]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {egress: [{hosts: ["team/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: PeerAuthentication, name: j, namespace: istio-system, spec: {mtls: {mode: UNSET}}}
  - {kind: PeerAuthentication, name: k, namespace: shop, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {version: v1}}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", request.x-mark: g0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", request.x-mark: g0}}

seed-1109:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, exportTo: ["."]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: e-8081.test, insecureSkipVerify: true}}]}, subsets: [{name: s}, {name: t}]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [one], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: team, spec: {egress: [{hosts: ["istio-system/*", "shop/*"]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 404}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 404}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: f0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 404}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", request.x-mark: h1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", request.x-mark: h0}}

seed-1110:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain, subsets: [{name: s}, {name: t}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local, subsets: [{name: s, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: c-s-8081.test, insecureSkipVerify: true}}]}}, {name: t}], exportTo: [shop]}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}, subset: s}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1111:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v1}}], exportTo: ["*"]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api, port: {number: 9000}, subset: s}}]}], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [shop]}}
  - {kind: VirtualService, name: g, namespace: none, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {egress: [{hosts: ["shop/*", "shop/*.shop.svc.cluster.local"]}]}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: DISABLE}}}
  - {kind: PeerAuthentication, name: j, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: k, namespace: shop, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {version: v1}}}}
  - {kind: AuthorizationPolicy, name: l, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: ALLOW, rules: [{from: [{source: {namespaces: [shop]}}]}, {from: [{source: {notPrincipals: [cluster.local/ns/shop/sa/web]}}]}]}}
  - {kind: AuthorizationPolicy, name: m, namespace: shop, spec: {action: DENY, rules: [{from: [{source: {namespaces: [shop]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: f1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: f1}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1112:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: ["*.svc.cluster.local"], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: s}}]}], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: h, namespace: team, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: [".", shop]}}
  - {kind: VirtualService, name: i, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: i1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v2:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e1}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1113:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: t, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: s}, {name: t}]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [one], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*/one.shop.svc.cluster.local", "istio-system/*.shop.svc.cluster.local"]}, {hosts: ["./*", "istio-system/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: j, namespace: istio-system, spec: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: PeerAuthentication, name: k, namespace: team, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: l, namespace: shop, spec: {mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 404}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 503}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1114:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: "*.local"}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, exportTo: [".", team]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [".", team]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: ["*.site.test"], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: f1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: f0}}

seed-1115:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: ["*"]}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: VirtualService, name: e, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: ["*.shop.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}], tls: [{match: [{port: 443, sniHosts: ["*.shop.svc.cluster.local"]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], exportTo: ["."]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {egress: [{hosts: ["*/one.shop.svc.cluster.local", "./*", "shop/*"]}]}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["*/*"]}]}}
  - {kind: Sidecar, name: i, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "./*.shop.svc.cluster.local"]}, {hosts: ["./*.shop.svc.cluster.local", "istio-system/*.shop.svc.cluster.local"]}]}}
  - {kind: PeerAuthentication, name: j, namespace: shop, spec: {mtls: {mode: PERMISSIVE}}}
  - {kind: PeerAuthentication, name: k, namespace: istio-system, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api}}}}
  - {kind: PeerAuthentication, name: l, namespace: shop, spec: {mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}

seed-1116:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: e-80.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: f, namespace: legacy, spec: {host: "*.test", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: f-443.test, insecureSkipVerify: true}}]}, subsets: [{name: s}, {name: t}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [x.ext.test], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: h, namespace: none, spec: {hosts: [x.ext.test], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: i, namespace: legacy, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: j, namespace: shop, spec: {egress: [{hosts: ["./*", "legacy/*"]}]}}
  - {kind: Sidecar, name: k, namespace: team, spec: {egress: [{hosts: ["legacy/*", legacy/x.ext.test]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: l, namespace: istio-system, spec: {egress: [{hosts: ["*/*.ext.test", "./*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1117:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: b-8081.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: c-s.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}}, {name: t}], exportTo: [shop]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}, subset: s}}]}], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: e0}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: e0}}

seed-1118:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t, labels: {version: v2}}]}}
  - {kind: VirtualService, name: c, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [".", istio-system]}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: c0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", request.x-mark: e1}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", request.x-mark: f0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", request.x-mark: f0}}

seed-1119:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: "*.svc.cluster.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: [".", shop]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: [team]}}
  - {kind: VirtualService, name: d, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {egress: [{hosts: ["*/*"]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", request.x-mark: d0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}

seed-1120:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: c, namespace: team, spec: {hosts: ["*.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c1}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: b.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c1}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}

seed-1121:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: "*.test"}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: ["*.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], tls: [{match: [{port: 443, sniHosts: ["*.local"]}], route: [{destination: {host: x.ext.test, port: {number: 443}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [a.site.test, plain.legacy.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: i, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: j, namespace: istio-system, spec: {egress: [{hosts: ["legacy/*.legacy.svc.cluster.local"]}]}}
  - {kind: Sidecar, name: k, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["*/x.ext.test", "none/*.ext.test"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", request.x-mark: h1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: h0}}

seed-1122:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t}], exportTo: [".", istio-system]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: d-s.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: d-s-80.test, insecureSkipVerify: true}}]}}, {name: t}]}}
  - {kind: DestinationRule, name: e, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, subsets: [{name: t}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain, port: {number: 80}, subset: s}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: c.test}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: b.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1123:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: "*.svc.cluster.local", workloadSelector: {matchLabels: {app: other}}}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}, {name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}}, {name: t, labels: {version: v2}}], exportTo: [none]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}], exportTo: [".", shop]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [a.site.test, one.shop.svc.cluster.local], gateways: [shop/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: ["*"]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{hosts: ["./*.shop.svc.cluster.local", shop/api.shop.svc.cluster.local]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: g1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: g0}}

seed-1124:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: one, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, exportTo: [team]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [x.ext.test], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{hosts: ["shop/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: i, namespace: istio-system, spec: {egress: [{hosts: ["./*", "./*.ext.test"]}]}}
  - {kind: Sidecar, name: j, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["./*", "legacy/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: AuthorizationPolicy, name: k, namespace: istio-system, spec: {action: DENY, rules: [{from: [{source: {principals: ["*/sa/web"]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  - {kind: AuthorizationPolicy, name: l, namespace: team, spec: {action: DENY, rules: [{from: [{source: {principals: ["*"]}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", request.x-mark: g0}}

seed-1125:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: "*.svc.cluster.local", subsets: [{name: s, labels: {version: v1}}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: ["*.svc.cluster.local"], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: ["*.local"], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: two, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {egress: [{hosts: ["*/*.shop.svc.cluster.local", "./*", "shop/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["shop/*"]}, {hosts: ["./*", "legacy/*.shop.svc.cluster.local", legacy/one.shop.svc.cluster.local]}]}}
  - {kind: Sidecar, name: j, namespace: team, spec: {egress: [{hosts: ["./*", "istio-system/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 502}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: g0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: g0}}

seed-1126:
  objects:
  - {kind: DestinationRule, name: a, namespace: none, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v1}}]}}
  - {kind: VirtualService, name: c, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api, port: {number: 443}, subset: t}}]}], exportTo: ["."]}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {egress: [{hosts: ["./*", "istio-system/*", "legacy/*.shop.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}

seed-1127:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: "*.svc.cluster.local", subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: b-s.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: b-s-8081.test, insecureSkipVerify: true}}]}}, {name: t}]}}
  - {kind: VirtualService, name: c, namespace: none, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: ["*.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain, port: {number: 9000}}}]}], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c1}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c1}}

seed-1128:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: one.shop.svc.cluster.local, subsets: [{name: s, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: "*.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: t, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: Sidecar, name: d, namespace: team, spec: {egress: [{hosts: ["./*", istio-system/one.shop.svc.cluster.local]}]}}
  - {kind: PeerAuthentication, name: e, namespace: shop, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api, version: v2}}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 502}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

seed-1129:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: c-t.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: d-443.test, insecureSkipVerify: true}}]}}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [a.site.test, x.ext.test], gateways: [shop/a, mesh], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: d.test, request.x-mark: e0}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: e0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: e0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1130:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: a-80.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: Sidecar, name: c, namespace: shop, spec: {egress: [{hosts: ["./*.legacy.svc.cluster.local"]}]}}
  - {kind: Sidecar, name: d, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["*/plain.legacy.svc.cluster.local", "./*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: a-80.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: a-80.test}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1131:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: NONE, exportTo: ["*"]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: one}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s}, {name: t}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [x.ext.test], tls: [{match: [{port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: e, namespace: istio-system, spec: {egress: [{hosts: ["./*", istio-system/one.shop.svc.cluster.local, legacy/x.ext.test]}]}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {egress: [{hosts: ["./*", "istio-system/*.ext.test", legacy/x.ext.test]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: PeerAuthentication, name: g, namespace: istio-system, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api, version: v2}}, portLevelMtls: {"8080": {mode: DISABLE}}}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: DISABLE}, selector: {matchLabels: {app: api}}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}

seed-1132:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain, subsets: [{name: s, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t}]}}
  - {kind: VirtualService, name: b, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: b0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: b1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: c, namespace: istio-system, spec: {egress: [{hosts: ["./*", legacy/plain.legacy.svc.cluster.local]}]}}
  - {kind: Sidecar, name: d, namespace: shop, spec: {egress: [{hosts: ["istio-system/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: e, namespace: team, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["legacy/*", legacy/plain.legacy.svc.cluster.local]}, {hosts: ["istio-system/*.legacy.svc.cluster.local", legacy/plain.legacy.svc.cluster.local]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1133:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, subsets: [{name: s, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: ["*.legacy.svc.cluster.local"], tls: [{match: [{port: 443, sniHosts: ["*.legacy.svc.cluster.local"]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["./*", "istio-system/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: j, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["*/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: g0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: g0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: h1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: h0}}

seed-1134:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, tcp: 8080}}], exportTo: [".", istio-system]}}
  - {kind: ServiceEntry, name: b, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, exportTo: ["."]}}
  - {kind: VirtualService, name: e, namespace: none, spec: {hosts: [x.ext.test], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}}}]}], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [x.ext.test], tls: [{match: [{port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}}}]}], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: h, namespace: team, spec: {egress: [{hosts: ["./*", "legacy/*", legacy/x.ext.test]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: i, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["./*", "shop/*.shop.svc.cluster.local"]}]}}
  - {kind: PeerAuthentication, name: j, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: k, namespace: shop, spec: {action: ALLOW, rules: [{from: [{source: {principals: ["*"]}}]}, {from: [{source: {serviceAccounts: [team/other]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}

seed-1135:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: d-8081.test, insecureSkipVerify: true}}]}, workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: plain, workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: DestinationRule, name: f, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: f.test, insecureSkipVerify: true}}, subsets: [{name: s}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: ["*.site.test", plain.legacy.svc.cluster.local], gateways: [istio-system/b, mesh], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: h, namespace: team, spec: {egress: [{hosts: [istio-system/plain.legacy.svc.cluster.local, "legacy/*"]}]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1136:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: one.shop.svc.cluster.local, exportTo: [team]}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: ["*.svc.cluster.local"], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}}}]}]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: ["*.site.test", one.shop.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["./*.shop.svc.cluster.local", "istio-system/*"]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}

seed-1137:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, exportTo: ["*"]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: c-s.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: e-s.test, insecureSkipVerify: true}}}, {name: t}], workloadSelector: {matchLabels: {istio: ingressgateway}}}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {egress: [{hosts: ["*/*.shop.svc.cluster.local", "shop/*"]}]}}
  - {kind: Sidecar, name: j, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["./*", istio-system/one.shop.svc.cluster.local]}]}}
  - {kind: AuthorizationPolicy, name: k, namespace: shop, spec: {selector: {matchLabels: {version: v1}}, action: DENY, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}]}]}}
  - {kind: AuthorizationPolicy, name: l, namespace: shop, spec: {action: ALLOW, rules: [{from: [{source: {notNamespaces: [team]}}]}, {from: [{source: {namespaces: ["te*", istio-system]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 404}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 404}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000", tls: d.test}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: e-s.test, request.x-mark: g0}}

seed-1138:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}, subsets: [{name: s, labels: {version: v2}}]}}
  - {kind: VirtualService, name: b, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: b0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: ["*.shop.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: s}}]}], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: Sidecar, name: d, namespace: istio-system, spec: {egress: [{hosts: ["*/one.shop.svc.cluster.local", "./*", "istio-system/*"]}]}}
  - {kind: Sidecar, name: e, namespace: team, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["*/*"]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: b0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v2:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: b0}}

seed-1139:
  objects:
  - {kind: ServiceEntry, name: a, namespace: none, spec: {hosts: [x.ext.test, y.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: NONE, exportTo: ["."]}}
  - {kind: ServiceEntry, name: b, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: NONE}}
  - {kind: ServiceEntry, name: c, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s}]}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, workloadSelector: {matchLabels: {version: v1}}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}

seed-1140:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}], exportTo: [shop]}}
  - {kind: ServiceEntry, name: c, namespace: team, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.shop.svc.cluster.local", subsets: [{name: s, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}}, {name: t, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}], exportTo: [".", team]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: t, trafficPolicy: {tls: {mode: DISABLE}}}], workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}], tls: [{match: [{port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}}}]}], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: PeerAuthentication, name: h, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: i, namespace: shop, spec: {mtls: {mode: DISABLE}}}
  - {kind: AuthorizationPolicy, name: j, namespace: istio-system, spec: {selector: {matchLabels: {app: api, version: v2}}, action: ALLOW, rules: [{from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}]}, {from: [{source: {namespaces: ["te*", istio-system]}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", request.x-mark: f0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", request.x-mark: f0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "v1:8443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1141:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: e-8081.test, insecureSkipVerify: true}}]}, subsets: [{name: s}]}}
  - {kind: DestinationRule, name: f, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: f-80.test, insecureSkipVerify: true}}]}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: f-s.test, insecureSkipVerify: true}}}, {name: t}], exportTo: [shop]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: h, namespace: team, spec: {hosts: ["*.legacy.svc.cluster.local"], tls: [{match: [{port: 443, sniHosts: ["*.legacy.svc.cluster.local"]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: i, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [istio-system/b], http: [{headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: j, namespace: team, spec: {hosts: [a.site.test], gateways: [istio-system/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: j0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: j1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: f-80.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: j0}}

seed-1142:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: one.shop.svc.cluster.local}}
  - {kind: PeerAuthentication, name: c, namespace: shop, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api}}, portLevelMtls: {"8081": {mode: DISABLE}}}}
  - {kind: PeerAuthentication, name: d, namespace: team, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {app: api}}}}
  - {kind: AuthorizationPolicy, name: e, namespace: istio-system, spec: {selector: {matchLabels: {app: api, version: v2}}, action: ALLOW, rules: [{from: [{source: {principals: ["cluster.local/ns/istio-system/*", cluster.local/ns/team/sa/other]}}]}, {from: [{source: {namespaces: [shop]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  - {kind: AuthorizationPolicy, name: f, namespace: shop, spec: {selector: {matchLabels: {version: v1}}, action: ALLOW, rules: [{to: [{operation: {hosts: ["one.*"]}}]}, {from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

seed-1143:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}], exportTo: ["*"]}}
  - {kind: ServiceEntry, name: c, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090}}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: d-t.test, insecureSkipVerify: true}}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: x.ext.test, exportTo: [".", shop]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: ["*.local"], tls: [{match: [{port: 443, sniHosts: ["*.local"]}], route: [{destination: {host: x.ext.test, port: {number: 443}, subset: s}}]}], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: i, namespace: legacy, spec: {hosts: [a.site.test, plain.legacy.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: [shop]}}
  - {kind: Sidecar, name: j, namespace: shop, spec: {egress: [{hosts: ["legacy/*", legacy/plain.legacy.svc.cluster.local]}]}}
  - {kind: Sidecar, name: k, namespace: shop, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: [istio-system/plain.legacy.svc.cluster.local]}]}}
  - {kind: Sidecar, name: l, namespace: istio-system, spec: {egress: [{hosts: ["./*", "none/*", "team/*.legacy.svc.cluster.local"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", request.x-mark: i0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "out2:8081", request.x-mark: i0}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1144:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: "*.svc.cluster.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [".", istio-system]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [a.site.test, plain.legacy.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {workloadSelector: {labels: {app: nobody}}, outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 404}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}

seed-1145:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: "*.local", subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v1}}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v1}}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}}], exportTo: ["*"]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: PeerAuthentication, name: g, namespace: shop, spec: {mtls: {mode: PERMISSIVE}}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}

seed-1146:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: ServiceEntry, name: b, namespace: none, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: f, namespace: legacy, spec: {host: x.ext.test, exportTo: ["."]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*.site.test", x.ext.test], gateways: [shop/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "legacy/*"]}, {hosts: ["istio-system/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: g0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", request.x-mark: h1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", request.x-mark: h0}}

seed-1147:
  objects:
  - {kind: ServiceEntry, name: a, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: x.ext.test, subsets: [{name: s}, {name: t}], exportTo: [shop]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, exportTo: ["."]}}
  - {kind: DestinationRule, name: f, namespace: istio-system, spec: {host: "*.ext.test", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*.ext.test"], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}], exportTo: ["*"]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", request.x-mark: g0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", request.x-mark: g0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8080", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8080", tls: e.test}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8080"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}

seed-1148:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: plain.legacy.svc.cluster.local}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local}}
  - {kind: Sidecar, name: c, namespace: shop, spec: {egress: [{hosts: ["./*", "legacy/*"]}]}}
  - {kind: Sidecar, name: d, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["istio-system/*", legacy/plain.legacy.svc.cluster.local]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: e, namespace: team, spec: {egress: [{hosts: ["./*", "legacy/*.legacy.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1149:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: c1}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c1}}

seed-1150:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}}}, {name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t, labels: {version: v2}, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}}], exportTo: [team]}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], exportTo: [".", istio-system]}}
  - {kind: Sidecar, name: e, namespace: shop, spec: {egress: [{hosts: ["./api.shop.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c1}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c1}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v2:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}

seed-1151:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t, labels: {version: v1}}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}, {name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}}], exportTo: [".", istio-system]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api, port: {number: 9000}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}]}}
  - {kind: PeerAuthentication, name: g, namespace: istio-system, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api}}}}
  - {kind: AuthorizationPolicy, name: h, namespace: istio-system, spec: {selector: {matchLabels: {version: v1}}, action: ALLOW, rules: [{to: [{operation: {ports: ["8081", "9000"], methods: [GET]}}]}, {from: [{source: {principals: ["*"]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v2:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: e0}}

seed-1152:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: c-t.test, insecureSkipVerify: true}}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.legacy.svc.cluster.local", subsets: [{name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: d-t.test, insecureSkipVerify: true}}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: "*.svc.cluster.local"}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: ["*.svc.cluster.local"], tls: [{match: [{port: 443, sniHosts: ["*.svc.cluster.local"]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}, subset: t}}]}]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: plain, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: c.test}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: c-t.test}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: h0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: h0}}

seed-1153:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}, {name: t}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s}, {name: t}], workloadSelector: {matchLabels: {istio: ingressgateway}}}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: one, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {egress: [{hosts: ["./*.shop.svc.cluster.local", "shop/*"]}]}}
  - {kind: Sidecar, name: j, namespace: team, spec: {egress: [{hosts: ["./*", istio-system/one.shop.svc.cluster.local]}]}}
  - {kind: Sidecar, name: k, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["istio-system/*", "shop/*"]}, {hosts: ["./*", shop/one.shop.svc.cluster.local]}]}}
  - {kind: PeerAuthentication, name: l, namespace: shop, spec: {mtls: {mode: PERMISSIVE}}}
  - {kind: PeerAuthentication, name: m, namespace: team, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: "n", namespace: shop, spec: {action: DENY, rules: [{to: [{operation: {paths: ["/a*"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: g1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: f1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", request.x-mark: g1}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1154:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: "*.svc.cluster.local"}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: one.shop.svc.cluster.local, exportTo: ["*"]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: one, port: {number: 9000}}}]}], tls: [{match: [{port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}}}]}], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: [shop]}}
  - {kind: Sidecar, name: e, namespace: shop, spec: {workloadSelector: {labels: {version: v1}}, outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["*/*"]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./x.ext.test", "shop/*"]}, {hosts: ["./*"]}]}}
  - {kind: PeerAuthentication, name: h, namespace: istio-system, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api}}, portLevelMtls: {"9000": {mode: PERMISSIVE}}}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api, version: v2}}}}
  - {kind: AuthorizationPolicy, name: j, namespace: shop, spec: {action: ALLOW, rules: [{from: [{source: {notPrincipals: [cluster.local/ns/shop/sa/web]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}, {from: [{source: {notIpBlocks: [NET.10]}}], to: [{operation: {notPorts: ["8080"]}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", request.x-mark: d0}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "v1:8443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", request.x-mark: d0}}

seed-1155:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}}], workloadSelector: {matchLabels: {app: other}}}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}}], exportTo: [shop]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}}, {name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: ["*.svc.cluster.local"], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: h, namespace: team, spec: {mtls: {mode: DISABLE}, selector: {matchLabels: {version: v1}}}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api}}, portLevelMtls: {"8080": {mode: STRICT}}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: f1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: f1}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", request.x-mark: f1}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g0}}

seed-1156:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080}}], exportTo: ["*"]}}
  - {kind: ServiceEntry, name: b, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: x.ext.test, port: {number: 443}, subset: s}}]}], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {egress: [{hosts: ["./*", "istio-system/*", istio-system/plain.legacy.svc.cluster.local]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "shop/*"]}, {hosts: ["istio-system/*", istio-system/plain.legacy.svc.cluster.local]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", request.x-mark: e0}}

seed-1157:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, workloadSelector: {matchLabels: {app: other}}}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, exportTo: [istio-system]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, exportTo: ["*"]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain, port: {number: 9000}}}]}], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: plain, port: {number: 443}}}]}]}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: [a.site.test, plain.legacy.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["istio-system/*", legacy/plain.legacy.svc.cluster.local]}, {hosts: ["*/*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: f0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: f0}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: b.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: f0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: f0}}

seed-1158:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: b, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: NONE}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [x.ext.test], tls: [{match: [{port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: x.ext.test, port: {number: 443}}}]}]}}
  - {kind: Sidecar, name: e, namespace: team, spec: {egress: [{hosts: ["istio-system/*"]}]}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {egress: [{hosts: ["./*", "./*.ext.test", "istio-system/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 502}}

seed-1159:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: api, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}}, {name: t, labels: {version: v1}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: [".", team]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: ["*.shop.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}], tls: [{match: [{port: 443, sniHosts: ["*.shop.svc.cluster.local"]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: ["shop/*.shop.svc.cluster.local", "team/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: g, namespace: team, spec: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: i, namespace: shop, spec: {selector: {matchLabels: {app: api, version: v2}}, action: ALLOW, rules: [{to: [{operation: {paths: ["/a*"]}}]}, {from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}], to: [{operation: {hosts: ["one.*"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}

seed-1160:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, exportTo: [legacy]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: t, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: plain.legacy.svc.cluster.local, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: DISABLE}}}], workloadSelector: {matchLabels: {app: other}}}}
  - {kind: Sidecar, name: e, namespace: istio-system, spec: {egress: [{hosts: ["*/*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1161:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, exportTo: [none]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: [shop]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: one, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [x.ext.test], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}}}]}], tls: [{match: [{port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: one, port: {number: 443}, subset: s}}]}], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: one, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: team, spec: {hosts: [a.site.test, x.ext.test], gateways: [shop/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: UNSET}}}
  - {kind: PeerAuthentication, name: j, namespace: istio-system, spec: {mtls: {mode: PERMISSIVE}}}
  - {kind: AuthorizationPolicy, name: k, namespace: istio-system, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{from: [{source: {namespaces: [shop]}}]}]}}
  - {kind: AuthorizationPolicy, name: l, namespace: shop, spec: {action: ALLOW, rules: [{from: [{source: {principals: ["*/sa/web"]}}]}, {from: [{source: {principals: ["*"]}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 403}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f1}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "v1:8443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", request.x-mark: h0}}

seed-1162:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: "*.local", subsets: [{name: s}]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: c-8081.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: plain}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, subsets: [{name: t}], exportTo: ["*"]}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {egress: [{hosts: ["./*", legacy/plain.legacy.svc.cluster.local]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: e.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: e.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: e.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: e.test}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: e.test}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: e.test}}

seed-1163:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: one, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: t}], exportTo: ["*"]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: one.shop.svc.cluster.local}}
  - {kind: Sidecar, name: c, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["./*", "istio-system/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: PeerAuthentication, name: d, namespace: shop, spec: {mtls: {mode: UNSET}}}
  - {kind: PeerAuthentication, name: e, namespace: shop, spec: {mtls: {mode: PERMISSIVE}}}
  - {kind: AuthorizationPolicy, name: f, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: DENY, rules: [{from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

seed-1164:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}}]}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["./*", "./*.shop.svc.cluster.local", "shop/*"]}]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: ["./*"]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}

seed-1165:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}], exportTo: ["*"]}}
  - {kind: ServiceEntry, name: d, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8888, https: 8888}}]}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: e-80.test, insecureSkipVerify: true}}]}, subsets: [{name: s}, {name: t}]}}
  - {kind: DestinationRule, name: f, namespace: team, spec: {host: x.ext.test, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: f-80.test, insecureSkipVerify: true}}]}, subsets: [{name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: f-t.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: g, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: g.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t}], workloadSelector: {matchLabels: {istio: ingressgateway}}}}
  - {kind: DestinationRule, name: h, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: h.test, insecureSkipVerify: true}}, exportTo: [".", team]}}
  - {kind: VirtualService, name: i, namespace: istio-system, spec: {hosts: ["*.test"], tls: [{match: [{port: 443, sniHosts: ["*.test"]}], route: [{destination: {host: x.ext.test, port: {number: 443}, subset: s}}]}], http: [{headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: j, namespace: team, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: j0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: k, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [istio-system/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: k0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: k1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: l, namespace: none, spec: {hosts: [a.site.test], gateways: [istio-system/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: l0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: l1}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: Sidecar, name: m, namespace: istio-system, spec: {outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: "n", namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["./*", "istio-system/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8888"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090", tls: f-80.test, request.x-mark: j0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8090", tls: f-80.test, request.x-mark: j0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8888", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8888"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:8090", tls: g.test, request.x-mark: k1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "out2:8090", tls: g.test, request.x-mark: k0}}

seed-1166:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: d-80.test, insecureSkipVerify: true}}]}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: d-t.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: e-80.test, insecureSkipVerify: true}}]}}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: ["*.local"], tls: [{match: [{port: 443, sniHosts: ["*.local"]}], route: [{destination: {host: x.ext.test, port: {number: 443}, subset: s}}]}], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1167:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: NONE}}
  - {kind: ServiceEntry, name: b, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s}]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80", tls: c.test}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out1:80", tls: c.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432", tls: c.test}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}

seed-1168:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}], exportTo: [legacy]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: b-443.test, insecureSkipVerify: true}}]}, exportTo: [shop]}}
  - {kind: VirtualService, name: c, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [plain], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {egress: [{hosts: [legacy/plain.legacy.svc.cluster.local, legacy/x.ext.test]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}

seed-1169:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, tcp: 8080}}], exportTo: ["*"]}}
  - {kind: ServiceEntry, name: b, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: "*.test", exportTo: [shop]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: x.ext.test, exportTo: [shop]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [x.ext.test], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: e0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: e0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8080"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}

seed-1170:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: one}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}], exportTo: [".", shop]}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [legacy]}}
  - {kind: Sidecar, name: e, namespace: team, spec: {egress: [{hosts: ["istio-system/*", shop/one.shop.svc.cluster.local]}]}}
  - {kind: PeerAuthentication, name: f, namespace: istio-system, spec: {mtls: {mode: UNSET}}}
  - {kind: AuthorizationPolicy, name: g, namespace: team, spec: {action: DENY, rules: [{from: [{source: {notIpBlocks: [NET.10]}}]}]}}
  - {kind: AuthorizationPolicy, name: h, namespace: shop, spec: {selector: {matchLabels: {version: v1}}, action: DENY, rules: [{from: [{source: {notPrincipals: [cluster.local/ns/shop/sa/web]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 502}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

seed-1171:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, loadBalancer: {simple: ROUND_ROBIN}}]}}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: DestinationRule, name: f, namespace: istio-system, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: f.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: team, spec: {hosts: ["*.site.test"], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: team, spec: {outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: j, namespace: istio-system, spec: {egress: [{hosts: ["./*", "istio-system/*", "none/*.ext.test"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: k, namespace: shop, spec: {egress: [{hosts: ["istio-system/*", "legacy/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: c.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1172:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: b-80.test, insecureSkipVerify: true}}]}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: b-s.test, insecureSkipVerify: true}}}, {name: t}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: d-80.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: e-80.test, insecureSkipVerify: true}}]}}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {egress: [{hosts: ["./*", "istio-system/*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: g1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1173:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: DISABLE}}, workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s}], workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: Sidecar, name: d, namespace: shop, spec: {workloadSelector: {labels: {version: v1}}, egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "legacy/*", "legacy/*.legacy.svc.cluster.local"]}, {hosts: ["./*", "legacy/*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: a.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: a.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: a.test}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: a.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1174:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}}], exportTo: [shop]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}, subsets: [{name: t, labels: {version: v1}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [a.site.test, one.shop.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "istio-system/*.shop.svc.cluster.local", "shop/*.shop.svc.cluster.local"]}, {hosts: ["./*", "istio-system/*.shop.svc.cluster.local", "legacy/*"]}]}}
  - {kind: AuthorizationPolicy, name: h, namespace: shop, spec: {selector: {matchLabels: {version: v1}}, action: ALLOW, rules: [{from: [{source: {notPrincipals: [cluster.local/ns/shop/sa/web]}}], to: [{operation: {ports: ["8081", "9000"], methods: [GET]}}]}, {from: [{source: {namespaces: ["te*", istio-system]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 403}}

seed-1175:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: "*.legacy.svc.cluster.local"}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, exportTo: [istio-system]}}
  - {kind: Sidecar, name: c, namespace: team, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["./*", "./*.legacy.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1176:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test, y.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: x.ext.test}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: x.ext.test, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: e-t.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: f, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: f.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: g, namespace: team, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: g.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: g-80.test, insecureSkipVerify: true}}]}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: g-t.test, insecureSkipVerify: true}}}], exportTo: ["."]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [x.ext.test], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: i, namespace: team, spec: {hosts: ["*.test"], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: i1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: j, namespace: team, spec: {hosts: [a.site.test, x.ext.test], gateways: [istio-system/a, mesh], http: [{headers: {request: {set: {x-mark: j0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: k, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["./*", "legacy/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090", tls: f.test, request.x-mark: j0}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: j0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: j0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: i0}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", request.x-mark: j0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", request.x-mark: j0}}

seed-1177:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: b-s-80.test, insecureSkipVerify: true}}]}}, {name: t, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: c-80.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {egress: [{hosts: ["*/*"]}]}}
  - {kind: AuthorizationPolicy, name: h, namespace: team, spec: {action: DENY, rules: [{from: [{source: {serviceAccounts: [team/other]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  - {kind: AuthorizationPolicy, name: i, namespace: istio-system, spec: {action: DENY, rules: [{to: [{operation: {paths: ["/a*"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: e1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a.test, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a.test, request.x-mark: e0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: e1}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "plain:9000", tls: d.test}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: d.test}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: e1}}

seed-1178:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: b-8081.test, insecureSkipVerify: true}}]}, exportTo: [istio-system]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}

seed-1179:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: d-8081.test, insecureSkipVerify: true}}]}, workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}]}], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: ["*.local"], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: h, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: team, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["*/plain.legacy.svc.cluster.local", "./*", "istio-system/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: h1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: h0}}

seed-1180:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: "*.local", subsets: [{name: s}, {name: t}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, subsets: [{name: s}, {name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}], exportTo: ["."]}}
  - {kind: VirtualService, name: c, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: d, namespace: none, spec: {hosts: ["*.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}]}}
  - {kind: Sidecar, name: e, namespace: shop, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*/*"]}, {hosts: ["./*", "legacy/*.legacy.svc.cluster.local", team/plain.legacy.svc.cluster.local]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["./*", istio-system/one.shop.svc.cluster.local]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["./*", legacy/plain.legacy.svc.cluster.local]}]}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: DISABLE}}}
  - {kind: PeerAuthentication, name: i, namespace: shop, spec: {mtls: {mode: UNSET}}}
  - {kind: AuthorizationPolicy, name: j, namespace: shop, spec: {selector: {matchLabels: {version: v1}}, action: DENY, rules: [{from: [{source: {serviceAccounts: [team/other]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}

seed-1181:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}, subsets: [{name: s}], exportTo: ["."]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: b-80.test, insecureSkipVerify: true}}]}, subsets: [{name: s}, {name: t}]}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: ["*.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: e, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: ALLOW, rules: [{from: [{source: {serviceAccounts: [team/other]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}, {to: [{operation: {paths: ["/a*"]}}]}]}}
  - {kind: AuthorizationPolicy, name: f, namespace: shop, spec: {selector: {matchLabels: {app: api, version: v2}}, action: DENY, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a.test, request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: b-80.test, request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: b-80.test, request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", tls: b-80.test, request.x-mark: d0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "plain:9000", tls: a.test}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c0}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a.test, request.x-mark: d1}}

seed-1182:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, tcp: 8080}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: x.ext.test}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: "*.test", subsets: [{name: t}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: d-443.test, insecureSkipVerify: true}}]}, subsets: [{name: s}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: ["*.local"], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}], exportTo: [team]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}

seed-1183:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: plain, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: e-t.test, insecureSkipVerify: true}}}]}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: none, spec: {hosts: [a.site.test], gateways: [istio-system/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: h, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["./*", "istio-system/*.legacy.svc.cluster.local", "shop/*"]}]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {egress: [{hosts: ["*/*.legacy.svc.cluster.local", "./*"]}]}}
  - {kind: Sidecar, name: j, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["./*", "team/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1184:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, exportTo: [shop]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: Sidecar, name: c, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: d, namespace: team, spec: {egress: [{hosts: ["./*", "./*.legacy.svc.cluster.local", "istio-system/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1185:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: api.shop.svc.cluster.local, workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: s}}]}], exportTo: [shop]}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*/*"]}, {hosts: ["*/api.shop.svc.cluster.local", "shop/*.shop.svc.cluster.local"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["./*", "./*.shop.svc.cluster.local"]}]}}
  - {kind: PeerAuthentication, name: j, namespace: team, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api}}}}
  - {kind: PeerAuthentication, name: k, namespace: team, spec: {mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

seed-1186:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v1}, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v1}}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: ["*.shop.svc.cluster.local"], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api, port: {number: 80}, subset: s}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: ["*.shop.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}], tls: [{match: [{port: 443, sniHosts: ["*.shop.svc.cluster.local"]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: ["*.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: [legacy]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: i, namespace: istio-system, spec: {egress: [{hosts: ["shop/*.shop.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d1}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: h0}}

seed-1187:
  objects:
  - {kind: ServiceEntry, name: a, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, tcp: 8080}}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: NONE}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: "*.ext.test", workloadSelector: {matchLabels: {istio: ingressgateway}}}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: ["*.ext.test"], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [x.ext.test], tls: [{match: [{port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: x.ext.test, port: {number: 443}}}]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{hosts: ["./*", legacy/x.ext.test]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80", tls: d.test}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8080"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out1:80", tls: d.test}}

seed-1188:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: plain.legacy.svc.cluster.local, subsets: [{name: s}, {name: t}], exportTo: ["*"]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}}, {name: t}]}}
  - {kind: Sidecar, name: c, namespace: team, spec: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: d, namespace: istio-system, spec: {workloadSelector: {labels: {app: nobody}}, outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: e, namespace: istio-system, spec: {egress: [{hosts: ["shop/*.legacy.svc.cluster.local"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: closed}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: closed}}

seed-1189:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: plain.legacy.svc.cluster.local}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: "*.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: b-t.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: Sidecar, name: d, namespace: istio-system, spec: {egress: [{hosts: [istio-system/plain.legacy.svc.cluster.local]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1190:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, workloadSelector: {matchLabels: {app: other}}}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s}]}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: ["*.svc.cluster.local"], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: ["*.legacy.svc.cluster.local"], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [a.site.test, plain.legacy.svc.cluster.local], gateways: [shop/a, mesh], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: g0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: c.test}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: d0}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1191:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: c, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: plain, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: d, namespace: shop, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["legacy/*.legacy.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: c1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}

seed-1192:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: NONE}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: x.ext.test}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s}, {name: t}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: d-t.test, insecureSkipVerify: true}}}], exportTo: [shop]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [x.ext.test], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {egress: [{hosts: ["*/x.ext.test", "./*", "shop/*"]}]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {egress: [{hosts: ["./*", "legacy/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}

seed-1193:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, exportTo: [".", team]}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}]}], exportTo: [".", shop]}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {egress: [{hosts: ["./*", "istio-system/*", "shop/*.shop.svc.cluster.local"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["./*", "./one.shop.svc.cluster.local"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api, version: v2}}, portLevelMtls: {"8081": {mode: UNSET}}}}
  - {kind: AuthorizationPolicy, name: i, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: ALLOW, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}]}, {from: [{source: {namespaces: ["te*", istio-system]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a.test, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a.test, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a.test, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", tls: a.test, request.x-mark: c0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "plain:9000", tls: a.test}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a.test, request.x-mark: c0}}

seed-1194:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080}}]}}
  - {kind: ServiceEntry, name: b, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}], exportTo: [team]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: c-443.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}], exportTo: ["*"]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["./*", "./plain.legacy.svc.cluster.local", "legacy/*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", tls: d.test, request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", tls: d.test, request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "out2:8081", tls: d.test, request.x-mark: e0}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: c.test}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}

seed-1195:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: t}], workloadSelector: {matchLabels: {app: other}}}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: d-s.test, insecureSkipVerify: true}}}, {name: t}]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [one], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: h, namespace: team, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: i, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: j, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["./*"]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: h1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: h0}}

seed-1196:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t, labels: {version: v1}}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.shop.svc.cluster.local", subsets: [{name: t, labels: {version: v1}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}, {name: t, labels: {version: v1}}]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: ["*.local"], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: ["*.site.test", one.shop.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: PeerAuthentication, name: h, namespace: team, spec: {mtls: {mode: PERMISSIVE}}}
  - {kind: PeerAuthentication, name: i, namespace: shop, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {app: api}}, portLevelMtls: {"9000": {mode: PERMISSIVE}}}}
  - {kind: PeerAuthentication, name: j, namespace: istio-system, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {version: v1}}, portLevelMtls: {"9000": {mode: UNSET}}}}
  - {kind: AuthorizationPolicy, name: k, namespace: istio-system, spec: {selector: {matchLabels: {app: api, version: v2}}, action: ALLOW, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}]}, {from: [{source: {ipBlocks: [NET.20, NET.24]}}], to: [{operation: {paths: ["/a*"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g0}}

seed-1197:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: NONE, exportTo: ["*"]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, subsets: [{name: s, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}, {name: t, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}}]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: one.shop.svc.cluster.local, exportTo: [none]}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}], exportTo: [".", shop]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: ["*.ext.test"], tls: [{match: [{port: 443, sniHosts: ["*.ext.test"]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: [x.ext.test], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["./*", "./*.ext.test", "none/*"]}]}}
  - {kind: PeerAuthentication, name: h, namespace: istio-system, spec: {mtls: {mode: UNSET}}}
  - {kind: PeerAuthentication, name: i, namespace: team, spec: {mtls: {mode: DISABLE}}}
  - {kind: PeerAuthentication, name: j, namespace: shop, spec: {mtls: {mode: DISABLE}, selector: {matchLabels: {app: api, version: v2}}, portLevelMtls: {"8081": {mode: UNSET}}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f1}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "v1:8443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}

seed-1198:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: b-s.test, insecureSkipVerify: true}}}, {name: t}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, exportTo: ["*"]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t}]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}, subset: t}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: ["*.svc.cluster.local"], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: ["."]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {egress: [{hosts: ["./*", "legacy/*", shop/one.shop.svc.cluster.local]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: AuthorizationPolicy, name: i, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: ALLOW, rules: [{from: [{source: {namespaces: [shop]}}]}, {from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}]}]}}
  - {kind: AuthorizationPolicy, name: j, namespace: shop, spec: {action: ALLOW, rules: [{from: [{source: {serviceAccounts: [team/other]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}, {to: [{operation: {paths: ["/a*"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "plain:9000", tls: b.test}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: f0}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}

seed-1199:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: c, namespace: team, spec: {hosts: [x.ext.test, y.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, exportTo: [istio-system]}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: one.shop.svc.cluster.local}}
  - {kind: DestinationRule, name: f, namespace: shop, spec: {host: one, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}, subsets: [{name: s, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}}, {name: t}], exportTo: ["."]}}
  - {kind: VirtualService, name: g, namespace: none, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: i, namespace: team, spec: {hosts: [a.site.test], gateways: [istio-system/b], http: [{headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: PeerAuthentication, name: j, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: k, namespace: shop, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: l, namespace: shop, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api, version: v2}}, portLevelMtls: {"9000": {mode: STRICT}}}}
  - {kind: AuthorizationPolicy, name: m, namespace: istio-system, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{from: [{source: {notNamespaces: [team]}}]}]}}
  - {kind: AuthorizationPolicy, name: "n", namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{from: [{source: {namespaces: ["te*", istio-system]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090", request.x-mark: g0}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090", request.x-mark: g0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8090", request.x-mark: g0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1200:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, tcp: 8080}}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}], exportTo: ["."]}}
  - {kind: ServiceEntry, name: c, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}], exportTo: ["*"]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: "*.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [x.ext.test], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: ["*.test"], tcp: [{match: [{port: 5432}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}}}]}], exportTo: [".", shop]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [x.ext.test], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}], exportTo: [shop]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["./*", "istio-system/*", istio-system/one.shop.svc.cluster.local]}]}}
  - {kind: PeerAuthentication, name: i, namespace: shop, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api}}}}
  - {kind: PeerAuthentication, name: j, namespace: shop, spec: {mtls: {mode: UNSET}}}
  - {kind: PeerAuthentication, name: k, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: l, namespace: team, spec: {action: DENY, rules: [{from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}], to: [{operation: {ports: ["8080"]}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8080"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}
