seed-801:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: "*.shop.svc.cluster.local", subsets: [{name: s, labels: {version: v2}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t, labels: {version: v2}}], workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}}], exportTo: [".", istio-system]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}, subsets: [{name: t, labels: {version: v1}}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: [".", istio-system]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [a.site.test, one.shop.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: h0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: h0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: h0}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: h0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: h0}}

seed-802:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, exportTo: [istio-system]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: s, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: Sidecar, name: c, namespace: team, spec: {egress: [{hosts: ["*/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: d, namespace: istio-system, spec: {egress: [{hosts: ["./*", "istio-system/*.legacy.svc.cluster.local", "team/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 502}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 502}}

seed-803:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: "*.svc.cluster.local", subsets: [{name: s, labels: {version: v1}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: ["."]}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: e, namespace: shop, spec: {egress: [{hosts: ["./*", "shop/*.shop.svc.cluster.local"]}]}}
  - {kind: PeerAuthentication, name: f, namespace: shop, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: g, namespace: shop, spec: {mtls: {mode: UNSET}}}
  - {kind: AuthorizationPolicy, name: h, namespace: team, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{from: [{source: {namespaces: ["te*", istio-system]}}], to: [{operation: {ports: ["8080"]}}]}]}}
  - {kind: AuthorizationPolicy, name: i, namespace: shop, spec: {action: DENY, rules: [{from: [{source: {principals: ["*"]}}], to: [{operation: {notPaths: [/a]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 403}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c1}}

seed-804:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: b-8081.test, insecureSkipVerify: true}}]}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: c-s-8081.test, insecureSkipVerify: true}}]}}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: c-t.test, insecureSkipVerify: true}}}], exportTo: [".", team]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [plain], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}]}], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [a.site.test, plain.legacy.svc.cluster.local], gateways: [shop/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: f0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: f0}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: d.test}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-805:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: a-8081.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: b-s.test, insecureSkipVerify: true}}}, {name: t}], exportTo: ["."]}}
  - {kind: Sidecar, name: c, namespace: shop, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*"]}, {hosts: ["*/*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: b.test}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: b.test}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-806:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: b, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: "*.local", subsets: [{name: s, trafficPolicy: {tls: {mode: DISABLE}}}, {name: t}]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: one.shop.svc.cluster.local, subsets: [{name: s}]}}
  - {kind: DestinationRule, name: f, namespace: shop, spec: {host: "*.local"}}
  - {kind: DestinationRule, name: g, namespace: istio-system, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, trafficPolicy: {tls: {mode: DISABLE}}}, {name: t}]}}
  - {kind: VirtualService, name: h, namespace: none, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: i, namespace: legacy, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}

seed-807:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: "*.local"}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: t}], exportTo: [none]}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: d-t.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["./*", "istio-system/*"]}]}}
  - {kind: AuthorizationPolicy, name: h, namespace: shop, spec: {action: ALLOW, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}]}, {from: [{source: {principals: ["cluster.local/ns/istio-system/*", cluster.local/ns/team/sa/other]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}

seed-808:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: b-80.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: "*.local"}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}]}], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test, one.shop.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test, one.shop.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: DISABLE}}}
  - {kind: PeerAuthentication, name: j, namespace: team, spec: {mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: b-80.test, request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: b-80.test, request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", tls: b-80.test, request.x-mark: d1}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b-80.test}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-809:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: "*.local", subsets: [{name: t, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}}], workloadSelector: {matchLabels: {app: other}}}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t}], workloadSelector: {matchLabels: {istio: ingressgateway}}}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: s}], exportTo: [".", team]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}}, {name: t}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: PeerAuthentication, name: g, namespace: team, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: h, namespace: istio-system, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{from: [{source: {principals: ["cluster.local/ns/istio-system/*", cluster.local/ns/team/sa/other]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  - {kind: AuthorizationPolicy, name: i, namespace: shop, spec: {selector: {matchLabels: {app: api, version: v2}}, action: ALLOW, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}, {from: [{source: {notNamespaces: [team]}}], to: [{operation: {notPorts: ["8080"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 403}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", request.x-mark: f0}}

seed-810:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: [x.ext.test, y.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: x.ext.test}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}], exportTo: [legacy]}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["*/x.ext.test", "./*", "shop/*"]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{hosts: ["./*", "istio-system/*.ext.test", "legacy/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-811:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: one, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s}, {name: t}]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s}, {name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}], exportTo: [team]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one], tcp: [{match: [{port: 9000}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {app: api, version: v2}}}}
  - {kind: AuthorizationPolicy, name: i, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: ALLOW, rules: [{from: [{source: {principals: ["*/sa/web"]}}]}, {to: [{operation: {hosts: ["one.*"]}}]}]}}
  - {kind: AuthorizationPolicy, name: j, namespace: istio-system, spec: {action: ALLOW, rules: [{to: [{operation: {hosts: ["one.*"]}}]}, {from: [{source: {ipBlocks: [NET.20, NET.24]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: f1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: f0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", request.x-mark: f1}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 403}}

seed-812:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: "*.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.svc.cluster.local", subsets: [{name: t}], exportTo: [shop]}}
  - {kind: DestinationRule, name: e, namespace: none, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s}], exportTo: ["."]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [one], tcp: [{match: [{port: 9000}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}, subset: s}}]}], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one, port: {number: 80}}}]}], exportTo: [".", istio-system]}}
  - {kind: VirtualService, name: h, namespace: none, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: i, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: PeerAuthentication, name: j, namespace: shop, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {version: v1}}, portLevelMtls: {"8081": {mode: STRICT}}}}
  - {kind: PeerAuthentication, name: k, namespace: shop, spec: {mtls: {mode: DISABLE}, selector: {matchLabels: {app: api}}, portLevelMtls: {"8080": {mode: PERMISSIVE}}}}
  - {kind: PeerAuthentication, name: l, namespace: istio-system, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api, version: v2}}}}
  - {kind: AuthorizationPolicy, name: m, namespace: istio-system, spec: {action: ALLOW, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}], to: [{operation: {ports: ["8080"]}}]}, {to: [{operation: {notPaths: [/a]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: h1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 403}}

seed-813:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, tcp: 8090}}], exportTo: [legacy]}}
  - {kind: ServiceEntry, name: d, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8888}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: team, spec: {egress: [{hosts: ["legacy/*.ext.test"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8888", request.x-mark: f0}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: closed}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-814:
  objects:
  - {kind: ServiceEntry, name: a, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: t}], exportTo: [".", team]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s}, {name: t}]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: x.ext.test, exportTo: [".", shop]}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}], exportTo: [team]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", tls: b.test, request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: g0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: g0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: g0}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: b.test}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", tls: b.test, request.x-mark: f0}}

