teams-root-sidecar-team-vs:
  objects:
  - {name: a, kind: Sidecar, namespace: istio-system, spec: {egress: [{hosts: ["./*", "istio-system/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {name: b, kind: VirtualService, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{route: [{destination: {host: other.team.svc.cluster.local, port: {number: 80}}}]}]}}
  - {name: c, kind: VirtualService, namespace: shop, spec: {hosts: [two.shop.svc.cluster.local], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: web, url: "http://two.shop/", to: "10.250.1.103:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://two.shop/", to: "10.250.1.103:80", istio: {status: 502}}

teams-root-sidecar-inherit:
  objects:
  - {name: a, kind: Sidecar, namespace: istio-system, spec: {egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {name: b, kind: Sidecar, namespace: team, spec: {outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  - {name: c, kind: ServiceEntry, namespace: team, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  requests:
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: pay.ext.test}}

teams-root-sidecar-egress:
  objects:
  - {name: a, kind: Sidecar, namespace: istio-system, spec: {egress: [{hosts: ["./*"]}]}}
  - {name: b, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: gw, kind: Gateway, namespace: shop, spec: {selector: {istio: egressgateway}, servers: [{port: {number: 443, name: p, protocol: TLS}, hosts: [pay.ext.test], tls: {mode: PASSTHROUGH}}]}}
  - {name: d, kind: VirtualService, namespace: shop, spec: {hosts: [pay.ext.test], gateways: [mesh, gw], tls: [{route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 443}}}], match: [{gateways: [mesh], sniHosts: [pay.ext.test]}]}, {route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}], match: [{gateways: [gw], sniHosts: [pay.ext.test]}]}]}}
  requests:
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:8443", tls: pay.ext.test}}
  - {by: other, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: pay.ext.test}}

teams-mesh-rule-mutual:
  objects:
  - {name: a, kind: DestinationRule, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {name: b, kind: DestinationRule, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: DISABLE}}}}
  - {name: gw, kind: Gateway, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p, protocol: HTTP}, hosts: ["*"]}]}}
  - {name: d, kind: VirtualService, namespace: shop, spec: {hosts: [a.site.test], gateways: [gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out1, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

teams-mesh-rule-tls-pool:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: b, kind: DestinationRule, namespace: istio-system, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: root.test, insecureSkipVerify: true}}}}
  - {name: c, kind: DestinationRule, namespace: team, spec: {host: pay.ext.test, trafficPolicy: {connectionPool: {tcp: {maxConnections: 50}}}}}
  - {name: gw, kind: Gateway, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p, protocol: HTTP}, hosts: ["*"]}]}}
  - {name: e, kind: VirtualService, namespace: shop, spec: {hosts: [a.site.test], gateways: [gw], http: [{route: [{destination: {host: pay.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: root.test}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443"}}
  - {by: out1, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:443", tls: root.test}}

teams-rule-newer-private:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: pay.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: old.test, insecureSkipVerify: true}}}}
  - {name: c, kind: DestinationRule, namespace: shop, spec: {host: pay.ext.test, trafficPolicy: {connectionPool: {tcp: {maxConnections: 50}}}, exportTo: ["."]}}
  - {name: gw, kind: Gateway, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p, protocol: HTTP}, hosts: ["*"]}]}}
  - {name: e, kind: VirtualService, namespace: shop, spec: {hosts: [a.site.test], gateways: [gw], http: [{route: [{destination: {host: pay.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443"}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: old.test}}
  - {by: out1, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:443", tls: old.test}}

teams-rule-star-vs-unset:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: pay.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: old.test, insecureSkipVerify: true}}, exportTo: ["*"]}}
  - {name: c, kind: DestinationRule, namespace: shop, spec: {host: pay.ext.test, trafficPolicy: {connectionPool: {tcp: {maxConnections: 50}}}}}
  - {name: gw, kind: Gateway, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p, protocol: HTTP}, hosts: ["*"]}]}}
  - {name: e, kind: VirtualService, namespace: shop, spec: {hosts: [a.site.test], gateways: [gw], http: [{route: [{destination: {host: pay.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443"}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443"}}
  - {by: out1, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "out2:443"}}

teams-egress-late:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: gw, kind: Gateway, namespace: shop, spec: {selector: {istio: egressgateway}, servers: [{port: {number: 443, name: p, protocol: TLS}, hosts: [pay.ext.test], tls: {mode: PASSTHROUGH}}]}}
  - {name: c, kind: VirtualService, namespace: shop, spec: {hosts: [pay.ext.test], gateways: [mesh, gw], tls: [{route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 443}}}], match: [{gateways: [mesh], sniHosts: [pay.ext.test]}]}, {route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}], match: [{gateways: [gw], sniHosts: [pay.ext.test]}]}]}}
  requests:
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", pause: 5.5, istio: {status: 200, backends: "plain:8443", tls: pay.ext.test}}
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", pause: 0.4, istio: {status: 200, backends: "plain:8443", tls: pay.ext.test}}

