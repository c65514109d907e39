destinations:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two}}]}, {match: [{uri: {prefix: /b}}], route: [{destination: {host: one}}]}, {match: [{uri: {prefix: /c}}], route: [{destination: {host: two, port: {number: 8080}}}]}, {match: [{uri: {prefix: /d}}], route: [{destination: {host: two.shop, port: {number: 80}}}]}, {match: [{uri: {prefix: /e}}], route: [{destination: {host: two.shop.svc, port: {number: 80}}}]}, {match: [{uri: {prefix: /f}}], route: [{destination: {host: api, port: {number: 80}, subset: v2}}]}, {match: [{uri: {prefix: /g}}], route: [{destination: {host: api, port: {number: 80}, subset: v9}}]}, {match: [{uri: {prefix: /h}}], route: [{destination: {host: one}}, {destination: {host: two}, weight: 5}]}, {match: [{uri: {prefix: /i}}], route: [{destination: {host: two, port: {number: 80}}, weight: 0}]}, {match: [{uri: {prefix: /j}}], route: [{destination: {host: one, port: {number: 9000}}}]}, {match: [{uri: {prefix: /k}}], route: [{destination: {host: web}}]}, {match: [{uri: {prefix: /l}}], route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {match: [{uri: {prefix: /m}}], route: [{destination: {host: one, port: {number: 7070}}}]}, {match: [{uri: {prefix: /n}}], route: [{destination: {host: two.shop.svc.cluster.local., port: {number: 80}}}]}, {match: [{uri: {prefix: /o}}], route: [{destination: {host: other, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, subsets: [{name: v1, labels: {version: v1}}, {name: v2, labels: {version: v2}}]}}
  requests:
  - {by: web, url: "http://one:8081/a", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: web, url: "http://one:8081/b", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/b", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/c", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/c", to: "NET.10:8080", istio: {status: 503}}
  - {by: web, url: "http://one/d", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/d", to: "NET.10:8080", istio: {status: 503}}
  - {by: web, url: "http://one/e", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/e", to: "NET.10:8080", istio: {status: 503}}
  - {by: web, url: "http://one/f", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/f", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/g", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/g", to: "NET.10:8080", istio: {status: 503}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/i", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/i", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/j", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:9000"}}
  - {by: out2, url: "http://a.site.test/j", to: "NET.10:8080", istio: {status: 200, backends: "v1:9000"}}
  - {by: web, url: "http://one/k", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/k", to: "NET.10:8080", istio: {status: 200, backends: "web:8080", mtls: true}}
  - {by: web, url: "http://one/l", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/l", to: "NET.10:8080", istio: {status: 503}}
  - {by: web, url: "http://one/m", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:7070", mtls: true, proto: h2}}
  - {by: out2, url: "http://a.site.test/m", to: "NET.10:8080", istio: {status: 200, backends: "v1:7070", mtls: true, proto: h2}}
  - {by: web, url: "http://one/n", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/n", to: "NET.10:8080", istio: {status: 503}}
  - {by: web, url: "http://one/o", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/o", to: "NET.10:8080", istio: {status: 503}}

vs-short-foreign:
  objects:
  - {kind: VirtualService, name: a, namespace: team, spec: {hosts: [one], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

vs-partial:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}

vs-foreign:
  objects:
  - {kind: VirtualService, name: a, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}

vs-wildcard:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: ["*.shop.svc.cluster.local"], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}

vs-wildcard-and-exact:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: ["*.shop.svc.cluster.local"], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: b, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}

vs-two-wildcards:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: ["*.cluster.local"], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: b, namespace: shop, spec: {hosts: ["*.shop.svc.cluster.local"], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}

vs-two:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{match: [{uri: {prefix: /x}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: b, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 404}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 404}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 404}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 404}}

vs-client-namespace:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: b, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}

vs-service-namespace:
  objects:
  - {kind: VirtualService, name: a, namespace: legacy, spec: {hosts: [one.shop.svc.cluster.local], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: b, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}

vs-private:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}

vs-export-other:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [team]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

vs-private-and-public:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: b, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}

vs-default-private:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"defaultVirtualServiceExportTo": ["."]}'}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}

vs-gateway-only:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [one], gateways: [shop/gw], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

vs-private-wildcard:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: b, namespace: team, spec: {hosts: ["*.shop.svc.cluster.local"], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}

vs-address:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: ["10.250.1.102"], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

vs-unregistered-host:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [x.ext.test], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}
  - {by: web, url: "http://x.ext.test:8888/", to: "NET.25:8888", istio: {status: 200, backends: "out1:8888"}}
  - {by: web, url: "http://x.ext.test/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}

vs-unregistered-with-service:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [x.ext.test, one], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://x.ext.test:8081/", to: "NET.25:8081", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://x.ext.test:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", mtls: true}}

vs-unregistered-wildcard:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: ["*.ext.test"], http: [{directResponse: {status: 403}}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 403}}
  - {by: web, url: "http://x.else.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}

vs-http-on-other-ports:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{directResponse: {status: 418}}]}}
  requests:
  - {by: web, url: "http://one:9000/", to: "10.250.1.102:9000", istio: {status: 200, backends: "v1:9000"}}
  - {by: web, url: "http://one:8090/", to: "10.250.1.102:8090", istio: {status: 418}}
  - {by: web, url: "http://one:7070/", to: "10.250.1.102:7070", version: "2", istio: {status: 418}}
  - {by: web, url: "https://one/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one}}
  - {by: web, url: "http://one/", to: "NET.22:8080", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://x.test/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://x.test:8090/", to: "10.250.1.102:8090", istio: {status: 418}}

vs-tcp:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, subsets: [{name: v1, labels: {version: v1}}, {name: v2, labels: {version: v2}}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], tcp: [{match: [{port: 9000, sourceLabels: {app: web}}], route: [{destination: {host: api, port: {number: 9000}, subset: v2}}]}, {match: [{port: 8090}], route: [{destination: {host: api, port: {number: 9000}, subset: v2}}]}]}}
  requests:
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v2:9000"}}
  - {by: other, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "tcp://one:3306/", to: "10.250.1.102:3306", istio: {status: pong, backends: "v1:3306"}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one:8090/", to: "10.250.1.102:8090", istio: {status: 200, backends: "v1:8090"}}
  - {by: web, url: "tcp://one:8090/", to: "10.250.1.102:8090", istio: {status: pong, backends: "v2:9000"}}

vs-tcp-all-ports:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], tcp: [{route: [{destination: {host: plain.legacy.svc.cluster.local}}]}]}}
  requests:
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "https://one/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one}}
  - {by: web, url: "http://one:8090/", to: "10.250.1.102:8090", istio: {status: 200, backends: "v1:8090"}}

vs-tls:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], tls: [{match: [{sniHosts: [one.shop.svc.cluster.local]}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 443}}}]}]}}
  requests:
  - {by: web, url: "https://one.shop.svc.cluster.local/", to: "10.250.1.102:443", istio: {status: 200, backends: "plain:8443", tls: one.shop.svc.cluster.local}}
  - {by: web, url: "https://one/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one}}

vs-http-and-tcp-objects:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: b, namespace: shop, spec: {hosts: [one], tcp: [{match: [{port: 9000}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "plain:9000"}}

vs-one-per-port:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{match: [{port: 80}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: b, namespace: shop, spec: {hosts: [one], http: [{match: [{port: 8081}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "plain:8080"}}

delegate-narrower:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], delegate: {name: d, namespace: team}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {http: [{match: [{uri: {prefix: /a/b}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/a/b/c", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b/c", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}

delegate-outside:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], delegate: {name: d, namespace: team}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {http: [{match: [{uri: {prefix: /z}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /a/b}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/a/b/c", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b/c", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}

delegate-wider:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a/b}}], delegate: {name: d, namespace: team}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b/c", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b/c", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}

delegate-slash:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], delegate: {name: d, namespace: team}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {http: [{match: [{uri: {prefix: /}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b/c", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b/c", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}

delegate-regex-child:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], delegate: {name: d, namespace: team}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {http: [{match: [{uri: {regex: "/a/b.*"}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b/c", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b/c", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}

delegate-regex-root:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {regex: "/a.*"}}], delegate: {name: d, namespace: team}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {http: [{match: [{uri: {prefix: /a/b}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://one/a/b/c", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/a/b/c", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "plain:8080"}}

delegate-header:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{headers: {x-k: {exact: v}}}], delegate: {name: d, namespace: team}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b/c", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b/c", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}

delegate-partly-outside:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], delegate: {name: d, namespace: team}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {http: [{match: [{uri: {prefix: /a/b}}, {uri: {prefix: /z}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b/c", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b/c", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}

delegate-two-root-matches:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}, {uri: {prefix: /z}}], delegate: {name: d, namespace: team}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {http: [{match: [{uri: {prefix: /a/b}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /z}}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/a/b/c", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b/c", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}

delegate-missing:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], delegate: {name: d, namespace: team}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b/c", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b/c", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}

delegate-private:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], delegate: {name: d, namespace: team}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b/c", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b/c", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}

delegate-short-name:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], delegate: {name: d, namespace: team}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {http: [{route: [{destination: {host: other, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: web, url: "http://one/a/b/c", to: "10.250.1.102:80", istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b/c", to: "NET.10:8080", istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "other:8080", mtls: true}}

delegate-inherit:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], rewrite: {uri: /n}, headers: {request: {set: {x-r: root}}}, delegate: {name: d, namespace: team}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {http: [{match: [{uri: {prefix: /a/b}}], headers: {response: {set: {x-d: d}}}, route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, path: /n, request.x-r: root}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true, path: /n, request.x-r: root}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, path: /n, response.x-d: d}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true, path: /n, response.x-d: d}}
  - {by: web, url: "http://one/a/b/c", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true, path: /n/c, response.x-d: d}}
  - {by: out2, url: "http://a.site.test/a/b/c", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true, path: /n/c, response.x-d: d}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true, path: /n, response.x-d: d}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true, path: /n, response.x-d: d}}

delegate-no-match:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{delegate: {name: d, namespace: team}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: d, namespace: team, spec: {http: [{match: [{uri: {prefix: /a/b}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/a/b/c", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b/c", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}

x-revision-route:
  objects:
  - {kind: VirtualService, name: b, namespace: shop, spec: {hosts: [two], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: a, namespace: shop, labels: {istio.io/rev: canary}, spec: {hosts: [one], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", istio: {status: 200, backends: "plain:8080"}}
