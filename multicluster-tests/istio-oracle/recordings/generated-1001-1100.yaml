seed-1001:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: c, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}]}}
  - {kind: ServiceEntry, name: d, namespace: none, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8888}}]}}
  - {kind: ServiceEntry, name: e, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080}}]}}
  - {kind: DestinationRule, name: f, namespace: legacy, spec: {host: "*.test", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: f-80.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: g, namespace: legacy, spec: {host: "*.ext.test", trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: g-80.test, insecureSkipVerify: true}}]}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: h, namespace: team, spec: {hosts: ["*.ext.test"], tcp: [{match: [{port: 5432}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: i, namespace: legacy, spec: {hosts: [x.ext.test], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: j, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: j0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: j1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: k, namespace: legacy, spec: {hosts: ["*.site.test"], gateways: [shop/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: k0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: k1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: l, namespace: team, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "istio-system/*"]}, {hosts: ["*/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090", request.x-mark: h1}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8090", request.x-mark: h0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:8090", request.x-mark: j1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "out2:8090", request.x-mark: j0}}

seed-1002:
  objects:
  - {kind: DestinationRule, name: a, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: Sidecar, name: b, namespace: istio-system, spec: {egress: [{hosts: [istio-system/plain.legacy.svc.cluster.local, legacy/plain.legacy.svc.cluster.local]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1003:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: b-t.test, insecureSkipVerify: true}}}], exportTo: [".", team]}}
  - {kind: VirtualService, name: c, namespace: team, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: [a.site.test, plain.legacy.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: d1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: d1}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: b.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}

seed-1004:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: VirtualService, name: c, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [istio-system]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}

seed-1005:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}], exportTo: [team]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: "*.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [plain], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain, port: {number: 9000}}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{hosts: ["./*"]}]}}
  - {kind: Sidecar, name: i, namespace: istio-system, spec: {egress: [{hosts: ["./*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g0}}

seed-1006:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}, subsets: [{name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: t}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: d-s.test, insecureSkipVerify: true}}}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: ["*.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain, port: {number: 9000}}}]}]}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: ["*.local"], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: g, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: ALLOW, rules: [{to: [{operation: {hosts: ["one.*"]}}]}, {from: [{source: {principals: ["cluster.local/ns/istio-system/*", cluster.local/ns/team/sa/other]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "plain:9000", tls: a.test}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: d.test}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}

seed-1007:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}], exportTo: ["*"]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, tcp: 8090}}]}}
  - {kind: ServiceEntry, name: d, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8888, https: 8888, tcp: 8888}}]}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: "*.ext.test", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: e-s.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: e-t.test, insecureSkipVerify: true}}}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {egress: [{hosts: ["./*", "./x.ext.test", "shop/*"]}]}}
  - {kind: Sidecar, name: h, namespace: team, spec: {egress: [{hosts: ["./*", "legacy/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8888"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8888"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8888", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1008:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: "*.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, workloadSelector: {matchLabels: {app: web}}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1009:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: "*.shop.svc.cluster.local", subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: api, port: {number: 80}, subset: s}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: ["*.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: s}}]}], tls: [{match: [{port: 443, sniHosts: ["*.svc.cluster.local"]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one, port: {number: 80}}}]}], exportTo: [".", team]}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: ["./*", "shop/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["./*", "shop/*", shop/api.shop.svc.cluster.local]}]}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {version: v1}}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 404}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", request.x-mark: c0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: c0}}

seed-1010:
  objects:
  - {kind: ServiceEntry, name: a, namespace: none, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080}}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}, exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: "*.test", subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: d-s.test, insecureSkipVerify: true}}}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: d-t.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: e-80.test, insecureSkipVerify: true}}]}, subsets: [{name: t}], exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: x.ext.test, port: {number: 5432}, subset: t}}]}], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: x.ext.test, port: {number: 443}}}]}], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: ["*.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: g1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: g1}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "out2:8080", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}

seed-1011:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: s}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: c-80.test, insecureSkipVerify: true}}]}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: ["*.shop.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}, subset: s}}]}], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: [".", shop]}}
  - {kind: Sidecar, name: e, namespace: istio-system, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["./*", "istio-system/*", "legacy/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", istio-system/one.shop.svc.cluster.local, "team/*"]}, {hosts: ["./*", legacy/plain.legacy.svc.cluster.local]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 502}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

seed-1012:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local}}
  - {kind: VirtualService, name: c, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}]}], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [".", team]}}
  - {kind: Sidecar, name: e, namespace: team, spec: {egress: [{hosts: [legacy/plain.legacy.svc.cluster.local]}]}}
  - {kind: AuthorizationPolicy, name: f, namespace: istio-system, spec: {selector: {matchLabels: {version: v1}}, action: DENY, rules: [{to: [{operation: {hosts: ["one.*"]}}]}]}}
  - {kind: AuthorizationPolicy, name: g, namespace: istio-system, spec: {action: ALLOW, rules: [{from: [{source: {namespaces: ["te*", istio-system]}}]}, {from: [{source: {principals: ["*"]}}], to: [{operation: {notPorts: ["8080"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 502}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "plain:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}

seed-1013:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}], exportTo: [shop]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.local", trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}, subsets: [{name: s, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}}, {name: t, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: DestinationRule, name: f, namespace: legacy, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: DestinationRule, name: g, namespace: shop, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, exportTo: [".", team]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [x.ext.test], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: i, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: i1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: j, namespace: team, spec: {hosts: ["*.site.test"], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: j0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: k, namespace: shop, spec: {egress: [{hosts: ["./*", "istio-system/*", legacy/x.ext.test]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: PeerAuthentication, name: l, namespace: shop, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api}}, portLevelMtls: {"8080": {mode: DISABLE}}}}
  - {kind: PeerAuthentication, name: m, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: "n", namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: o, namespace: shop, spec: {selector: {matchLabels: {app: api, version: v2}}, action: DENY, rules: [{to: [{operation: {hosts: ["one.*"]}}]}]}}
  - {kind: AuthorizationPolicy, name: p, namespace: istio-system, spec: {selector: {matchLabels: {app: api}}, action: ALLOW, rules: [{from: [{source: {serviceAccounts: [team/other]}}]}, {from: [{source: {principals: ["*/sa/web"]}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 403}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 403}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 403}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1014:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, exportTo: ["*"]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.local", exportTo: ["*"]}}
  - {kind: Sidecar, name: c, namespace: shop, spec: {egress: [{hosts: ["legacy/*.legacy.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1015:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}], workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: api.shop.svc.cluster.local}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["istio-system/*", "shop/*"]}, {hosts: ["*/*.shop.svc.cluster.local", "./*", "./api.shop.svc.cluster.local"]}]}}
  - {kind: Sidecar, name: j, namespace: shop, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "./*.shop.svc.cluster.local", "istio-system/*.shop.svc.cluster.local"]}, {hosts: ["./*", "shop/*", shop/one.shop.svc.cluster.local]}]}}
  - {kind: Sidecar, name: k, namespace: istio-system, spec: {egress: [{hosts: ["./*", "./api.shop.svc.cluster.local", "shop/*"]}]}}
  - {kind: PeerAuthentication, name: l, namespace: shop, spec: {mtls: {mode: UNSET}}}
  - {kind: PeerAuthentication, name: m, namespace: istio-system, spec: {mtls: {mode: UNSET}}}
  - {kind: AuthorizationPolicy, name: "n", namespace: istio-system, spec: {action: DENY, rules: [{from: [{source: {principals: ["*/sa/web"]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", request.x-mark: e0}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v2:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: h0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: h0}}

seed-1016:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, exportTo: [".", shop]}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: [".", shop]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [none]}}
  - {kind: AuthorizationPolicy, name: f, namespace: shop, spec: {action: ALLOW, rules: [{from: [{source: {principals: ["*/sa/web"]}}], to: [{operation: {ports: ["8081", "9000"], methods: [GET]}}]}, {from: [{source: {principals: ["cluster.local/ns/istio-system/*", cluster.local/ns/team/sa/other]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a.test, request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a.test, request.x-mark: d1}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: a.test}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}

seed-1017:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: a-s.test, insecureSkipVerify: true}}}, {name: t}], workloadSelector: {matchLabels: {istio: ingressgateway}}}}
  - {kind: VirtualService, name: b, namespace: shop, spec: {hosts: ["*.svc.cluster.local"], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: b0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: c, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["./plain.legacy.svc.cluster.local"]}]}}
  - {kind: Sidecar, name: d, namespace: istio-system, spec: {egress: [{hosts: ["istio-system/*.legacy.svc.cluster.local", "legacy/*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1018:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: b-s.test, insecureSkipVerify: true}}}, {name: t}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: ["*.site.test"], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: f, namespace: shop, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: g, namespace: shop, spec: {action: DENY, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: b-s.test, request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: e0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: e0}}

seed-1019:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}, {name: t, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: one.shop.svc.cluster.local}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: ["*.local"], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: g, namespace: none, spec: {hosts: [a.site.test, one.shop.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {egress: [{hosts: ["./*", "none/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: j, namespace: istio-system, spec: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g1}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1020:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}, {name: t, labels: {version: v1}}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: b, namespace: shop, spec: {hosts: ["*.local"], http: [{headers: {request: {set: {x-mark: b0}}}, route: [{destination: {host: one, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: c, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: d, namespace: team, spec: {mtls: {mode: UNSET}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c1}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: b0}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c0}}

seed-1021:
  objects:
  - {kind: DestinationRule, name: a, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: ["*.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: ["*.local"], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: e, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["*/plain.legacy.svc.cluster.local", "./*", "none/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}

seed-1022:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}}, {name: t, labels: {version: v1}}], exportTo: ["."]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: [shop]}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: ["*.svc.cluster.local"], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: PeerAuthentication, name: g, namespace: istio-system, spec: {mtls: {mode: PERMISSIVE}}}
  - {kind: AuthorizationPolicy, name: h, namespace: istio-system, spec: {action: ALLOW, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}]}, {to: [{operation: {notPaths: [/a]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", request.x-mark: f0}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}

seed-1023:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: c-t.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, trafficPolicy: {tls: {mode: DISABLE}}}, {name: t}]}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: "*.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: h, namespace: team, spec: {egress: [{hosts: ["./*", "./plain.legacy.svc.cluster.local", "team/*.legacy.svc.cluster.local"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {egress: [{hosts: ["./*", "istio-system/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: closed}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: g0}}

seed-1024:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080}}]}}
  - {kind: ServiceEntry, name: b, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}], exportTo: [team]}}
  - {kind: ServiceEntry, name: c, namespace: team, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, tcp: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, exportTo: [shop]}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {egress: [{hosts: ["*/*"]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["./*", legacy/x.ext.test]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: e.test}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: d.test}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: d.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081", tls: d.test}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: e.test}}

seed-1025:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}}], workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}, {name: t, labels: {version: v1}}], workloadSelector: {matchLabels: {app: other}}}}
  - {kind: VirtualService, name: d, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: [none]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: s}}]}], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: PeerAuthentication, name: f, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: g, namespace: team, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: h, namespace: team, spec: {mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e1}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v2:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: e0}}

seed-1026:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: one.shop.svc.cluster.local}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: one.shop.svc.cluster.local, exportTo: ["*"]}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}}}]}], exportTo: ["*"]}}
  - {kind: Sidecar, name: d, namespace: shop, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "shop/*", shop/one.shop.svc.cluster.local]}, {hosts: ["./*", shop/one.shop.svc.cluster.local]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: e, namespace: shop, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["istio-system/*"]}]}}
  - {kind: PeerAuthentication, name: f, namespace: shop, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {version: v1}}, portLevelMtls: {"9000": {mode: UNSET}}}}
  - {kind: PeerAuthentication, name: g, namespace: shop, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {version: v1}}, portLevelMtls: {"8080": {mode: PERMISSIVE}}}}
  - {kind: AuthorizationPolicy, name: h, namespace: team, spec: {selector: {matchLabels: {version: v1}}, action: ALLOW, rules: [{to: [{operation: {ports: ["8080"]}}]}, {from: [{source: {ipBlocks: [NET.20, NET.24]}}], to: [{operation: {hosts: ["one.*"]}}]}]}}
  - {kind: AuthorizationPolicy, name: i, namespace: shop, spec: {selector: {matchLabels: {app: api, version: v2}}, action: DENY, rules: [{from: [{source: {serviceAccounts: [team/other]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}

seed-1027:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, exportTo: ["*"]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: ["*.local"], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [".", team]}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {egress: [{hosts: ["*/*"]}]}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: DISABLE}, selector: {matchLabels: {app: api}}, portLevelMtls: {"8081": {mode: UNSET}}}}
  - {kind: AuthorizationPolicy, name: i, namespace: istio-system, spec: {action: DENY, rules: [{from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  - {kind: AuthorizationPolicy, name: j, namespace: shop, spec: {selector: {matchLabels: {app: api, version: v2}}, action: ALLOW, rules: [{from: [{source: {principals: ["*/sa/web"]}}]}, {from: [{source: {principals: ["cluster.local/ns/istio-system/*", cluster.local/ns/team/sa/other]}}], to: [{operation: {paths: ["/a*"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 503}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1028:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: c-s.test, insecureSkipVerify: true}}}]}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: c.test}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}

seed-1029:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090}}]}}
  - {kind: ServiceEntry, name: d, namespace: team, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8888, https: 8888, tcp: 8888}}]}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: "*.ext.test"}}
  - {kind: DestinationRule, name: f, namespace: team, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: f.test, insecureSkipVerify: true}}, exportTo: ["*"]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: ["*.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], tls: [{match: [{port: 443, sniHosts: ["*.local"]}], route: [{destination: {host: x.ext.test, port: {number: 443}}}]}], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: i, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: [team]}}
  - {kind: Sidecar, name: j, namespace: team, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["legacy/*"]}, {hosts: ["./*", "legacy/*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8090", request.x-mark: h1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", request.x-mark: g0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", request.x-mark: g0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "out2:8090", request.x-mark: h1}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1030:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}], exportTo: ["."]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}]}}
  - {kind: ServiceEntry, name: d, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8888, tcp: 8888}}]}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: DestinationRule, name: f, namespace: none, spec: {host: "*.local", subsets: [{name: s}], exportTo: [".", team]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8888"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8888"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8888"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8090", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8888"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8888"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: h0}}