seed-815:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s}, {name: t}]}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [x.ext.test], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: g, namespace: none, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: [legacy]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["*/x.ext.test", "./*", "./*.ext.test"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-816:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: t, labels: {version: v1}}]}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: e, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {egress: [{hosts: ["*/*"]}]}}
  - {kind: PeerAuthentication, name: g, namespace: team, spec: {mtls: {mode: DISABLE}}}
  - {kind: AuthorizationPolicy, name: h, namespace: shop, spec: {selector: {matchLabels: {app: api, version: v2}}, action: ALLOW, rules: [{from: [{source: {namespaces: [shop]}}]}, {from: [{source: {principals: ["*"]}}]}]}}
  - {kind: AuthorizationPolicy, name: i, namespace: team, spec: {action: ALLOW, rules: [{from: [{source: {principals: ["cluster.local/ns/istio-system/*", cluster.local/ns/team/sa/other]}}]}, {from: [{source: {notNamespaces: [team]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: c0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c1}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c1}}

seed-817:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: t, labels: {version: v1}}], exportTo: [shop]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: "*.shop.svc.cluster.local", subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}}}, {name: t, labels: {version: v1}, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: ["*.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}], tls: [{match: [{port: 443, sniHosts: ["*.svc.cluster.local"]}], route: [{destination: {host: api, port: {number: 443}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: PeerAuthentication, name: h, namespace: team, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {app: api, version: v2}}}}
  - {kind: AuthorizationPolicy, name: i, namespace: istio-system, spec: {selector: {matchLabels: {version: v1}}, action: DENY, rules: [{from: [{source: {namespaces: ["te*", istio-system]}}], to: [{operation: {ports: ["8080"]}}]}]}}
  - {kind: AuthorizationPolicy, name: j, namespace: shop, spec: {selector: {matchLabels: {version: v1}}, action: DENY, rules: [{from: [{source: {namespaces: ["te*", istio-system]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 403}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-818:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: t}]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: "*.local", trafficPolicy: {portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: s}]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: d-t.test, insecureSkipVerify: true}}}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [a.site.test, plain.legacy.svc.cluster.local], gateways: [shop/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: [".", team]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["*/*.legacy.svc.cluster.local", "legacy/*.legacy.svc.cluster.local"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [legacy/plain.legacy.svc.cluster.local, "shop/*"]}, {hosts: ["*/plain.legacy.svc.cluster.local", "./*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: i, namespace: istio-system, spec: {egress: [{hosts: ["*/*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: f1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: f1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: f1}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: e.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-819:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}, exportTo: ["*"]}}
  - {kind: VirtualService, name: b, namespace: shop, spec: {hosts: [one], http: [{headers: {request: {set: {x-mark: b0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}]}], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: d, namespace: team, spec: {egress: [{hosts: ["./*", "./one.shop.svc.cluster.local", legacy/plain.legacy.svc.cluster.local]}]}}
  - {kind: PeerAuthentication, name: e, namespace: team, spec: {mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: b0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: a.test}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: b0}}

seed-820:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: [".", shop]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: t, labels: {version: v2}}], workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v2}}], workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: ["*.local"], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: ["*.shop.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}], tls: [{match: [{port: 443, sniHosts: ["*.shop.svc.cluster.local"]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: [istio-system]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: ["./*", shop/api.shop.svc.cluster.local]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: AuthorizationPolicy, name: h, namespace: team, spec: {action: ALLOW, rules: [{from: [{source: {principals: ["*/sa/web"]}}]}, {from: [{source: {ipBlocks: [NET.20, NET.24]}}]}]}}
  - {kind: AuthorizationPolicy, name: i, namespace: istio-system, spec: {action: ALLOW, rules: [{from: [{source: {principals: ["cluster.local/ns/istio-system/*", cluster.local/ns/team/sa/other]}}], to: [{operation: {ports: ["8080"]}}]}, {from: [{source: {principals: ["*"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}

seed-821:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain}}
  - {kind: Sidecar, name: c, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: [legacy/plain.legacy.svc.cluster.local, "team/*.legacy.svc.cluster.local"]}]}}
  - {kind: Sidecar, name: d, namespace: shop, spec: {egress: [{hosts: ["./*", "./*.legacy.svc.cluster.local", "legacy/*.legacy.svc.cluster.local"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: e, namespace: team, spec: {workloadSelector: {labels: {version: v1}}, outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: a.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: a.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: a.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: a.test}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: a.test}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: a.test}}

seed-822:
  objects:
  - {kind: ServiceEntry, name: a, namespace: none, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, tcp: 8080}}], exportTo: [".", team]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: one.shop.svc.cluster.local, subsets: [{name: s}], exportTo: [shop]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: one.shop.svc.cluster.local}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [x.ext.test], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: one, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["./*", "shop/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {app: api}}}}
  - {kind: PeerAuthentication, name: i, namespace: shop, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api, version: v2}}, portLevelMtls: {"8081": {mode: DISABLE}}}}
  - {kind: AuthorizationPolicy, name: j, namespace: team, spec: {action: ALLOW, rules: [{from: [{source: {namespaces: [shop]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}, {to: [{operation: {notPaths: [/a]}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", request.x-mark: e0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", request.x-mark: e0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}

seed-823:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}, subsets: [{name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: a-t.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}}]}}
  - {kind: VirtualService, name: b, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: b0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: ["."]}}
  - {kind: AuthorizationPolicy, name: e, namespace: team, spec: {selector: {matchLabels: {app: api}}, action: ALLOW, rules: [{from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}, {from: [{source: {serviceAccounts: [team/other]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a-t.test, request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", tls: a-t.test, request.x-mark: d0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "plain:9000", tls: a.test}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: a.test}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a-t.test, request.x-mark: d0}}

seed-824:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, tcp: 8080}}]}}
  - {kind: ServiceEntry, name: b, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: x.ext.test, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: e-t.test, insecureSkipVerify: true}}}], exportTo: [".", shop]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: ["*"]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", tls: c.test, request.x-mark: f1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", tls: e.test, request.x-mark: f1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", tls: e.test, request.x-mark: f0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "out2:8081", tls: c.test, request.x-mark: f1}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: e.test}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", tls: c.test, request.x-mark: f0}}

seed-825:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: t, labels: {version: v2}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}], exportTo: ["*"]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t, labels: {version: v1}}]}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: AuthorizationPolicy, name: f, namespace: shop, spec: {selector: {matchLabels: {version: v1}}, action: ALLOW, rules: [{to: [{operation: {notPorts: ["8080"]}}]}, {to: [{operation: {paths: ["/a*"]}}]}]}}
  - {kind: AuthorizationPolicy, name: g, namespace: shop, spec: {selector: {matchLabels: {app: api, version: v2}}, action: DENY, rules: [{from: [{source: {namespaces: ["te*", istio-system]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}

seed-826:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: "*.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s}], exportTo: ["*"]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s}]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: ["*.svc.cluster.local"], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: f0}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: f0}}

seed-827:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: b-80.test, insecureSkipVerify: true}}]}, exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: ["*.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], tls: [{match: [{port: 443, sniHosts: ["*.local"]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: ["*.svc.cluster.local"], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: i, namespace: istio-system, spec: {selector: {matchLabels: {app: api}}, action: ALLOW, rules: [{from: [{source: {principals: ["*"]}}], to: [{operation: {ports: ["8080"]}}]}, {from: [{source: {notNamespaces: [team]}}]}]}}
  - {kind: AuthorizationPolicy, name: j, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: ALLOW, rules: [{from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}], to: [{operation: {paths: ["/a*"]}}]}, {to: [{operation: {notPaths: [/a]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 404}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: b-80.test, request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 404}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "plain:9000", tls: c.test}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b-80.test, request.x-mark: f1}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-828:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v2}}], workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}}}], workloadSelector: {matchLabels: {app: other}}}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: ["*.local"], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["./*", none/one.shop.svc.cluster.local, shop/one.shop.svc.cluster.local]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", request.x-mark: f0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

