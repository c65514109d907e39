merge-catch-all-first:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-slash-first:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /}}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-regex-first:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {regex: ".*"}}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-slash-regex-first:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {regex: "/.*"}}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-slash-with-port:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /}, port: 80}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-slash-with-gateway:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{gateways: [gw]}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-slash-among-matches:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a/b}}, {uri: {prefix: /}}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-shorter-first:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a/b}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-one-object:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /}}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-after-catch-all:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a/b}}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-wildcard:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*"], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

merge-two-wildcards:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*"], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}

merge-namespaces:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: i, namespace: istio-system, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-private:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: ["."]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-exported:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}], exportTo: [istio-system]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-capitals:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [A.Site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-short-gateway:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [a.site.test], gateways: [gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-long-gateway:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [a.site.test], gateways: [gw.shop.svc.cluster.local], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-dotted-gateway:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: [a.site.test], gateways: [gw.shop], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-star-on-exact-server:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*"], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

merge-star-on-wildcard-server:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*"], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://else.test/", to: "NET.10:8080", istio: {status: 404}}

merge-two-gateways:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: Gateway, name: gx, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: [a.site.test, b.site.test]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [gx], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test, b.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a/b}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

gateway-hosts:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*.site.test"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test:99/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://A.SITE.TEST/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test./", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://x.y.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://site.test/", to: "NET.10:8080", istio: {status: 404}}

gateway-namespace-hosts:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["./a.site.test", team/b.site.test]}]}}
  - {kind: VirtualService, name: g, namespace: team, spec: {hosts: ["*"], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test, b.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}

gateway-short-host:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [localhost], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://localhost/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://localhost.shop.svc.cluster.local/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

gateway-https-redirect:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*.site.test"], tls: {httpsRedirect: true}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/"}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/a"}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/a/b"}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 301, response.location: "https://b.site.test/"}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 301, response.location: "https://b.site.test/a"}}
  - {by: out2, url: "http://a.site.test:80/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test:80/x?q"}}
  - {by: out2, url: "http://a.site.test:8080/", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test:8080/"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", method: POST, istio: {status: 301, response.location: "https://a.site.test/"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", headers: ["x-forwarded-proto: https"], istio: {status: 301, response.location: "https://a.site.test/"}}
  - {by: out2, url: "http://else.test/", to: "NET.10:8080", istio: {status: 404}}

gateway-redirect-and-challenge:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: [a.site.test], tls: {httpsRedirect: true}}]}}
  - {kind: Gateway, name: gx, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: [a.site.test], gateways: [gx], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/"}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/a"}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/a/b"}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

gateway-challenge-and-redirect:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: Gateway, name: gx, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: [a.site.test], tls: {httpsRedirect: true}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/"}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/a"}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/a/b"}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 404}}

gateway-redirect-exception:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"], tls: {httpsRedirect: true}}, {port: {number: 80, name: x, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/"}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/a"}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/a/b"}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 301, response.location: "https://b.site.test/"}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 301, response.location: "https://b.site.test/a"}}

gateway-redirect-exception-apart:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"], tls: {httpsRedirect: true}}]}}
  - {kind: Gateway, name: gx, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: [a.site.test]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [gx], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 301, response.location: "https://b.site.test/"}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 301, response.location: "https://b.site.test/a"}}

gateway-redirect-one-host:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}, {port: {number: 80, name: x, protocol: HTTP}, hosts: [a.site.test], tls: {httpsRedirect: true}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*"], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/"}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/a"}}
  - {by: out2, url: "http://a.site.test/a/b", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/a/b"}}
  - {by: out2, url: "http://b.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://b.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

tls-star:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: ["*"], tls: {mode: SIMPLE, credentialName: site}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test, b.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", sni: a.site.test, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: "", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: else.test, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", cert: partner, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: A.site.test, istio: {status: 200, backends: "v1:8080", mtls: true}}

tls-one-server:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: [a.site.test, b.site.test], tls: {mode: SIMPLE, credentialName: site}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test, b.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", sni: a.site.test, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: "", istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: else.test, istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", cert: partner, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: A.site.test, istio: {status: 200, backends: "v1:8080", mtls: true}}

tls-two-servers:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: [a.site.test], tls: {mode: SIMPLE, credentialName: site}}, {port: {number: 443, name: x, protocol: HTTPS}, hosts: [b.site.test], tls: {mode: SIMPLE, credentialName: site}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test, b.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", sni: a.site.test, istio: {status: 404}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: "", istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: else.test, istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", cert: partner, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: A.site.test, istio: {status: 200, backends: "v1:8080", mtls: true}}

tls-mutual:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: [a.site.test], tls: {mode: SIMPLE, credentialName: site}}, {port: {number: 443, name: x, protocol: HTTPS}, hosts: [b.site.test], tls: {mode: MUTUAL, credentialName: site}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test, b.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", sni: a.site.test, istio: {status: 404}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: "", istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: else.test, istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", cert: partner, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: A.site.test, istio: {status: 200, backends: "v1:8080", mtls: true}}

tls-mutual-below-wildcard:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: ["*.site.test"], tls: {mode: SIMPLE, credentialName: site}}, {port: {number: 443, name: x, protocol: HTTPS}, hosts: [b.site.test], tls: {mode: MUTUAL, credentialName: site}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test, b.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", sni: a.site.test, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: "", istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: else.test, istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", cert: partner, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: A.site.test, istio: {status: 200, backends: "v1:8080", mtls: true}}