seed-1031:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}], exportTo: [team]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, exportTo: [team]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, exportTo: [shop]}}
  - {kind: DestinationRule, name: f, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: f.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}, exportTo: [".", shop]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: ["*.ext.test"], tls: [{match: [{port: 443, sniHosts: ["*.ext.test"]}], route: [{destination: {host: x.ext.test, port: {number: 443}}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: team, spec: {hosts: ["*.site.test"], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: i, namespace: istio-system, spec: {hosts: ["*.site.test", x.ext.test], gateways: [shop/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: i1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1032:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: e, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: ["*.svc.cluster.local"], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test, one.shop.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: ["*.site.test", one.shop.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: team, spec: {egress: [{hosts: ["*/*"]}]}}
  - {kind: PeerAuthentication, name: j, namespace: shop, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api}}, portLevelMtls: {"8081": {mode: PERMISSIVE}}}}
  - {kind: PeerAuthentication, name: k, namespace: istio-system, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {app: api}}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: e0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 404}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: g1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: d.test, request.x-mark: g0}}

seed-1033:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: NONE}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: c, namespace: legacy, spec: {hosts: [x.ext.test], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [legacy]}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}}}]}], exportTo: [legacy]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: PeerAuthentication, name: f, namespace: team, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api}}, portLevelMtls: {"8080": {mode: PERMISSIVE}}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 404}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}