seed-829:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v2}}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: api.shop.svc.cluster.local}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}}}, {name: t, labels: {version: v1}}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}}, {name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api, port: {number: 9000}, subset: t}}]}], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api, port: {number: 443}, subset: s}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["."]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {egress: [{hosts: ["istio-system/*"]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: i, namespace: team, spec: {egress: [{hosts: ["./*.shop.svc.cluster.local", "shop/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: PeerAuthentication, name: j, namespace: shop, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {app: api}}}}
  - {kind: PeerAuthentication, name: k, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: l, namespace: istio-system, spec: {action: ALLOW, rules: [{from: [{source: {notNamespaces: [team]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}, {from: [{source: {namespaces: ["te*", istio-system]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 404}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 404}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}

seed-830:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v1}}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: api.shop.svc.cluster.local, subsets: [{name: t, labels: {version: v1}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}}, {name: t, labels: {version: v1}}]}}
  - {kind: VirtualService, name: e, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: [none]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: AuthorizationPolicy, name: g, namespace: istio-system, spec: {action: DENY, rules: [{from: [{source: {principals: ["*/sa/web"]}}]}]}}
  - {kind: AuthorizationPolicy, name: h, namespace: team, spec: {selector: {matchLabels: {version: v1}}, action: DENY, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 403}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}

seed-831:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v1}}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: ["*.svc.cluster.local"], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["."]}}
  - {kind: Sidecar, name: h, namespace: team, spec: {egress: [{hosts: ["./*", shop/one.shop.svc.cluster.local]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {egress: [{hosts: ["*/one.shop.svc.cluster.local", none/one.shop.svc.cluster.local]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: AuthorizationPolicy, name: j, namespace: team, spec: {selector: {matchLabels: {version: v1}}, action: DENY, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e1}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 502}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-832:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}], exportTo: ["."]}}
  - {kind: ServiceEntry, name: c, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: DestinationRule, name: e, namespace: none, spec: {host: x.ext.test, exportTo: [none]}}
  - {kind: DestinationRule, name: f, namespace: none, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: f.test, insecureSkipVerify: true}}, exportTo: ["*"]}}
  - {kind: DestinationRule, name: g, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: team, spec: {egress: [{hosts: ["./*", legacy/x.ext.test]}]}}
  - {kind: Sidecar, name: j, namespace: shop, spec: {egress: [{hosts: ["istio-system/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: k, namespace: team, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["*/*.ext.test"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-833:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, exportTo: [istio-system]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: c-80.test, insecureSkipVerify: true}}]}}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: [plain], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: none, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: d0}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-834:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.local", subsets: [{name: s, labels: {version: v2}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t, labels: {version: v2}}], workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v1}}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: "*.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: s, labels: {version: v1}}]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: g, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: h, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: j, namespace: istio-system, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {version: v1}}, portLevelMtls: {"9000": {mode: STRICT}}}}
  - {kind: AuthorizationPolicy, name: k, namespace: istio-system, spec: {action: DENY, rules: [{from: [{source: {principals: ["cluster.local/ns/istio-system/*", cluster.local/ns/team/sa/other]}}], to: [{operation: {hosts: ["one.*"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-835:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {portLevelSettings: [{port: {number: 443}, tls: {mode: ISTIO_MUTUAL}}]}}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: f, namespace: legacy, spec: {host: "*.test", subsets: [{name: s}], exportTo: [legacy]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: x.ext.test, port: {number: 443}}}]}], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: i, namespace: none, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: j, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: j0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}], exportTo: ["."]}}
  - {kind: Sidecar, name: k, namespace: istio-system, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*/*"]}, {hosts: [team/plain.legacy.svc.cluster.local]}]}}
  - {kind: Sidecar, name: l, namespace: team, spec: {egress: [{hosts: ["*/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: m, namespace: shop, spec: {egress: [{hosts: ["./*", "legacy/*", "legacy/*.legacy.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8090", request.x-mark: g1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", tls: e.test, request.x-mark: g1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "out2:8090", request.x-mark: g1}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: e.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-836:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [a.site.test, plain.legacy.svc.cluster.local], gateways: [shop/a, mesh], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: none, spec: {hosts: [a.site.test, plain.legacy.svc.cluster.local], gateways: [shop/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {egress: [{hosts: ["*/plain.legacy.svc.cluster.local"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["./*", "legacy/*.legacy.svc.cluster.local", shop/plain.legacy.svc.cluster.local]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-837:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: b-8081.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: c-8081.test, insecureSkipVerify: true}}]}, subsets: [{name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: c-t.test, insecureSkipVerify: true}}}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: [shop]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["legacy/*", legacy/plain.legacy.svc.cluster.local]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-838:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: c, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: d, namespace: shop, spec: {egress: [{hosts: ["*/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-839:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081}}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: x.ext.test, subsets: [{name: t}], workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: e-s.test, insecureSkipVerify: true}}}, {name: t}]}}
  - {kind: DestinationRule, name: f, namespace: legacy, spec: {host: "*.ext.test", subsets: [{name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: f-t.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: ["*.local"], tls: [{match: [{port: 443, sniHosts: ["*.local"]}], route: [{destination: {host: x.ext.test, port: {number: 443}}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}

seed-840:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: s, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.shop.svc.cluster.local", subsets: [{name: s, labels: {version: v1}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}, {name: t, labels: {version: v1}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api, port: {number: 443}, subset: s}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: PeerAuthentication, name: i, namespace: team, spec: {mtls: {mode: PERMISSIVE}}}
  - {kind: PeerAuthentication, name: j, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: k, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: ALLOW, rules: [{from: [{source: {namespaces: [shop]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}, {from: [{source: {notIpBlocks: [NET.10]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v2:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: h1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: h0}}

seed-841:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, subsets: [{name: t}], workloadSelector: {matchLabels: {istio: ingressgateway}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [shop]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: [".", shop]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [a.site.test, plain.legacy.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: c.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: f0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: g0}}

seed-842:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: none, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: team, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: DISABLE}}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: e0}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: e0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: e0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-843:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: e-443.test, insecureSkipVerify: true}}]}, subsets: [{name: s}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: h, namespace: team, spec: {egress: [{hosts: ["./*", "legacy/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: d.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-844:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}], exportTo: [".", shop]}}
  - {kind: ServiceEntry, name: c, namespace: none, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: x.ext.test, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: d-s.test, insecureSkipVerify: true}}}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: none, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: ["*.svc.cluster.local"], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: i, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: i1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090", tls: e.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:8090", request.x-mark: i1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "out2:8090", request.x-mark: i0}}

seed-845:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: "*.svc.cluster.local", workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: [one], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: two, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: ["*.svc.cluster.local"], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: none, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: f, namespace: istio-system, spec: {action: ALLOW, rules: [{to: [{operation: {notPaths: [/a]}}]}, {from: [{source: {ipBlocks: [NET.20, NET.24]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c0}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d1}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 403}}

seed-846:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: "*.svc.cluster.local", subsets: [{name: t, labels: {version: v1}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: "*.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v1}}], workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: t, labels: {version: v1}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: ["*.shop.svc.cluster.local"], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["./*", "shop/*", "shop/*.shop.svc.cluster.local"]}]}}
  - {kind: PeerAuthentication, name: g, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: h, namespace: istio-system, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api, version: v2}}, portLevelMtls: {"9000": {mode: STRICT}}}}
  - {kind: PeerAuthentication, name: i, namespace: shop, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: j, namespace: shop, spec: {action: ALLOW, rules: [{from: [{source: {notIpBlocks: [NET.10]}}], to: [{operation: {notPaths: [/a]}}]}, {from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  - {kind: AuthorizationPolicy, name: k, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: DENY, rules: [{from: [{source: {principals: ["cluster.local/ns/istio-system/*", cluster.local/ns/team/sa/other]}}], to: [{operation: {notPaths: [/a]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}

seed-847:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: "*.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, trafficPolicy: {tls: {mode: DISABLE}}}, {name: t}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, exportTo: [".", istio-system]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}, subset: s}}]}], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: ["."]}}
  - {kind: PeerAuthentication, name: g, namespace: shop, spec: {mtls: {mode: DISABLE}}}
  - {kind: PeerAuthentication, name: h, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api}}, portLevelMtls: {"8080": {mode: PERMISSIVE}}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}

seed-848:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: x.ext.test, subsets: [{name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: d-t.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: ["*/x.ext.test", "./*", "legacy/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: e.test}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: e.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", request.x-mark: f1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", request.x-mark: f0}}

seed-849:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}}}]}], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [a.site.test, one.shop.svc.cluster.local], gateways: [shop/b, mesh], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "shop/*"]}, {hosts: ["*/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: AuthorizationPolicy, name: g, namespace: team, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{to: [{operation: {notPorts: ["8080"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", request.x-mark: d1}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", request.x-mark: e0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", request.x-mark: e0}}

seed-850:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}]}}
  - {kind: ServiceEntry, name: b, namespace: none, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: NONE}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: d-t.test, insecureSkipVerify: true}}}], workloadSelector: {matchLabels: {app: web}}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: d.test}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: c.test}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: c.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8080", tls: d.test}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8080", tls: c.test}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: d.test}}

seed-851:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain, exportTo: ["."]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: DISABLE}}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: c, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [".", shop]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: ["*.legacy.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [".", team]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: c1}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c1}}

seed-852:
  objects:
  - {kind: ServiceEntry, name: a, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: c-443.test, insecureSkipVerify: true}}]}, subsets: [{name: s, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: x.ext.test, port: {number: 5432}, subset: s}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: ["*.ext.test"], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {egress: [{hosts: ["./*", "legacy/*.ext.test", legacy/x.ext.test]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8080", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}

seed-853:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: c-80.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: d-s.test, insecureSkipVerify: true}}}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: plain, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["./*", "./*.legacy.svc.cluster.local"]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["./*", legacy/plain.legacy.svc.cluster.local]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c-80.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c-80.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: c-80.test, request.x-mark: e1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-854:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: t}]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: "*.shop.svc.cluster.local"}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [x.ext.test], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: team, spec: {egress: [{hosts: ["./*", "shop/*"]}]}}
  - {kind: AuthorizationPolicy, name: j, namespace: istio-system, spec: {action: ALLOW, rules: [{from: [{source: {principals: ["*/sa/web"]}}]}, {to: [{operation: {notPaths: [/a]}}]}]}}
  - {kind: AuthorizationPolicy, name: k, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: DENY, rules: [{from: [{source: {serviceAccounts: [team/other]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", request.x-mark: f0}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", request.x-mark: f0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 403}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", request.x-mark: g1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 403}}

seed-855:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: "*.svc.cluster.local", subsets: [{name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}}], exportTo: [".", team]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one], tcp: [{match: [{port: 9000}], route: [{destination: {host: api, port: {number: 9000}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {egress: [{hosts: ["none/*", "shop/*"]}]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {egress: [{hosts: ["*/api.shop.svc.cluster.local", "istio-system/*.shop.svc.cluster.local"]}]}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {app: api}}}}
  - {kind: PeerAuthentication, name: i, namespace: shop, spec: {mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}

seed-856:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}}}, {name: t, labels: {version: v1}}], workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: VirtualService, name: c, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: PeerAuthentication, name: g, namespace: team, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api, version: v2}}}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-857:
  objects:
  - {kind: ServiceEntry, name: a, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}], exportTo: [istio-system]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: none, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}, exportTo: [shop]}}
  - {kind: DestinationRule, name: e, namespace: none, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, exportTo: ["."]}}
  - {kind: DestinationRule, name: f, namespace: shop, spec: {host: one.shop.svc.cluster.local, subsets: [{name: s}]}}
  - {kind: DestinationRule, name: g, namespace: shop, spec: {host: one, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: ["*.test"], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: i, namespace: team, spec: {mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: h1}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: h0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: h0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: h1}}

