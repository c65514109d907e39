scope-own:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["./*"]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 200, backends: "other:8080"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 200, backends: "other:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-own-strict:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["./*"]}]}}
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 503}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-own-closed:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-root:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: istio-system, spec: {egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-host:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["*/plain.legacy.svc.cluster.local"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 502}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-short-host:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["./one"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}, rejected: true}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 200, backends: "other:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-wildcard:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["*/*.team.svc.cluster.local"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-nothing:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["~/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: closed}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: closed}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-no-egress:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-selector-no-egress:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: b, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, outboundTrafficPolicy: {mode: ALLOW_ANY}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 200, backends: "other:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-selector-inherits-mode:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: Sidecar, name: b, namespace: shop, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["./*"]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 200, backends: "other:8080"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 200, backends: "other:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-mesh-mode:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["./*"]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-empty-mode:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-empty-mode-closed-mesh:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-root-selector:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: istio-system, spec: {workloadSelector: {labels: {app: web}}, egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 200, backends: "other:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-port:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{port: {number: 80, protocol: HTTP, name: h}, hosts: ["team/*"]}, {hosts: ["./*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-only-port:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{port: {number: 80, protocol: HTTP, name: h}, hosts: ["*/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-route-leaves-scope:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-foreign-route:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["./*"]}]}}
  - {kind: VirtualService, name: a, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 200, backends: "other:8080"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 200, backends: "other:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-route-for-hidden-host:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-foreign-entry:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["./*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  - {kind: ServiceEntry, name: a, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-root-rule:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Sidecar, name: a, namespace: shop, spec: {egress: [{hosts: ["legacy/*"]}]}}
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: root.test}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 200, backends: "other:8080"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: root.test}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: pong, backends: "plain:9000", tls: root.test}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 200, backends: "other:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

scope-default-service-export:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"defaultServiceExportTo": ["."], "outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 502}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 502}}
  - {by: web, url: "tcp://plain.legacy:9000/", to: "10.250.1.105:9000", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 502}}
  - {by: web, url: "http://x:8080/", to: "NET.21:8080", istio: {status: 502}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}

scope-ingress:
  objects:
  - {kind: Sidecar, name: a, namespace: shop, spec: {workloadSelector: {labels: {app: api}}, ingress: [{port: {number: 8080, protocol: HTTP, name: h}, defaultEndpoint: "127.0.0.1:8999"}, {port: {number: 8888, protocol: HTTP, name: i}, defaultEndpoint: "127.0.0.1:8999"}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8999", mtls: true}}
  - {by: plain, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8999"}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8999"}}