seed-1034:
  objects:
  - {kind: ServiceEntry, name: a, namespace: istio-system, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}], exportTo: ["*"]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: x.ext.test, exportTo: [".", shop]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: x.ext.test}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["./*", "legacy/*"]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{hosts: ["*/*.ext.test", "./*", "none/*"]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "./*.ext.test", "legacy/*"]}, {hosts: ["./*", "istio-system/*", "legacy/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: e0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: e0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}

seed-1035:
  objects:
  - {kind: ServiceEntry, name: a, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}], exportTo: [shop]}}
  - {kind: ServiceEntry, name: b, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: NONE, exportTo: [".", team]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, exportTo: [".", team]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: d-s.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}}]}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: e-t.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: f, namespace: shop, spec: {host: x.ext.test, exportTo: [team]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [x.ext.test], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}

seed-1036:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}]}]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: ["*.site.test"], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{hosts: ["./*", "istio-system/*.legacy.svc.cluster.local"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: i, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "./plain.legacy.svc.cluster.local", legacy/plain.legacy.svc.cluster.local]}, {hosts: ["./*", "istio-system/*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 502}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: f0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: f0}}

seed-1037:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: ["*.site.test", one.shop.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["*/one.shop.svc.cluster.local", "istio-system/*"]}]}}
  - {kind: PeerAuthentication, name: h, namespace: team, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {version: v1}}, portLevelMtls: {"8080": {mode: STRICT}}}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api, version: v2}}, portLevelMtls: {"8080": {mode: DISABLE}}}}
  - {kind: PeerAuthentication, name: j, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: AuthorizationPolicy, name: k, namespace: shop, spec: {action: ALLOW, rules: [{to: [{operation: {notPaths: [/a]}}]}, {from: [{source: {ipBlocks: [NET.20, NET.24]}}], to: [{operation: {notPorts: ["8080"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e1}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 503}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1038:
  objects:
  - {kind: DestinationRule, name: a, namespace: none, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: [one], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: api, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {egress: [{hosts: ["shop/*.shop.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: c0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", request.x-mark: c0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: c0}}

seed-1039:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}], exportTo: [".", team]}}
  - {kind: ServiceEntry, name: c, namespace: team, spec: {hosts: [x.ext.test, y.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, exportTo: [team]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, exportTo: [shop]}}
  - {kind: DestinationRule, name: f, namespace: shop, spec: {host: "*.test", subsets: [{name: t}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: x.ext.test, port: {number: 443}}}]}]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: team, spec: {egress: [{hosts: ["./*", "./*.legacy.svc.cluster.local", "legacy/*"]}]}}
  - {kind: Sidecar, name: j, namespace: istio-system, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "istio-system/*", "legacy/*"]}, {hosts: [istio-system/plain.legacy.svc.cluster.local, "legacy/*.legacy.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: h1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1040:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t}], exportTo: ["."]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: c, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}, subset: s}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {egress: [{hosts: ["*/*"]}]}}
  - {kind: AuthorizationPolicy, name: g, namespace: team, spec: {action: DENY, rules: [{from: [{source: {namespaces: ["te*", istio-system]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a.test, request.x-mark: c1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a.test, request.x-mark: c0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: a.test}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}

seed-1041:
  objects:
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: "*.svc.cluster.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, exportTo: ["."]}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: [plain], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [legacy]}}
  - {kind: Sidecar, name: e, namespace: istio-system, spec: {egress: [{hosts: ["./*", "./plain.legacy.svc.cluster.local", "legacy/*"]}]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {egress: [{hosts: ["./*", "istio-system/*", legacy/plain.legacy.svc.cluster.local]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: b.test}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}

seed-1042:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: api, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v1}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: s}}]}]}}
  - {kind: VirtualService, name: h, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: i, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: i1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: j, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: j0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: k, namespace: shop, spec: {egress: [{hosts: ["./*", "istio-system/*", shop/one.shop.svc.cluster.local]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: PeerAuthentication, name: l, namespace: istio-system, spec: {mtls: {mode: DISABLE}}}
  - {kind: PeerAuthentication, name: m, namespace: shop, spec: {mtls: {mode: DISABLE}}}
  - {kind: PeerAuthentication, name: "n", namespace: shop, spec: {mtls: {mode: DISABLE}, selector: {matchLabels: {app: api}}}}
  - {kind: AuthorizationPolicy, name: o, namespace: shop, spec: {action: ALLOW, rules: [{from: [{source: {notPrincipals: [cluster.local/ns/shop/sa/web]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}, {from: [{source: {serviceAccounts: [team/other]}}], to: [{operation: {notPorts: ["8080"]}}]}]}}
  - {kind: AuthorizationPolicy, name: p, namespace: shop, spec: {action: ALLOW, rules: [{from: [{source: {namespaces: [shop]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}, {to: [{operation: {ports: ["8080"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: h1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: h1}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", request.x-mark: h1}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1043:
  objects:
  - {kind: ServiceEntry, name: a, namespace: istio-system, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080}}], exportTo: ["."]}}
  - {kind: ServiceEntry, name: b, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: NONE}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.svc.cluster.local", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: [".", shop]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [x.ext.test], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: h, namespace: istio-system, spec: {action: ALLOW, rules: [{from: [{source: {principals: ["*/sa/web"]}}], to: [{operation: {notPorts: ["8080"]}}]}, {from: [{source: {notIpBlocks: [NET.10]}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80", request.x-mark: f0}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", request.x-mark: g0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", request.x-mark: g0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out1:80", request.x-mark: f0}}

seed-1044:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}], exportTo: ["."]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}]}}
  - {kind: ServiceEntry, name: d, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8888, tcp: 8888}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: e-443.test, insecureSkipVerify: true}}]}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: e-s.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: e-s-443.test, insecureSkipVerify: true}}]}}]}}
  - {kind: DestinationRule, name: f, namespace: legacy, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: f.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: team, spec: {egress: [{hosts: ["*/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8888", tls: e-s.test, request.x-mark: g0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8888", tls: e-s.test, request.x-mark: g0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8888", tls: e.test}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", tls: e.test, request.x-mark: h1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "out2:8081", tls: e-s.test, request.x-mark: h0}}

seed-1045:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: none, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: s, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t}]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: t}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: ["*.test"], tls: [{match: [{port: 443, sniHosts: ["*.test"]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: ["*.site.test", x.ext.test], gateways: [shop/a, mesh], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: i, namespace: team, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "istio-system/*.ext.test"]}, {hosts: ["legacy/*.ext.test", legacy/x.ext.test]}]}}
  - {kind: PeerAuthentication, name: j, namespace: team, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api}}, portLevelMtls: {"8080": {mode: UNSET}}}}
  - {kind: PeerAuthentication, name: k, namespace: shop, spec: {mtls: {mode: DISABLE}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", request.x-mark: h0}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8090"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", request.x-mark: h0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", request.x-mark: h0}}