seed-858:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: s}], workloadSelector: {matchLabels: {app: other}}}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: "*.legacy.svc.cluster.local"}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, subsets: [{name: s, trafficPolicy: {portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}}, {name: t}], exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["./*", "legacy/*", "legacy/*.legacy.svc.cluster.local"]}]}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {egress: [{hosts: ["./*", "istio-system/*.legacy.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: b.test}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: b.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 502}}

seed-859:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: plain.legacy.svc.cluster.local}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: "*.local", subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: c-s.test, insecureSkipVerify: true}}}, {name: t}]}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: plain, port: {number: 443}, subset: t}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}, subset: t}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-860:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, exportTo: ["."]}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}]}}
  - {kind: PeerAuthentication, name: d, namespace: team, spec: {mtls: {mode: DISABLE}, selector: {matchLabels: {version: v1}}}}
  - {kind: PeerAuthentication, name: e, namespace: shop, spec: {mtls: {mode: DISABLE}}}
  - {kind: PeerAuthentication, name: f, namespace: shop, spec: {mtls: {mode: DISABLE}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 503}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}

seed-861:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}], exportTo: ["*"]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, exportTo: [".", istio-system]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", request.x-mark: f1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", request.x-mark: f0}}

seed-862:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: b-t.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: [plain], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain, port: {number: 9000}}}]}], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: ["*.local"], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["./*", "legacy/*.legacy.svc.cluster.local", none/plain.legacy.svc.cluster.local]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: b.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: b-t.test, request.x-mark: f1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: f0}}