tls-san:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: ["*"], tls: {mode: MUTUAL, credentialName: site, subjectAltNames: [else.test]}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test, b.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", sni: a.site.test, istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: "", istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: else.test, istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", cert: partner, istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: A.site.test, istio: {status: closed}}

tls-duplicate:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: [a.site.test], tls: {mode: SIMPLE, credentialName: site}}]}}
  - {kind: Gateway, name: gx, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: [a.site.test, b.site.test], tls: {mode: SIMPLE, credentialName: site}}]}}
  - {kind: VirtualService, name: h, namespace: shop, spec: {hosts: ["*"], gateways: [gx], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test, b.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", sni: a.site.test, istio: {status: 404}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: "", istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: else.test, istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", cert: partner, istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: A.site.test, istio: {status: 200, backends: "v1:8080", mtls: true}}

tls-redirect-on-443:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: ["*"], tls: {mode: SIMPLE, credentialName: site, httpsRedirect: true}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test, b.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", sni: a.site.test, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: "", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: else.test, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", cert: partner, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: A.site.test, istio: {status: 200, backends: "v1:8080", mtls: true}}

tls-generic-secret:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Secret, name: g, namespace: istio-system, data: {cert: "FILE:site.crt", key: "FILE:site.key", cacert: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: ["*"], tls: {mode: MUTUAL, credentialName: g}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test, b.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", sni: a.site.test, istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: "", istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: else.test, istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", cert: partner, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: A.site.test, istio: {status: closed}}

tls-passthrough:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: [a.site.test], tls: {mode: SIMPLE, credentialName: site}}, {port: {number: 443, name: x, protocol: HTTPS}, hosts: [b.site.test], tls: {mode: PASSTHROUGH}}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [b.site.test], gateways: [gw], tls: [{match: [{sniHosts: [b.site.test]}], route: [{destination: {host: one, port: {number: 443}}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test, b.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", istio: {status: 200, backends: "v1:8443", tls: b.site.test}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", sni: a.site.test, istio: {status: 404}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: "", istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: else.test, istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", cert: partner, istio: {status: 200, backends: "v1:8443", tls: "b.site.test +cert"}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: A.site.test, istio: {status: 200, backends: "v1:8080", mtls: true}}

tls-terminate-to-tcp:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: TLS}, hosts: [a.site.test], tls: {mode: SIMPLE, credentialName: site}}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [a.site.test], gateways: [gw], tcp: [{route: [{destination: {host: one, port: {number: 9000}}}]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test, b.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", istio: {status: 200, backends: "v1:9000"}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", sni: a.site.test, istio: {status: 200, backends: "v1:9000"}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: "", istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: else.test, istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", cert: partner, istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: A.site.test, istio: {status: 200, backends: "v1:9000"}}

tls-no-mode:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: ["*"], tls: {credentialName: site}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test, b.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", sni: a.site.test, istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: "", istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: else.test, istio: {status: closed}}
  - {by: out2, url: "https://b.site.test/", to: "NET.10:8443", cert: partner, istio: {status: closed}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", sni: A.site.test, istio: {status: closed}}

gateway-tcp:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 31400, name: p31400, protocol: TCP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: ["*"], gateways: [gw], tcp: [{match: [{port: 31400}], route: [{destination: {host: one, port: {number: 9000}}}]}]}}
  requests:
  - {by: out2, url: "tcp://x/", to: "NET.10:31400", istio: {status: pong, backends: "v1:9000"}}

gateway-tcp-other-host:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 31400, name: p31400, protocol: TCP}, hosts: [a.site.test]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [b.site.test], gateways: [gw], tcp: [{route: [{destination: {host: one, port: {number: 9000}}}]}]}}
  requests:
  - {by: out2, url: "tcp://x/", to: "NET.10:31400", istio: {status: closed}}

gateway-target-port:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 8080, name: p8080, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}, port: 80}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{port: 8080}], route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

gateway-h2-to-unnamed-port:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}, {port: {number: 443, name: p443, protocol: HTTPS}, hosts: ["*.site.test"], tls: {mode: SIMPLE, credentialName: site}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 8090}}}]}, {match: [{uri: {prefix: /b}}], route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 9000}}}]}, {route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/a", to: "NET.10:8443", version: "2", istio: {status: 200, backends: "plain:8090"}}
  - {by: out2, url: "https://a.site.test/a", to: "NET.10:8443", version: "2", headers: ["content-type: application/grpc"], istio: {status: 200, backends: "plain:8090"}}
  - {by: out2, url: "https://a.site.test/b", to: "NET.10:8443", version: "2", istio: {status: 200, backends: "plain:9000"}}
  - {by: out2, url: "https://a.site.test/b", to: "NET.10:8443", version: "2", headers: ["content-type: application/grpc"], istio: {status: 200, backends: "plain:9000"}}
  - {by: out2, url: "https://a.site.test/c", to: "NET.10:8443", version: "2", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "https://a.site.test/c", to: "NET.10:8443", version: "2", headers: ["content-type: application/grpc"], istio: {status: 200, backends: "plain:8080"}}