teams-egress-team-tcp443:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: b, kind: ServiceEntry, namespace: team, spec: {hosts: [t.test], ports: [{number: 443, name: p443, protocol: TCP}], resolution: NONE}}
  - {name: gw, kind: Gateway, namespace: shop, spec: {selector: {istio: egressgateway}, servers: [{port: {number: 443, name: p, protocol: TLS}, hosts: [pay.ext.test], tls: {mode: PASSTHROUGH}}]}}
  - {name: d, kind: VirtualService, namespace: shop, spec: {hosts: [pay.ext.test], gateways: [mesh, gw], tls: [{route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 443}}}], match: [{gateways: [mesh], sniHosts: [pay.ext.test]}]}, {route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}], match: [{gateways: [gw], sniHosts: [pay.ext.test]}]}]}}
  requests:
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:8443", tls: pay.ext.test}}
  - {by: other, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:8443", tls: pay.ext.test}}
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", pause: 0.4, istio: {status: 200, backends: "plain:8443", tls: pay.ext.test}}

teams-egress-team-cidr:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 443, name: p443, protocol: TLS}, {number: 80, name: p80, protocol: HTTP, targetPort: 443}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: pay.ext.test, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: s.test, insecureSkipVerify: true}}]}}}
  - {name: c, kind: ServiceEntry, namespace: team, spec: {hosts: [t.test], ports: [{number: 443, name: p443, protocol: TCP}, {number: 80, name: p80, protocol: TCP}], resolution: NONE, addresses: [NET.0/24]}}
  - {name: gw, kind: Gateway, namespace: shop, spec: {selector: {istio: egressgateway}, servers: [{port: {number: 443, name: p, protocol: TLS}, hosts: [pay.ext.test], tls: {mode: PASSTHROUGH}}]}}
  - {name: e, kind: VirtualService, namespace: shop, spec: {hosts: [pay.ext.test], gateways: [mesh, gw], tls: [{route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 443}}}], match: [{gateways: [mesh], sniHosts: [pay.ext.test]}]}, {route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}], match: [{gateways: [gw], sniHosts: [pay.ext.test]}]}]}}
  requests:
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: pay.ext.test}}
  - {by: other, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: pay.ext.test}}
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}

teams-team-tcp80:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: pay.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: s.test, insecureSkipVerify: true}}}}
  - {name: c, kind: ServiceEntry, namespace: team, spec: {hosts: [t.test], ports: [{number: 80, name: p80, protocol: TCP}], resolution: NONE}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: s.test}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: s.test}}
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", pause: 0.4, istio: {status: 200, backends: "out2:443", tls: s.test}}

teams-egress-no-subset:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: gw, kind: Gateway, namespace: shop, spec: {selector: {istio: egressgateway}, servers: [{port: {number: 443, name: p, protocol: TLS}, hosts: [pay.ext.test], tls: {mode: PASSTHROUGH}}]}}
  - {name: c, kind: VirtualService, namespace: shop, spec: {hosts: [pay.ext.test], gateways: [mesh, gw], tls: [{route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 443}, subset: "no"}}], match: [{gateways: [mesh], sniHosts: [pay.ext.test]}]}, {route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}], match: [{gateways: [gw], sniHosts: [pay.ext.test]}]}]}}
  requests:
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: closed}}

teams-egress-team-duplicate:
  objects:
  - {name: a, kind: ServiceEntry, namespace: team, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}], resolution: STATIC, exportTo: ["."], endpoints: [{address: NET.24}]}}
  - {name: b, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: c, kind: DestinationRule, namespace: shop, spec: {host: pay.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: s.test, insecureSkipVerify: true}}}}
  - {name: gw, kind: Gateway, namespace: shop, spec: {selector: {istio: egressgateway}, servers: [{port: {number: 80, name: p, protocol: HTTP}, hosts: [pay.ext.test]}]}}
  - {name: e, kind: VirtualService, namespace: shop, spec: {hosts: [pay.ext.test], gateways: [mesh, gw], http: [{route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 80}}}], match: [{gateways: [mesh]}]}, {route: [{destination: {host: pay.ext.test, port: {number: 80}}}], match: [{gateways: [gw]}], headers: {request: {set: {x-via: eg}}}}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: s.test, request.x-via: eg}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: s.test, request.x-via: eg}}