seed-863:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: c-8081.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: plain.legacy.svc.cluster.local}}
  - {kind: VirtualService, name: e, namespace: none, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [a.site.test, plain.legacy.svc.cluster.local], gateways: [shop/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{hosts: ["istio-system/*", "legacy/*"]}]}}
  - {kind: Sidecar, name: i, namespace: istio-system, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["legacy/*.legacy.svc.cluster.local"]}, {hosts: ["./*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: f1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: f0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: g0}}

seed-864:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: b, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: b0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], exportTo: [team]}}
  - {kind: Sidecar, name: d, namespace: team, spec: {egress: [{hosts: ["./*", "istio-system/*", "shop/*.shop.svc.cluster.local"]}]}}
  - {kind: Sidecar, name: e, namespace: istio-system, spec: {egress: [{hosts: ["./one.shop.svc.cluster.local", "shop/*"]}]}}
  - {kind: PeerAuthentication, name: f, namespace: shop, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {version: v1}}, portLevelMtls: {"9000": {mode: STRICT}}}}
  - {kind: PeerAuthentication, name: g, namespace: istio-system, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {app: api}}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: b0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: b0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: b0}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

seed-865:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: d-t.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {egress: [{hosts: ["./*", "istio-system/*.legacy.svc.cluster.local"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: j, namespace: istio-system, spec: {egress: [{hosts: ["./*", "./*.legacy.svc.cluster.local", "istio-system/*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-866:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: NONE, exportTo: [istio-system]}}
  - {kind: ServiceEntry, name: b, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, exportTo: [istio-system]}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}}}]}], exportTo: [".", team]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {egress: [{hosts: ["./*", "istio-system/*"]}]}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {version: v1}}, portLevelMtls: {"9000": {mode: PERMISSIVE}}}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}