seed-1046:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: "*.legacy.svc.cluster.local", subsets: [{name: s, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: b-s-8081.test, insecureSkipVerify: true}}]}}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: b-t.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: b-t-80.test, insecureSkipVerify: true}}]}}]}}
  - {kind: Sidecar, name: c, namespace: team, spec: {egress: [{hosts: ["./*", none/plain.legacy.svc.cluster.local]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: d, namespace: shop, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["legacy/*"]}, {hosts: ["./*", "./*.legacy.svc.cluster.local"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: e, namespace: team, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["legacy/*", "team/*"]}, {hosts: ["./*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: closed}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1047:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, exportTo: [shop]}}
  - {kind: Sidecar, name: c, namespace: istio-system, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["./*", "istio-system/*.shop.svc.cluster.local", "shop/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: d, namespace: shop, spec: {outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: PeerAuthentication, name: e, namespace: istio-system, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api}}, portLevelMtls: {"9000": {mode: STRICT}}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

seed-1048:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api, subsets: [{name: s, labels: {version: v2}}], workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: one, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {egress: [{hosts: ["*/*.shop.svc.cluster.local", "./*", "shop/*"]}]}}
  - {kind: PeerAuthentication, name: i, namespace: shop, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api}}, portLevelMtls: {"9000": {mode: STRICT}}}}
  - {kind: AuthorizationPolicy, name: j, namespace: team, spec: {selector: {matchLabels: {version: v1}}, action: DENY, rules: [{from: [{source: {principals: ["*/sa/web"]}}], to: [{operation: {paths: ["/a*"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: d1}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g0}}

seed-1049:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}], exportTo: ["."]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, tcp: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.svc.cluster.local", subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}], workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, exportTo: [team]}}
  - {kind: DestinationRule, name: f, namespace: legacy, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s}, {name: t}]}}
  - {kind: DestinationRule, name: g, namespace: none, spec: {host: "*.svc.cluster.local", subsets: [{name: s}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: one, port: {number: 9000}}}]}], tls: [{match: [{port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}]}}
  - {kind: VirtualService, name: i, namespace: istio-system, spec: {hosts: [x.ext.test], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: i1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: j, namespace: none, spec: {hosts: ["*.site.test"], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: j0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: k, namespace: shop, spec: {egress: [{hosts: ["*/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: l, namespace: istio-system, spec: {egress: [{hosts: ["istio-system/*", legacy/x.ext.test]}]}}
  - {kind: PeerAuthentication, name: m, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: "n", namespace: shop, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {app: api}}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: i0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1050:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: a-t.test, insecureSkipVerify: true}}}], exportTo: [team]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, subsets: [{name: t}], exportTo: ["."]}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: e, namespace: shop, spec: {egress: [{hosts: [istio-system/plain.legacy.svc.cluster.local, "legacy/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: PeerAuthentication, name: f, namespace: shop, spec: {mtls: {mode: PERMISSIVE}}}
  - {kind: PeerAuthentication, name: g, namespace: shop, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {app: api, version: v2}}}}
  - {kind: AuthorizationPolicy, name: h, namespace: team, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{to: [{operation: {ports: ["8080"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a-t.test, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a-t.test, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", tls: a-t.test, request.x-mark: c0}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 502}}

seed-1051:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: s, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}}, {name: t}], exportTo: [legacy]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: DestinationRule, name: d, namespace: none, spec: {host: one.shop.svc.cluster.local, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["./*", shop/one.shop.svc.cluster.local]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: PeerAuthentication, name: h, namespace: team, spec: {mtls: {mode: PERMISSIVE}}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api}}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 502}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

seed-1052:
  objects:
  - {kind: ServiceEntry, name: a, namespace: none, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: NONE}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: one.shop.svc.cluster.local, subsets: [{name: s}, {name: t}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t}]}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: [x.ext.test], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [x.ext.test], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: ["./*", istio-system/x.ext.test, "legacy/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: g, namespace: team, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: [legacy/x.ext.test, shop/one.shop.svc.cluster.local]}]}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: UNSET}, selector: {matchLabels: {app: api, version: v2}}}}
  - {kind: PeerAuthentication, name: i, namespace: team, spec: {mtls: {mode: DISABLE}, selector: {matchLabels: {version: v1}}, portLevelMtls: {"9000": {mode: DISABLE}}}}
  - {kind: AuthorizationPolicy, name: j, namespace: istio-system, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{from: [{source: {principals: ["*/sa/web"]}}], to: [{operation: {notPorts: ["8080"]}}]}]}}
  - {kind: AuthorizationPolicy, name: k, namespace: istio-system, spec: {action: ALLOW, rules: [{from: [{source: {principals: ["*"]}}], to: [{operation: {ports: ["8080"]}}]}, {from: [{source: {principals: ["*/sa/web"]}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 403}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 403}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}

seed-1053:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: none, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: d-s.test, insecureSkipVerify: true}}}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: DISABLE}}, exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [x.ext.test], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: none, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: h, namespace: team, spec: {egress: [{hosts: ["istio-system/*", "shop/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: f0}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1054:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: "*.local", trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: t, labels: {version: v2}}]}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: ["*.svc.cluster.local"], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: api, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: e, namespace: team, spec: {egress: [{hosts: ["./*", "shop/*", "shop/*.shop.svc.cluster.local"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", request.x-mark: d1}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 503}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: d1}}

seed-1055:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: one.shop.svc.cluster.local, subsets: [{name: t}]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}, {name: t, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}}]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {egress: [{hosts: ["./one.shop.svc.cluster.local", "shop/*.shop.svc.cluster.local"]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*/*.shop.svc.cluster.local", shop/one.shop.svc.cluster.local]}, {hosts: ["istio-system/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: PeerAuthentication, name: i, namespace: team, spec: {mtls: {mode: PERMISSIVE}}}
  - {kind: AuthorizationPolicy, name: j, namespace: istio-system, spec: {action: ALLOW, rules: [{from: [{source: {principals: ["*/sa/web"]}}], to: [{operation: {ports: ["8081", "9000"], methods: [GET]}}]}, {to: [{operation: {hosts: ["one.*"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 403}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 403}}

seed-1056:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, subsets: [{name: s, labels: {version: v1}, trafficPolicy: {portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}}, {name: t, labels: {version: v1}}], exportTo: [".", shop]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}, subsets: [{name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: api.shop.svc.cluster.local, exportTo: ["*"]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: ["*.svc.cluster.local"], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test, one.shop.svc.cluster.local], gateways: [shop/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: i, namespace: istio-system, spec: {hosts: ["*.site.test"], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: i1}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: j, namespace: shop, spec: {selector: {matchLabels: {app: api, version: v2}}, action: DENY, rules: [{from: [{source: {notIpBlocks: [NET.10]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  - {kind: AuthorizationPolicy, name: k, namespace: istio-system, spec: {action: ALLOW, rules: [{from: [{source: {namespaces: ["te*", istio-system]}}], to: [{operation: {notPaths: [/a]}}]}, {from: [{source: {principals: ["*/sa/web"]}}], to: [{operation: {ports: ["8081", "9000"], methods: [GET]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 403}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 403}}

seed-1057:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.ext.test"}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: x.ext.test, subsets: [{name: s}]}}
  - {kind: Sidecar, name: d, namespace: team, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: ["*/x.ext.test", "./*", "istio-system/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: e, namespace: istio-system, spec: {egress: [{hosts: ["./*", "legacy/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8080", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8080", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8080"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8080"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}

seed-1058:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: d-s.test, insecureSkipVerify: true}}}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: d-t.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [".", istio-system]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/b], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["./*"]}]}}
  - {kind: PeerAuthentication, name: h, namespace: team, spec: {mtls: {mode: DISABLE}, selector: {matchLabels: {version: v1}}, portLevelMtls: {"8080": {mode: UNSET}}}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: DISABLE}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000", tls: c.test}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: f0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: f0}}

seed-1059:
  objects:
  - {kind: DestinationRule, name: a, namespace: none, spec: {host: one.shop.svc.cluster.local, exportTo: ["."]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}, subsets: [{name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}], exportTo: [shop]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: "*.shop.svc.cluster.local", subsets: [{name: s}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: one.shop.svc.cluster.local, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}}]}}
  - {kind: Sidecar, name: e, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: [shop/one.shop.svc.cluster.local]}]}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {egress: [{hosts: [shop/one.shop.svc.cluster.local]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

seed-1060:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: "*.shop.svc.cluster.local", subsets: [{name: s, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}]}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: "*.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v1}}], workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: e, namespace: none, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}, exportTo: ["."]}}
  - {kind: DestinationRule, name: f, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v1}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: s}}]}], exportTo: [team]}}
  - {kind: VirtualService, name: i, namespace: none, spec: {hosts: [a.site.test], gateways: [istio-system/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: i1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: j, namespace: legacy, spec: {hosts: [a.site.test, one.shop.svc.cluster.local], gateways: [istio-system/b, mesh], http: [{headers: {request: {set: {x-mark: j0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: k, namespace: istio-system, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*/*"]}, {hosts: ["./*", "istio-system/*", shop/one.shop.svc.cluster.local]}]}}
  - {kind: PeerAuthentication, name: l, namespace: istio-system, spec: {mtls: {mode: PERMISSIVE}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: j0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: j0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: j0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: j0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: j0}}

seed-1061:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, workloadSelector: {matchLabels: {app: other}}}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: plain, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: b.test}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}

seed-1062:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v1}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: VirtualService, name: d, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: ["*.svc.cluster.local"], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["*/*"]}]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {egress: [{hosts: ["istio-system/*", "shop/*"]}]}}
  - {kind: PeerAuthentication, name: j, namespace: istio-system, spec: {mtls: {mode: UNSET}}}
  - {kind: PeerAuthentication, name: k, namespace: istio-system, spec: {mtls: {mode: DISABLE}}}
  - {kind: AuthorizationPolicy, name: l, namespace: shop, spec: {action: ALLOW, rules: [{from: [{source: {namespaces: ["te*", istio-system]}}]}, {from: [{source: {namespaces: ["te*", istio-system]}}]}]}}
  - {kind: AuthorizationPolicy, name: m, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: ALLOW, rules: [{from: [{source: {notNamespaces: [team]}}]}, {from: [{source: {ipBlocks: [NET.20, NET.24]}}], to: [{operation: {hosts: ["one.*"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d1}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: d0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d1}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: g0}}

seed-1063:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: "*.shop.svc.cluster.local", exportTo: [".", shop]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v1}}]}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: ["*.shop.svc.cluster.local"], tls: [{match: [{port: 443, sniHosts: ["*.shop.svc.cluster.local"]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: api, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*/one.shop.svc.cluster.local", shop/api.shop.svc.cluster.local]}, {hosts: ["./*", istio-system/api.shop.svc.cluster.local]}]}}
  - {kind: Sidecar, name: j, namespace: istio-system, spec: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: PeerAuthentication, name: k, namespace: shop, spec: {mtls: {mode: UNSET}}}
  - {kind: AuthorizationPolicy, name: l, namespace: shop, spec: {selector: {matchLabels: {app: api, version: v2}}, action: ALLOW, rules: [{from: [{source: {serviceAccounts: [team/other]}}]}, {from: [{source: {namespaces: [shop]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: g0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: g0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: g0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v2:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 403}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1064:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: ["*.shop.svc.cluster.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: s}}]}], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: e, namespace: none, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {egress: [{hosts: ["./*", "istio-system/*.shop.svc.cluster.local"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{hosts: ["./*", "legacy/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: i, namespace: team, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["./*", "./*.shop.svc.cluster.local", "shop/*.shop.svc.cluster.local"]}]}}
  - {kind: PeerAuthentication, name: j, namespace: team, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api, version: v2}}, portLevelMtls: {"8080": {mode: UNSET}}}}
  - {kind: AuthorizationPolicy, name: k, namespace: istio-system, spec: {selector: {matchLabels: {version: v1}}, action: ALLOW, rules: [{from: [{source: {principals: ["*/sa/web"]}}]}, {from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}]}]}}
  - {kind: AuthorizationPolicy, name: l, namespace: istio-system, spec: {action: ALLOW, rules: [{from: [{source: {ipBlocks: [NET.20, NET.24]}}], to: [{operation: {notPorts: ["8080"]}}]}, {to: [{operation: {ports: ["8081", "9000"], methods: [GET]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 403}}

seed-1065:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: c, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, tcp: 8090}}]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: t}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: e, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [x.ext.test], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [a.site.test], gateways: [istio-system/b], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{hosts: ["istio-system/*", "legacy/*.ext.test"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: i, namespace: istio-system, spec: {egress: [{hosts: ["legacy/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8090", request.x-mark: f0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8090", request.x-mark: f0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8090"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1066:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080}}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: x.ext.test, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: c-s.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: c-s-443.test, insecureSkipVerify: true}}]}}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: c-t.test, insecureSkipVerify: true}}}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [x.ext.test], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: [shop]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: ["*.ext.test"], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["legacy/*"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: d1}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: c-t.test, request.x-mark: e0}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: c-t.test, request.x-mark: e0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", tls: c-t.test, request.x-mark: e0}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8081", request.x-mark: d1}}

seed-1067:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: one, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, trafficPolicy: {tls: {mode: DISABLE}}}, {name: t}], exportTo: [team]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, exportTo: [".", istio-system]}}
  - {kind: Sidecar, name: d, namespace: team, spec: {egress: [{hosts: ["./*", "istio-system/*", "legacy/*.shop.svc.cluster.local"]}]}}
  - {kind: Sidecar, name: e, namespace: shop, spec: {egress: [{hosts: ["./*", "team/*.shop.svc.cluster.local"]}]}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {egress: [{hosts: ["./*.shop.svc.cluster.local", "shop/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: AuthorizationPolicy, name: g, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: ALLOW, rules: [{to: [{operation: {ports: ["8080"]}}]}, {to: [{operation: {notPorts: ["8080"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080"}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

seed-1068:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, workloadSelector: {matchLabels: {istio: ingressgateway}}}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: ["*.site.test", plain.legacy.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: team, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*/*"]}, {hosts: ["./*", "istio-system/*", istio-system/plain.legacy.svc.cluster.local]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: e.test, request.x-mark: f0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: e.test, request.x-mark: f0}}

seed-1069:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: none, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}, workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [x.ext.test], tls: [{match: [{port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}}}]}], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [x.ext.test], tls: [{match: [{port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}}}]}], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: ["*.site.test"], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d1}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d1}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}

seed-1070:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local, workloadSelector: {matchLabels: {version: v1}}}}
  - {kind: VirtualService, name: d, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: e, namespace: shop, spec: {egress: [{hosts: ["./*", legacy/plain.legacy.svc.cluster.local]}]}}
  - {kind: PeerAuthentication, name: f, namespace: shop, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {version: v1}}, portLevelMtls: {"8080": {mode: UNSET}}}}
  - {kind: PeerAuthentication, name: g, namespace: istio-system, spec: {mtls: {mode: DISABLE}, selector: {matchLabels: {app: api}}}}
  - {kind: PeerAuthentication, name: h, namespace: shop, spec: {mtls: {mode: PERMISSIVE}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: d0}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

seed-1071:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}}]}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: ["*.svc.cluster.local"], tls: [{match: [{port: 443, sniHosts: ["*.svc.cluster.local"]}], route: [{destination: {host: api, port: {number: 443}, subset: t}}]}], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: one, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: AuthorizationPolicy, name: g, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{to: [{operation: {ports: ["8080"]}}]}]}}
  - {kind: AuthorizationPolicy, name: h, namespace: istio-system, spec: {action: DENY, rules: [{to: [{operation: {notPaths: [/a]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 403}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 403}}

seed-1072:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}]}}
  - {kind: ServiceEntry, name: b, namespace: none, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: c-443.test, insecureSkipVerify: true}}]}, subsets: [{name: s}], exportTo: [".", team]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: t}], exportTo: ["."]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [x.ext.test], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}], exportTo: [".", team]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/x.ext.test]}, {hosts: [istio-system/x.ext.test]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{hosts: ["*/x.ext.test"]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: e.test}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: d.test, request.x-mark: f1}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: d.test, request.x-mark: f0}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8080", tls: e.test}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: e.test}}

seed-1073:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: s, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: plain.legacy.svc.cluster.local, subsets: [{name: t}], exportTo: [shop]}}
  - {kind: DestinationRule, name: f, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: DISABLE}}]}}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*.local"], tls: [{match: [{port: 443, sniHosts: ["*.local"]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: plain, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: i, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}, subset: s}}]}], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: i1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: j, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: j0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: j1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: k, namespace: legacy, spec: {hosts: [a.site.test, one.shop.svc.cluster.local], gateways: [shop/b, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: k0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: k1}}}, route: [{destination: {host: plain, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: l, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["*/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: m, namespace: team, spec: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: "n", namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["./*", "shop/*"]}]}}
  - {kind: AuthorizationPolicy, name: o, namespace: istio-system, spec: {selector: {matchLabels: {version: v1}}, action: DENY, rules: [{from: [{source: {principals: ["*"]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: h0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: h0}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: j0}}

seed-1074:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080}}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: d-s.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: d-s-443.test, insecureSkipVerify: true}}]}}, {name: t}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8080", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8080", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}

seed-1075:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: "*.legacy.svc.cluster.local", subsets: [{name: s}]}}
  - {kind: Sidecar, name: c, namespace: istio-system, spec: {egress: [{hosts: ["./*", legacy/plain.legacy.svc.cluster.local]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1076:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: c-t.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: c-t-8081.test, insecureSkipVerify: true}}]}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: s}, {name: t}], exportTo: ["."]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: "*.svc.cluster.local", subsets: [{name: s}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: one, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}, subset: s}}]}]}}
  - {kind: VirtualService, name: h, namespace: istio-system, spec: {hosts: ["*.site.test"], gateways: [shop/b], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: i, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: i1}}}, route: [{destination: {host: plain, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: j, namespace: shop, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api, version: v2}}, portLevelMtls: {"8080": {mode: UNSET}}}}
  - {kind: PeerAuthentication, name: k, namespace: shop, spec: {mtls: {mode: DISABLE}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: f0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "plain:9000", tls: c.test}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c.test}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: i1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", request.x-mark: i0}}