teams-egress-team-duplicate-public:
  objects:
  - {name: a, kind: ServiceEntry, namespace: team, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.24}]}}
  - {name: b, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: c, kind: DestinationRule, namespace: shop, spec: {host: pay.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: s.test, insecureSkipVerify: true}}}}
  - {name: gw, kind: Gateway, namespace: shop, spec: {selector: {istio: egressgateway}, servers: [{port: {number: 80, name: p, protocol: HTTP}, hosts: [pay.ext.test]}]}}
  - {name: e, kind: VirtualService, namespace: shop, spec: {hosts: [pay.ext.test], gateways: [mesh, gw], http: [{route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 80}}}], match: [{gateways: [mesh]}]}, {route: [{destination: {host: pay.ext.test, port: {number: 80}}}], match: [{gateways: [gw]}], headers: {request: {set: {x-via: eg}}}}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: s.test, request.x-via: eg}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: s.test, request.x-via: eg}}

teams-egress-team-duplicate-named:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: pay.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: s.test, insecureSkipVerify: true}}}}
  - {name: c, kind: ServiceEntry, namespace: team, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}], resolution: STATIC, exportTo: [".", istio-system], endpoints: [{address: NET.24}]}}
  - {name: gw, kind: Gateway, namespace: shop, spec: {selector: {istio: egressgateway}, servers: [{port: {number: 80, name: p, protocol: HTTP}, hosts: [pay.ext.test]}]}}
  - {name: e, kind: VirtualService, namespace: shop, spec: {hosts: [pay.ext.test], gateways: [mesh, gw], http: [{route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 80}}}], match: [{gateways: [mesh]}]}, {route: [{destination: {host: pay.ext.test, port: {number: 80}}}], match: [{gateways: [gw]}], headers: {request: {set: {x-via: eg}}}}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "plain:80", request.x-via: eg}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "plain:80", request.x-via: eg}}

teams-egress-no-secret:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: pay.ext.test, trafficPolicy: {tls: {mode: MUTUAL, credentialName: "no"}}}}
  - {name: gw, kind: Gateway, namespace: shop, spec: {selector: {istio: egressgateway}, servers: [{port: {number: 80, name: p, protocol: HTTP}, hosts: [pay.ext.test]}]}}
  - {name: d, kind: VirtualService, namespace: shop, spec: {hosts: [pay.ext.test], gateways: [mesh, gw], http: [{route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 80}}}], match: [{gateways: [mesh]}]}, {route: [{destination: {host: pay.ext.test, port: {number: 80}}}], match: [{gateways: [gw]}], headers: {request: {set: {x-via: eg}}}}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 503}}