seed-867:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: x.ext.test, exportTo: ["."]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: x.ext.test, workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: f, namespace: team, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: f.test, insecureSkipVerify: true}}, exportTo: ["."]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: [legacy]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: istio-system, spec: {egress: [{hosts: ["./*", "istio-system/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", request.x-mark: h0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", request.x-mark: h0}}

seed-868:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: c, namespace: team, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: b.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}

seed-869:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: "*.local", trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: b-80.test, insecureSkipVerify: true}}]}, exportTo: ["."]}}
  - {kind: VirtualService, name: c, namespace: legacy, spec: {hosts: ["*.site.test", plain.legacy.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b-80.test, request.x-mark: c0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b-80.test, request.x-mark: c0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: d1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}

seed-870:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}, {name: t, labels: {version: v1}}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: ["*.shop.svc.cluster.local"], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: PeerAuthentication, name: g, namespace: shop, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: i, namespace: team, spec: {action: ALLOW, rules: [{from: [{source: {serviceAccounts: [team/other]}}]}, {from: [{source: {serviceAccounts: [team/other]}}], to: [{operation: {ports: ["8080"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 404}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 404}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 404}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}

seed-871:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, exportTo: [istio-system]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [shop]}}
  - {kind: PeerAuthentication, name: h, namespace: istio-system, spec: {mtls: {mode: UNSET}}}
  - {kind: PeerAuthentication, name: i, namespace: shop, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api}}, portLevelMtls: {"8080": {mode: STRICT}}}}
  - {kind: PeerAuthentication, name: j, namespace: shop, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: k, namespace: team, spec: {action: DENY, rules: [{from: [{source: {principals: ["*"]}}]}]}}
  - {kind: AuthorizationPolicy, name: l, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{from: [{source: {principals: ["cluster.local/ns/istio-system/*", cluster.local/ns/team/sa/other]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: d1}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-872:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, exportTo: [".", team]}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: c0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: a.test}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-873:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: t, labels: {version: v2}}], exportTo: ["."]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: two, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*.local"], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: h, namespace: team, spec: {egress: [{hosts: ["*/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: i, namespace: istio-system, spec: {egress: [{hosts: ["./*", "istio-system/*", istio-system/api.shop.svc.cluster.local]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", request.x-mark: e0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 404}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}

seed-874:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}, subsets: [{name: t}], exportTo: [shop]}}
  - {kind: Sidecar, name: b, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*/*.legacy.svc.cluster.local", "./*"]}, {hosts: ["*/*.legacy.svc.cluster.local", "./*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: a.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: a.test}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: a.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 503}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: a.test}}

seed-875:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: plain, exportTo: ["."]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: ["./plain.legacy.svc.cluster.local", "legacy/*"]}]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {egress: [{hosts: ["./*", "istio-system/*", "team/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: closed}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}

seed-876:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, tcp: 8080}}], exportTo: [shop]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: b-80.test, insecureSkipVerify: true}}]}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: b-t.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: c-443.test, insecureSkipVerify: true}}]}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: c-s.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: "*.test", exportTo: [shop]}}
  - {kind: DestinationRule, name: e, namespace: none, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: e-443.test, insecureSkipVerify: true}}]}, subsets: [{name: s}, {name: t}], exportTo: ["*"]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["./*", "./x.ext.test"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8080"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}

seed-877:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}}}, {name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}}], workloadSelector: {matchLabels: {istio: ingressgateway}}}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", request.x-mark: e1}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", request.x-mark: g1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-878:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: none, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, tcp: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s}]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{hosts: ["*/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090", tls: d.test}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8090", tls: d.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090", tls: d.test}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:8090", tls: d.test, request.x-mark: f1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "out2:8090", tls: d.test, request.x-mark: f0}}