seed-1077:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}]}}
  - {kind: ServiceEntry, name: b, namespace: none, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, tcp: 8081}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: "*.ext.test", exportTo: [shop]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: x.ext.test, port: {number: 443}}}]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{hosts: ["*/*"]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: i, namespace: istio-system, spec: {egress: [{hosts: ["./*", legacy/x.ext.test]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "out2:8080", request.x-mark: f0}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: d.test}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", request.x-mark: f0}}

seed-1078:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: t, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}}]}}
  - {kind: VirtualService, name: c, namespace: legacy, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: ["*.svc.cluster.local"], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: one, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [".", team]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [a.site.test, one.shop.svc.cluster.local], gateways: [istio-system/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {egress: [{hosts: ["./*", "istio-system/*"]}]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: ["shop/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: h, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["./*"]}]}}
  - {kind: PeerAuthentication, name: i, namespace: team, spec: {mtls: {mode: DISABLE}, selector: {matchLabels: {version: v1}}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d1}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: e0}}

seed-1079:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, exportTo: [istio-system]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: d-s.test, insecureSkipVerify: true}}}, {name: t}], workloadSelector: {matchLabels: {app: other}}}}
  - {kind: DestinationRule, name: e, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: e-8081.test, insecureSkipVerify: true}}]}, subsets: [{name: s}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 404}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 404}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: d-s.test, request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 404}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1080:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}], exportTo: [shop]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}, subsets: [{name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: c-t.test, insecureSkipVerify: true}}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: d-443.test, insecureSkipVerify: true}}]}, workloadSelector: {matchLabels: {istio: ingressgateway}}}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: ["*.ext.test"], tcp: [{match: [{port: 5432}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: g, namespace: istio-system, spec: {hosts: ["*.site.test", x.ext.test], gateways: [istio-system/a, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: [a.site.test, x.ext.test], gateways: [istio-system/a, mesh], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 404}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 404}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1081:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: "*.svc.cluster.local", trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: d-80.test, insecureSkipVerify: true}}]}, subsets: [{name: s, trafficPolicy: {tls: {mode: DISABLE}}}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: d-t.test, insecureSkipVerify: true}}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: e-8081.test, insecureSkipVerify: true}}]}, exportTo: ["."]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: i, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}], exportTo: ["."]}}
  - {kind: Sidecar, name: j, namespace: shop, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["legacy/*.legacy.svc.cluster.local"]}, {hosts: ["./*", "istio-system/*.legacy.svc.cluster.local"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: f0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: f0}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: b.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1082:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v2}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, exportTo: ["."]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api, port: {number: 443}, subset: s}}]}]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [istio-system]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [a.site.test, one.shop.svc.cluster.local], gateways: [shop/a, mesh], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", "shop/*.shop.svc.cluster.local"]}, {hosts: ["*/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api, version: v2}}, portLevelMtls: {"8081": {mode: STRICT}}}}
  - {kind: AuthorizationPolicy, name: j, namespace: shop, spec: {action: DENY, rules: [{to: [{operation: {ports: ["8080"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v2:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 403}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1083:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}, portLevelSettings: [{port: {number: 80}, tls: {mode: DISABLE}}]}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v2}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: t, labels: {version: v1}, trafficPolicy: {tls: {mode: DISABLE}}}], exportTo: [".", shop]}}
  - {kind: VirtualService, name: d, namespace: istio-system, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: [shop]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 9000}, subset: t}}]}], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}]}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*.shop.svc.cluster.local", "shop/*.shop.svc.cluster.local"]}, {hosts: ["./*", "shop/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: i, namespace: team, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*/one.shop.svc.cluster.local", shop/one.shop.svc.cluster.local]}, {hosts: ["*/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", request.x-mark: e0}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v2:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1084:
  objects:
  - {kind: ServiceEntry, name: a, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, tcp: 8080}}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081}}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: x.ext.test}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: DISABLE}}}}
  - {kind: VirtualService, name: e, namespace: none, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], tls: [{match: [{port: 443, sniHosts: [plain.legacy.svc.cluster.local]}], route: [{destination: {host: x.ext.test, port: {number: 443}}}]}]}}
  - {kind: Sidecar, name: f, namespace: istio-system, spec: {workloadSelector: {labels: {istio: ingressgateway}}, egress: [{hosts: ["*/plain.legacy.svc.cluster.local", "./*", "legacy/*.ext.test"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "out2:8080"}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1085:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", legacy/a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: ServiceEntry, name: c, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090}}], exportTo: [istio-system]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: x.ext.test}}
  - {kind: DestinationRule, name: e, namespace: istio-system, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: e.test, insecureSkipVerify: true}}, exportTo: [istio-system]}}
  - {kind: DestinationRule, name: f, namespace: istio-system, spec: {host: x.ext.test, exportTo: [team]}}
  - {kind: DestinationRule, name: g, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: g.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: h1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: i, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: j, namespace: legacy, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: j0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: j1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  - {kind: Sidecar, name: k, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["legacy/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: l, namespace: team, spec: {egress: [{hosts: ["./*", "istio-system/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: m, namespace: shop, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: ["./*", "legacy/*.ext.test"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", tls: g.test, request.x-mark: h1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", request.x-mark: h1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", request.x-mark: h0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "out2:8081", request.x-mark: h1}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "out2:8081", tls: g.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:8090", tls: e.test, request.x-mark: i0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "out2:8090", tls: e.test, request.x-mark: i0}}

seed-1086:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}], exportTo: ["*"]}}
  - {kind: ServiceEntry, name: c, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8090, https: 8090, tcp: 8090}}]}}
  - {kind: ServiceEntry, name: d, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8888, https: 8888, tcp: 8888}}], exportTo: [".", shop]}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}, exportTo: [team]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: [x.ext.test], tcp: [{match: [{port: 5432}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 9000}}}]}], tls: [{match: [{port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: VirtualService, name: g, namespace: legacy, spec: {hosts: [x.ext.test], http: [{headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: legacy, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: h0}}}, route: [{destination: {host: y.ext.test, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: i, namespace: none, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: i0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: j, namespace: shop, spec: {egress: [{hosts: ["./*", "istio-system/*.ext.test"]}]}}
  - {kind: Sidecar, name: k, namespace: team, spec: {egress: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["./*", shop/one.shop.svc.cluster.local]}, {hosts: ["legacy/*.ext.test", legacy/x.ext.test]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 404}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8081", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:8081"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1087:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: "*.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v2}}], exportTo: ["."]}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: ["*.svc.cluster.local"], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one], tcp: [{match: [{port: 9000}], route: [{destination: {host: api, port: {number: 9000}, subset: t}}]}]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: f, namespace: shop, spec: {hosts: [a.site.test], gateways: [istio-system/a], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one.shop.svc.cluster.local}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v1:8080", request.x-mark: c0}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: f0}}

seed-1088:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: a-80.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: b-8081.test, insecureSkipVerify: true}}]}, exportTo: [shop]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: plain.legacy.svc.cluster.local}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: b-8081.test}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: b.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test}}

seed-1089:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s}], workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: VirtualService, name: c, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: one, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: e, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["./*", "istio-system/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: ["*/*"]}]}}
  - {kind: PeerAuthentication, name: h, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: i, namespace: team, spec: {mtls: {mode: DISABLE}}}
  - {kind: AuthorizationPolicy, name: j, namespace: istio-system, spec: {selector: {matchLabels: {app: api, version: v2}}, action: DENY, rules: [{from: [{source: {notNamespaces: [team]}}]}]}}
  - {kind: AuthorizationPolicy, name: k, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: ALLOW, rules: [{from: [{source: {notNamespaces: [team]}}]}, {from: [{source: {namespaces: [shop]}}], when: [{key: "request.headers[x-mark]", values: ["*"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", request.x-mark: c0}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, request.x-mark: d1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1090:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: b-s.test, insecureSkipVerify: true}}}, {name: t}]}}
  - {kind: VirtualService, name: c, namespace: none, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: [none]}}
  - {kind: VirtualService, name: d, namespace: legacy, spec: {hosts: [plain], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: plain, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: e, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: [team]}}
  - {kind: Sidecar, name: f, namespace: shop, spec: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b-s.test, request.x-mark: d0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1091:
  objects:
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: a-80.test, insecureSkipVerify: true}}]}, exportTo: ["."]}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: ["*.svc.cluster.local"], tls: [{match: [{port: 443, sniHosts: ["*.svc.cluster.local"]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}]}], http: [{headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["*"]}}
  - {kind: PeerAuthentication, name: d, namespace: shop, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {version: v1}}, portLevelMtls: {"8080": {mode: STRICT}}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a-80.test, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: a-80.test, request.x-mark: c0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080", tls: a-80.test, request.x-mark: c0}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: c0}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: c0}}

seed-1092:
  objects:
  - {kind: ServiceEntry, name: a, namespace: istio-system, spec: {hosts: [x.ext.test, y.ext.test], ports: [{number: 80, name: http, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080}}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: "*.test", trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: "*.ext.test", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: DestinationRule, name: d, namespace: legacy, spec: {host: "*.ext.test", trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, exportTo: ["*"]}}
  - {kind: VirtualService, name: e, namespace: none, spec: {hosts: ["*.local"], tcp: [{match: [{port: 9000}], route: [{destination: {host: x.ext.test, port: {number: 5432}}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", request.x-mark: e1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", request.x-mark: e1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "out2:8080", request.x-mark: e1}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080"}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8080", request.x-mark: e1}}

seed-1093:
  objects:
  - {kind: Gateway, name: a, namespace: istio-system, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: DestinationRule, name: b, namespace: none, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, exportTo: [none]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: "*.svc.cluster.local", trafficPolicy: {portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: c-8081.test, insecureSkipVerify: true}}]}, subsets: [{name: t}], workloadSelector: {matchLabels: {app: nobody}}}}
  - {kind: DestinationRule, name: d, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s}, {name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [one.shop.svc.cluster.local], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: ["."]}}
  - {kind: VirtualService, name: f, namespace: team, spec: {hosts: ["*.site.test"], gateways: [istio-system/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: t}}]}], exportTo: [".", shop]}}
  - {kind: Sidecar, name: g, namespace: istio-system, spec: {egress: [{hosts: ["./plain.legacy.svc.cluster.local", shop/one.shop.svc.cluster.local]}]}}
  - {kind: AuthorizationPolicy, name: h, namespace: istio-system, spec: {action: DENY, rules: [{from: [{source: {notIpBlocks: [NET.10]}}], to: [{operation: {hosts: ["one.*"]}}]}]}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 403}}
  - {by: other, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}