teams-tcp-two-teams:
  objects:
  - {name: istio, kind: ConfigMap, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {name: b, kind: ServiceEntry, namespace: team, spec: {hosts: [a.db.test], ports: [{number: 5432, name: p5432, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.24}]}}
  - {name: c, kind: ServiceEntry, namespace: shop, spec: {hosts: [z.db.test], ports: [{number: 5432, name: p5432, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  requests:
  - {by: web, url: "tcp://db:5432/", to: "NET.25:5432", istio: {status: pong, backends: "plain:5432"}}
  - {by: other, url: "tcp://db:5432/", to: "NET.25:5432", istio: {status: pong, backends: "plain:5432"}}

teams-tcp-none-vs-static:
  objects:
  - {name: istio, kind: ConfigMap, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {name: b, kind: ServiceEntry, namespace: shop, spec: {hosts: [z.db.test], ports: [{number: 8443, name: p8443, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: c, kind: DestinationRule, namespace: shop, spec: {host: z.db.test, trafficPolicy: {tls: {mode: SIMPLE, sni: db.test, insecureSkipVerify: true}}}}
  - {name: d, kind: ServiceEntry, namespace: team, spec: {hosts: [a.db.test], ports: [{number: 8443, name: p8443, protocol: TCP}], resolution: NONE}}
  requests:
  - {by: web, url: "http://db:8443/", to: "NET.25:8443", istio: {status: 200, backends: "out1:8443"}}
  - {by: other, url: "http://db:8443/", to: "NET.25:8443", istio: {status: 200, backends: "out1:8443"}}

teams-tcp-own-endpoint-tls:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [z.db.test], ports: [{number: 5432, name: p5432, protocol: TCP, targetPort: 443}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: z.db.test, trafficPolicy: {tls: {mode: SIMPLE, sni: db.test, insecureSkipVerify: true}}}}
  requests:
  - {by: web, url: "http://db:5432/", to: "NET.26:5432", istio: {status: 200, backends: "out2:443", tls: db.test}}
  - {by: other, url: "http://db:5432/", to: "NET.26:5432", istio: {status: 200, backends: "out2:443", tls: db.test}}

teams-tcp-missing-destination:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [z.db.test], ports: [{number: 5432, name: p5432, protocol: TCP}], resolution: NONE}}
  - {name: b, kind: VirtualService, namespace: shop, spec: {hosts: [z.db.test], tcp: [{route: [{destination: {host: no.test, port: {number: 5432}}}]}]}}
  requests:
  - {by: web, url: "tcp://db:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: other, url: "tcp://db:5432/", to: "NET.25:5432", istio: {status: closed}}

teams-team-claims-vip:
  objects:
  - {name: a, kind: ServiceEntry, namespace: team, spec: {hosts: [t.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 9000, name: p9000, protocol: TCP}, {number: 5432, name: p5432, protocol: TCP}], resolution: STATIC, addresses: ["10.250.1.102"], endpoints: [{address: NET.26}]}}
  requests:
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: other, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "tcp://one:5432/", to: "10.250.1.102:5432", istio: {status: pong, backends: "out2:5432"}}
  - {by: other, url: "tcp://one:5432/", to: "10.250.1.102:5432", istio: {status: pong, backends: "out2:5432"}}

teams-wildcard-team-vs:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: w.test, insecureSkipVerify: true}}}}
  - {name: c, kind: VirtualService, namespace: team, spec: {hosts: [pay.ext.test], tcp: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: w.test}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: w.test}}