seed-879:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: "*.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: VirtualService, name: b, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}}}]}], http: [{headers: {request: {set: {x-mark: b0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: c, namespace: team, spec: {egress: [{hosts: ["./*", "istio-system/*.shop.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: b0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: b0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: b0}}

seed-880:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, tcp: 8090}}], exportTo: ["."]}}
  - {kind: ServiceEntry, name: d, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8888, https: 8888, tcp: 8888}}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, exportTo: ["."]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [x.ext.test], tls: [{match: [{port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: one, port: {number: 443}}}]}], exportTo: [istio-system]}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: DISABLE}}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: j, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: k, namespace: istio-system, spec: {selector: {matchLabels: {version: v1}}, action: ALLOW, rules: [{from: [{source: {notPrincipals: [cluster.local/ns/shop/sa/web]}}]}, {from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", request.x-mark: f0}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", request.x-mark: f0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", request.x-mark: f0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", request.x-mark: f0}}

seed-881:
  objects:
  - {kind: ServiceEntry, name: a, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}], exportTo: ["."]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: "*.test"}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: [team]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "out2:8081", request.x-mark: e0}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-882:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}, exportTo: [istio-system]}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: DestinationRule, name: f, namespace: shop, spec: {host: "*.local", trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}, subsets: [{name: s}], exportTo: [".", istio-system]}}
  - {kind: DestinationRule, name: g, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: s}, {name: t}], exportTo: ["."]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: ["*.ext.test"], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: i, namespace: istio-system, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}], tls: [{match: [{port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: i1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: j, namespace: shop, spec: {hosts: [x.ext.test], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: j0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: j1}}}, route: [{destination: {host: one, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: k, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: k0}}}, route: [{destination: {host: one, port: {number: 80}, subset: t}}]}], exportTo: [shop]}}
  - {kind: VirtualService, name: l, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: l0}}}, route: [{destination: {host: one, port: {number: 80}, subset: s}}]}]}}
  - {kind: PeerAuthentication, name: m, namespace: shop, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api, version: v2}}, portLevelMtls: {"9000": {mode: UNSET}}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: i1}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: i1}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-883:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, exportTo: ["*"]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain, port: {number: 9000}}}]}], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [shop]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: e1}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: h1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-884:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.test", subsets: [{name: s}, {name: t}], exportTo: [".", istio-system]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, subsets: [{name: t}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [a.site.test, x.ext.test], gateways: [istio-system/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: h, namespace: team, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["istio-system/*"]}, {hosts: ["*/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-885:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: "*.local"}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: c-8081.test, insecureSkipVerify: true}}]}, exportTo: [none]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [".", istio-system]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {egress: [{hosts: ["*/*"]}]}}
  - {kind: AuthorizationPolicy, name: h, namespace: shop, spec: {selector: {matchLabels: {app: api, version: v2}}, action: DENY, rules: [{from: [{source: {notIpBlocks: [NET.10]}}]}]}}
  - {kind: AuthorizationPolicy, name: i, namespace: istio-system, spec: {action: ALLOW, rules: [{from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}], to: [{operation: {ports: ["8081", "9000"], methods: [GET]}}]}, {from: [{source: {notIpBlocks: [NET.10]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: d1}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 403}}

seed-886:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}, subsets: [{name: s, labels: {version: v1}}], workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: ["*.svc.cluster.local"], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: d, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["*/*"]}]}}
  - {kind: AuthorizationPolicy, name: e, namespace: shop, spec: {selector: {matchLabels: {version: v1}}, action: DENY, rules: [{from: [{source: {notPrincipals: [cluster.local/ns/shop/sa/web]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 503}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: c0}}

seed-887:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}], exportTo: [istio-system]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-888:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: one, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: one.shop.svc.cluster.local}}
  - {kind: VirtualService, name: d, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: ["*.site.test", one.shop.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: g, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: DENY, rules: [{from: [{source: {notPrincipals: [cluster.local/ns/shop/sa/web]}}], to: [{operation: {ports: ["8080"]}}]}]}}
  - {kind: AuthorizationPolicy, name: h, namespace: shop, spec: {selector: {matchLabels: {version: v1}}, action: ALLOW, rules: [{to: [{operation: {paths: ["/a*"]}}]}, {from: [{source: {notIpBlocks: [NET.10]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 404}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: d0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 403}}

seed-889:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: c-443.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, exportTo: ["."]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: x.ext.test, port: {number: 443}}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", tls: c.test, request.x-mark: e1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", request.x-mark: e0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "out2:8080", tls: c.test, request.x-mark: e1}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "out2:8080", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: c.test}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", tls: c.test, request.x-mark: e1}}

seed-890:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: one.shop.svc.cluster.local}}
  - {kind: VirtualService, name: c, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: e, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["*/*.shop.svc.cluster.local", "./*", "./*.shop.svc.cluster.local"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*/*"]}, {hosts: ["istio-system/*", "shop/*"]}]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["*/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c1}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c1}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}