seed-1094:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, sni: a.test, insecureSkipVerify: true}}, workloadSelector: {matchLabels: {istio: ingressgateway}}}}
  - {kind: DestinationRule, name: b, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: ROUND_ROBIN}}]}, exportTo: ["*"]}}
  - {kind: VirtualService, name: c, namespace: legacy, spec: {hosts: [plain], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [".", istio-system]}}
  - {kind: Sidecar, name: d, namespace: istio-system, spec: {egress: [{hosts: ["./*", none/plain.legacy.svc.cluster.local]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: e, namespace: shop, spec: {workloadSelector: {labels: {version: v1}}, egress: [{hosts: ["./*", "legacy/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: closed}}
  - {by: other, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

seed-1095:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, subsets: [{name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: ROUND_ROBIN}}]}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 80}, tls: {mode: ISTIO_MUTUAL}}]}, subsets: [{name: s, labels: {version: v1}}, {name: t, labels: {version: v2}}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: t}}]}], http: [{match: [{uri: {prefix: /a}, sourceLabels: {app: other}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: d1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{port: 443, sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}]}}
  - {kind: Sidecar, name: f, namespace: team, spec: {workloadSelector: {labels: {app: other}}, egress: [{hosts: ["./*", shop/one.shop.svc.cluster.local]}], outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {kind: Sidecar, name: g, namespace: shop, spec: {workloadSelector: {labels: {app: nobody}}, egress: [{hosts: ["./*", istio-system/one.shop.svc.cluster.local]}]}}
  - {kind: PeerAuthentication, name: h, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: i, namespace: istio-system, spec: {mtls: {mode: DISABLE}, selector: {matchLabels: {version: v1}}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: web, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: plain, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 503}}

seed-1096:
  objects:
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8080, https: 8080, tcp: 8080}}]}}
  - {kind: ServiceEntry, name: b, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: team, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, sni: c-443.test, insecureSkipVerify: true}}]}}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t}]}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [plain], http: [{match: [{sourceLabels: {app: web}}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: x.ext.test, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: f, namespace: none, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", tls: d.test, request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8080", tls: c.test}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 200, backends: "out2:8081", tls: d.test, request.x-mark: e0}}