teams-deny-wildcard:
  objects:
  - {name: a, kind: AuthorizationPolicy, namespace: shop, spec: {action: DENY, rules: [{from: [{source: {namespaces: ["t*m*"]}}], when: [{key: "request.headers[x-rule]", values: ["0"]}]}, {from: [{source: {principals: ["*/ns/team/sa/*"]}}], when: [{key: "request.headers[x-rule]", values: ["1"]}]}, {from: [{source: {principals: ["cluster.*"]}}], when: [{key: "request.headers[x-rule]", values: ["2"]}]}, {from: [{source: {notPrincipals: ["*/sa/web"]}}], when: [{key: "request.headers[x-rule]", values: ["3"]}]}, {from: [{source: {namespaces: ["*other"]}}], when: [{key: "request.headers[x-rule]", values: ["4"]}]}, {to: [{operation: {hosts: ["*.SHOP"]}}], when: [{key: "request.headers[x-rule]", values: ["5"]}]}, {to: [{operation: {paths: ["/{*}/b/{**}"]}}], when: [{key: "request.headers[x-rule]", values: ["6"]}]}, {from: [{source: {principals: ["*local/ns/team/sa/other"]}}], when: [{key: "request.headers[x-rule]", values: ["7"]}]}]}}
  requests:
  - {by: web, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 0"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 0"], istio: {status: 403}}
  - {by: web, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 1"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 1"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 2"], istio: {status: 403}}
  - {by: other, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 2"], istio: {status: 403}}
  - {by: web, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 3"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 3"], istio: {status: 403}}
  - {by: web, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 4"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 4"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 5"], istio: {status: 403}}
  - {by: other, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 5"], istio: {status: 403}}
  - {by: web, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 6"], istio: {status: 403}}
  - {by: other, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 6"], istio: {status: 403}}
  - {by: web, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 7"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/a/b/", to: "10.250.1.102:80", headers: ["x-rule: 7"], istio: {status: 403}}

teams-port-none:
  objects:
  - {name: a, kind: Sidecar, namespace: shop, spec: {egress: [{port: {number: 9000, protocol: TCP, name: p}, hosts: ["~/*"]}, {port: {number: 80, protocol: HTTP, name: p}, hosts: ["~/*"]}, {hosts: ["*/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 502}}

teams-port-vs-import:
  objects:
  - {name: a, kind: Sidecar, namespace: shop, spec: {egress: [{port: {number: 80, protocol: HTTP, name: p}, hosts: ["./*"]}, {hosts: ["*/*"]}]}}
  - {name: b, kind: VirtualService, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{route: [{destination: {host: other.team.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "other:8080", mtls: true}}

teams-wildcard-vs-self:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}], resolution: NONE}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: w.test, insecureSkipVerify: true}}}}
  - {name: c, kind: VirtualService, namespace: team, spec: {hosts: [pay.ext.test], http: [{route: [{destination: {host: pay.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 503}}

teams-wildcard-vs-8080:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 8080, name: p8080, protocol: HTTP, targetPort: 443}], resolution: NONE}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, sni: w.test, insecureSkipVerify: true}}}}
  - {name: c, kind: VirtualService, namespace: team, spec: {hosts: [pay.ext.test], http: [{route: [{destination: {host: other.team.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://pay.ext.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:443", tls: w.test}}
  - {by: other, url: "http://pay.ext.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:443", tls: w.test}}

teams-wildcard-vs-private:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 8080, name: p8080, protocol: HTTP}], resolution: NONE}}
  - {name: b, kind: VirtualService, namespace: shop, spec: {hosts: [pay.ext.test], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {name: c, kind: ServiceEntry, namespace: team, spec: {hosts: [pay.ext.test], ports: [{number: 5432, name: p5432, protocol: TCP}], resolution: STATIC, exportTo: ["."], endpoints: [{address: NET.26}]}}
  requests:
  - {by: web, url: "http://pay.ext.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}
  - {by: other, url: "http://pay.ext.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}

teams-registry-only-vs-self:
  objects:
  - {name: istio, kind: ConfigMap, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {name: b, kind: VirtualService, namespace: team, spec: {hosts: [pay.ext.test], http: [{route: [{destination: {host: pay.ext.test, port: {number: 80}}}]}], tls: [{route: [{destination: {host: pay.ext.test, port: {number: 443}}}], match: [{sniHosts: [pay.ext.test]}]}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: other, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: closed}}

teams-registry-only-vs-hidden:
  objects:
  - {name: istio, kind: ConfigMap, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {name: b, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: NONE, exportTo: ["."]}}
  - {name: c, kind: VirtualService, namespace: shop, spec: {hosts: [pay.ext.test], http: [{route: [{destination: {host: pay.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: pay.ext.test}}
  - {by: other, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: closed}}

teams-hidden-tls:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}], resolution: NONE, exportTo: ["."]}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: pay.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: s.test, insecureSkipVerify: true}}}}
  - {name: c, kind: VirtualService, namespace: shop, spec: {hosts: [pay.ext.test], http: [{route: [{destination: {host: pay.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:443", tls: s.test}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 503}}

teams-named-vs-root:
  objects:
  - {name: a, kind: ServiceEntry, namespace: istio-system, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: b, kind: DestinationRule, namespace: istio-system, spec: {host: pay.ext.test, trafficPolicy: {tls: {mode: SIMPLE, sni: s.test, insecureSkipVerify: true}}, exportTo: ["*"]}}
  - {name: c, kind: ServiceEntry, namespace: team, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}], resolution: STATIC, exportTo: [shop], endpoints: [{address: NET.24}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "plain:80", tls: s.test}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: s.test}}

teams-two-entries-exports:
  objects:
  - {name: istio, kind: ConfigMap, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {name: b, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: c, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 443, name: p443, protocol: TLS}], resolution: STATIC, exportTo: ["."], endpoints: [{address: NET.26}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: pay.ext.test}}
  - {by: other, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: closed}}

teams-two-entries-addresses:
  objects:
  - {name: istio, kind: ConfigMap, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {name: b, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 443, name: p443, protocol: TLS}], resolution: NONE, addresses: [NET.26]}}
  - {name: c, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 443, name: p443, protocol: TLS}], resolution: NONE}}
  requests:
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: pay.ext.test}}
  - {by: other, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: pay.ext.test}}

teams-tcp-http-same-port:
  objects:
  - {name: istio, kind: ConfigMap, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {name: b, kind: ServiceEntry, namespace: shop, spec: {hosts: [db.test], ports: [{number: 8080, name: p8080, protocol: TCP}], resolution: NONE}}
  - {name: c, kind: ServiceEntry, namespace: team, spec: {hosts: [pay.ext.test], ports: [{number: 8080, name: p8080, protocol: HTTP}], resolution: NONE}}
  requests:
  - {by: web, url: "http://db.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://db.test:8080/", to: "NET.25:8080", istio: {status: 502}}

teams-tcp-tls-team-http:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [db.test], ports: [{number: 5432, name: p5432, protocol: TCP, targetPort: 443}], resolution: NONE}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: db.test, trafficPolicy: {tls: {mode: SIMPLE, sni: db.test, insecureSkipVerify: true}}}}
  - {name: c, kind: ServiceEntry, namespace: team, spec: {hosts: [pay.ext.test], ports: [{number: 5432, name: p5432, protocol: HTTP}], resolution: NONE}}
  requests:
  - {by: web, url: "http://db.test:5432/", to: "NET.25:5432", istio: {status: 200, backends: "out1:5432"}}
  - {by: other, url: "http://db.test:5432/", to: "NET.25:5432", istio: {status: 200, backends: "out1:5432"}}

teams-tcp-tls-8080:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [db.test], ports: [{number: 8080, name: p8080, protocol: TCP, targetPort: 443}], resolution: NONE}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: db.test, trafficPolicy: {tls: {mode: SIMPLE, sni: db.test, insecureSkipVerify: true}}}}
  requests:
  - {by: web, url: "http://db.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}
  - {by: other, url: "http://db.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}

teams-san-trust-domain:
  objects:
  - {name: a, kind: DestinationRule, namespace: shop, spec: {host: one.shop.svc.cluster.local, trafficPolicy: {tls: {mode: ISTIO_MUTUAL, subjectAltNames: ["spiffe://cluster.local/ns/shop/sa/api"]}}}}
  requests:
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

teams-tcp-oldest:
  objects:
  - {name: istio, kind: ConfigMap, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {name: b, kind: ServiceEntry, namespace: team, spec: {hosts: [z.db.test], ports: [{number: 5432, name: p5432, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: c, kind: ServiceEntry, namespace: team, spec: {hosts: [a.db.test], ports: [{number: 5432, name: p5432, protocol: TCP}], resolution: STATIC, endpoints: [{address: NET.24}]}}
  requests:
  - {by: web, url: "tcp://db:5432/", to: "NET.25:5432", istio: {status: pong, backends: "plain:5432"}}
  - {by: other, url: "tcp://db:5432/", to: "NET.25:5432", istio: {status: pong, backends: "plain:5432"}}

teams-alias-mutual:
  objects:
  - {name: a, kind: Service, namespace: shop, spec: {type: ExternalName, externalName: pay.ext.test}}
  - {name: b, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}], resolution: NONE}}
  - {name: c, kind: DestinationRule, namespace: istio-system, spec: {host: "*", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 503}}

teams-wildcard-egress-team-exact:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 443, name: p443, protocol: TLS}], resolution: NONE}}
  - {name: b, kind: VirtualService, namespace: shop, spec: {hosts: ["*.ext.test"], tls: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}], match: [{sniHosts: ["*.ext.test"]}]}]}}
  - {name: c, kind: VirtualService, namespace: team, spec: {hosts: [pay.ext.test], tls: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}], match: [{sniHosts: [pay.ext.test], sourceNamespace: team}]}]}}
  - {name: d, kind: ServiceEntry, namespace: team, spec: {hosts: [y.ext.test], ports: [{number: 443, name: p443, protocol: TLS}], resolution: NONE, addresses: [NET.0/24], exportTo: ["."]}}
  requests:
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:8443", tls: pay.ext.test}}
  - {by: other, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:8443", tls: pay.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:8443", tls: y.ext.test}}
  - {by: other, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:8443", tls: y.ext.test}}

teams-unlisted-cidr:
  objects:
  - {name: a, kind: Sidecar, namespace: istio-system, spec: {egress: [{hosts: ["./*"]}]}}
  - {name: b, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: c, kind: DestinationRule, namespace: shop, spec: {host: pay.ext.test, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: s.test, insecureSkipVerify: true}}]}}}
  - {name: d, kind: ServiceEntry, namespace: team, spec: {hosts: [t.test], ports: [{number: 443, name: p443, protocol: TCP}, {number: 80, name: p80, protocol: TCP}], resolution: NONE, addresses: [NET.25]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: s.test}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: pay.ext.test}}
  - {by: other, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: pay.ext.test}}

teams-other-port-cidr:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: pay.ext.test, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, sni: s.test, insecureSkipVerify: true}}]}}}
  - {name: c, kind: ServiceEntry, namespace: team, spec: {hosts: [t.test], ports: [{number: 5432, name: p5432, protocol: TCP}], resolution: NONE, addresses: [NET.0/24]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: s.test}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: s.test}}
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: pay.ext.test}}
  - {by: other, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: pay.ext.test}}
  - {by: web, url: "http://u.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}
  - {by: other, url: "http://u.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}