seed-891:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}], exportTo: ["*"]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: "*.shop.svc.cluster.local", exportTo: ["*"]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: t}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: "*.svc.cluster.local", subsets: [{name: s}, {name: t}], exportTo: ["."]}}
  - {kind: DestinationRule, name: f, namespace: shop, spec: {host: one, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: ["*.test"], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: h, namespace: none, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {egress: [{hosts: ["istio-system/*.shop.svc.cluster.local", "shop/*.shop.svc.cluster.local"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: PeerAuthentication, name: j, namespace: shop, spec: {mtls: {mode: UNSET}}}
  - {kind: PeerAuthentication, name: k, namespace: istio-system, spec: {mtls: {mode: UNSET}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-892:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: "*.local", subsets: [{name: s, labels: {version: v2}}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api, port: {number: 9000}, subset: t}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {egress: [{hosts: ["./*", "istio-system/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["*/api.shop.svc.cluster.local", "shop/*.shop.svc.cluster.local"]}]}}
  - {kind: AuthorizationPolicy, name: h, namespace: team, spec: {action: ALLOW, rules: [{from: [{source: {notPrincipals: [cluster.local/ns/shop/sa/web]}}], to: [{operation: {paths: ["/a*"]}}]}, {from: [{source: {serviceAccounts: [team/other]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  - {kind: AuthorizationPolicy, name: i, namespace: team, spec: {selector: {matchLabels: {app: api}}, action: ALLOW, rules: [{from: [{source: {principals: ["cluster.local/ns/istio-system/*", cluster.local/ns/team/sa/other]}}]}, {from: [{source: {ipBlocks: [NET.20, NET.24]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-893:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, subsets: [{name: s}, {name: t}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: c-8081.test, insecureSkipVerify: true}}]}, exportTo: [".", team]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: "*.legacy.svc.cluster.local", subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: d-s.test, insecureSkipVerify: true}}}], exportTo: [team]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: f1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}

seed-894:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: b-t.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: d-s.test, insecureSkipVerify: true}}}, {name: t}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [plain], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{hosts: ["shop/*", "shop/*.legacy.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: e0}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-895:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: d-t.test, insecureSkipVerify: true}}}], exportTo: [team]}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: "*.ext.test", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: DestinationRule, name: f, namespace: istio-system, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: f.test, insecureSkipVerify: true}}, subsets: [{name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: f-t.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: g, namespace: none, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: i, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: j, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: j0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}], exportTo: [istio-system]}}
  - {kind: Sidecar, name: k, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/x.ext.test]}, {hosts: ["./*", "./x.ext.test"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: i0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: i0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: closed}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: f.test}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-896:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: ["*"]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: PeerAuthentication, name: g, namespace: shop, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {version: v1}}}}
  - {kind: AuthorizationPolicy, name: h, namespace: shop, spec: {action: ALLOW, rules: [{from: [{source: {namespaces: ["te*", istio-system]}}], to: [{operation: {notPaths: [/a]}}]}, {from: [{source: {namespaces: [shop]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 403}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}

seed-897:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: "*.shop.svc.cluster.local", subsets: [{name: s}, {name: t}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: Sidecar, name: d, namespace: istio-system, spec: {egress: [{hosts: ["istio-system/*"]}]}}
  - {kind: PeerAuthentication, name: e, namespace: istio-system, spec: {mtls: {mode: DISABLE}}}
  - {kind: PeerAuthentication, name: f, namespace: team, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api}}}}
  - {kind: PeerAuthentication, name: g, namespace: team, spec: {mtls: {mode: UNSET}}}
  - {kind: AuthorizationPolicy, name: h, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{to: [{operation: {ports: ["8080"]}}]}]}}
  - {kind: AuthorizationPolicy, name: i, namespace: istio-system, spec: {selector: {matchLabels: {app: api, version: v2}}, action: DENY, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 502}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 502}}

seed-898:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: c-8081.test, insecureSkipVerify: true}}]}}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [".", team]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [plain], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [".", shop]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: ["*.site.test"], gateways: [shop/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["*/*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: d1}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: f1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: f0}}

seed-899:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: ServiceEntry, name: c, namespace: none, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s}]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [a.site.test, x.ext.test], gateways: [istio-system/b, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: [a.site.test], gateways: [istio-system/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {egress: [{hosts: ["istio-system/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 404}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 404}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8090", tls: d.test, request.x-mark: e0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-900:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: none, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}], exportTo: ["*"]}}
  - {kind: ServiceEntry, name: c, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}}, {name: t}], exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one, port: {number: 80}}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one, port: {number: 80}, subset: s}}]}], exportTo: ["."]}}
  - {kind: PeerAuthentication, name: i, namespace: shop, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api}}}}
  - {kind: AuthorizationPolicy, name: j, namespace: shop, spec: {selector: {matchLabels: {version: v1}}, action: ALLOW, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}]}, {from: [{source: {namespaces: [shop]}}], to: [{operation: {paths: ["/a*"]}}]}]}}
  - {kind: AuthorizationPolicy, name: k, namespace: shop, spec: {selector: {matchLabels: {app: api, version: v2}}, action: DENY, rules: [{to: [{operation: {notPorts: ["8080"]}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 403}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 403}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 403}}