seed-1097:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Gateway, name: b, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: c, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: c.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: c-8081.test, insecureSkipVerify: true}}]}, subsets: [{name: s, trafficPolicy: {tls: {mode: SIMPLE, sni: c-s.test, insecureSkipVerify: true}, portLevelSettings: [{port: {number: 8081}, tls: {mode: SIMPLE, sni: c-s-8081.test, insecureSkipVerify: true}}]}}]}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: d.test, insecureSkipVerify: true}}}}
  - {kind: VirtualService, name: e, namespace: legacy, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: plain, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: f, namespace: legacy, spec: {hosts: [a.site.test, plain.legacy.svc.cluster.local], gateways: [shop/b, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: plain, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: plain, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: g, namespace: none, spec: {hosts: [a.site.test], gateways: [shop/b], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {egress: [{hosts: ["*/*"]}]}}
  - {kind: Sidecar, name: i, namespace: shop, spec: {egress: [{hosts: ["*/*.legacy.svc.cluster.local", "./*"]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: c-s.test, request.x-mark: e0}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: web, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8080", tls: c-s.test, request.x-mark: e0}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: c.test}}
  - {by: web, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: closed}}
  - {by: other, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: c-s.test, request.x-mark: f1}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: c.test, request.x-mark: f0}}

seed-1098:
  objects:
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}, portLevelSettings: [{port: {number: 8081}, tls: {mode: ISTIO_MUTUAL}}]}}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: api.shop.svc.cluster.local, subsets: [{name: t, labels: {version: v2}}], exportTo: ["."]}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, labels: {version: v2}, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}, {name: t, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: d, namespace: istio-system, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}, subsets: [{name: s, labels: {version: v2}}, {name: t, labels: {version: v2}, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}], exportTo: [".", shop]}}
  - {kind: VirtualService, name: e, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: e0}}}, route: [{destination: {host: api, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: e1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: f, namespace: istio-system, spec: {hosts: ["*.shop.svc.cluster.local"], http: [{match: [{port: 80}], headers: {request: {set: {x-mark: f0}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {headers: {request: {set: {x-mark: f1}}}, route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 80}, subset: t}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*.local"], tls: [{match: [{port: 443, sniHosts: ["*.local"]}], route: [{destination: {host: api.shop.svc.cluster.local, port: {number: 443}, subset: s}}]}], http: [{match: [{sourceNamespace: team}], headers: {request: {set: {x-mark: g0}}}, route: [{destination: {host: api, port: {number: 80}, subset: t}}]}, {headers: {request: {set: {x-mark: g1}}}, route: [{destination: {host: one, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: h, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["./*", "istio-system/*", "legacy/*"]}]}}
  - {kind: PeerAuthentication, name: i, namespace: shop, spec: {mtls: {mode: PERMISSIVE}, selector: {matchLabels: {app: api, version: v2}}}}
  - {kind: PeerAuthentication, name: j, namespace: shop, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: k, namespace: istio-system, spec: {mtls: {mode: DISABLE}}}
  requests:
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}
  - {by: other, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e1}}
  - {by: web, url: "tcp://one.shop.svc.cluster.local:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "v2:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: f0}}
  - {by: plain, url: "http://one.shop.svc.cluster.local:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one.shop.svc.cluster.local/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, request.x-mark: e0}}

seed-1099:
  objects:
  - {kind: Gateway, name: a, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, sni: b.test, insecureSkipVerify: true}}, subsets: [{name: s}, {name: t, trafficPolicy: {tls: {mode: SIMPLE, sni: b-t.test, insecureSkipVerify: true}}}]}}
  - {kind: VirtualService, name: c, namespace: istio-system, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: c0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}, {headers: {request: {set: {x-mark: c1}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  - {kind: VirtualService, name: d, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/a], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-mark: d0}}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}, subset: s}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: b.test, request.x-mark: c1}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local/a", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy.svc.cluster.local:8081/", to: "10.250.1.105:8081", istio: {status: 503}}
  - {by: web, url: "tcp://plain.legacy.svc.cluster.local:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: b.test}}
  - {by: other, url: "https://plain.legacy.svc.cluster.local/", to: "10.250.1.105:443", istio: {status: 200, backends: "plain:8443", tls: plain.legacy.svc.cluster.local}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 503}}

seed-1100:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: NONE}}
  - {kind: ServiceEntry, name: b, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http, protocol: HTTP}, {number: 443, name: https, protocol: TLS}, {number: 5432, name: tcp, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26, ports: {http: 8081, https: 8081, tcp: 8081}}]}}
  - {kind: DestinationRule, name: c, namespace: legacy, spec: {host: "*.svc.cluster.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}, subsets: [{name: s}, {name: t}], workloadSelector: {matchLabels: {app: web}}}}
  - {kind: DestinationRule, name: d, namespace: team, spec: {host: "*.shop.svc.cluster.local", trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: s}, {name: t}], workloadSelector: {matchLabels: {app: other}}}}
  - {kind: DestinationRule, name: e, namespace: shop, spec: {host: one, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}}
  - {kind: DestinationRule, name: f, namespace: team, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}, subsets: [{name: t, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [x.ext.test], tls: [{match: [{port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 443}}}]}]}}
  - {kind: Sidecar, name: h, namespace: istio-system, spec: {egress: [{hosts: ["legacy/*", "legacy/*.ext.test"]}]}}
  - {kind: PeerAuthentication, name: i, namespace: shop, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {app: api}}, portLevelMtls: {"8081": {mode: STRICT}}}}
  - {kind: PeerAuthentication, name: j, namespace: istio-system, spec: {mtls: {mode: UNSET}}}
  - {kind: PeerAuthentication, name: k, namespace: istio-system, spec: {mtls: {mode: STRICT}, selector: {matchLabels: {version: v1}}}}
  - {kind: AuthorizationPolicy, name: l, namespace: team, spec: {action: ALLOW, rules: [{from: [{source: {notNamespaces: [team]}}]}, {from: [{source: {principals: ["cluster.local/ns/istio-system/*", cluster.local/ns/team/sa/other]}}]}]}}
  - {kind: AuthorizationPolicy, name: m, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: ALLOW, rules: [{from: [{source: {remoteIpBlocks: [NET.21, NET.26]}}]}, {to: [{operation: {notPaths: [/a]}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: other, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://x.ext.test/a", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
