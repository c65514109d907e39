match-uri:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {exact: /e}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /p}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /q/}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {regex: "/r/[0-9]+"}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /I}, ignoreUriCase: true}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {regex: "/J.*"}, ignoreUriCase: true}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: "/s?a"}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: "/t?a=1"}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: "/u/*"}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {regex: "^\\/v(/|$)(.*)"}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/e", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/e", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/e/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/e/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/e?x", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/e?x", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/E", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/E", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/e;x", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/e;x", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/pp", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/pp", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q/", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/r/1", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/r/1", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/r/1/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/r/1/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/r/1?x", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/r/1?x", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/ix", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/ix", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/jx", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/jx", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/Jx", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/Jx", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/s?a=1", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/s?a=1", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/t?a=1", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/t?a=1", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/u/x", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/u/x", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/v", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/v", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/v/x", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/v/x", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}

match-header-0:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /h}, headers: {x-k: {exact: v}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /w}, withoutHeaders: {x-k: {exact: v}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /q}, queryParams: {k: {exact: v}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=v", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=z&k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=z&k=v", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=%76", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=%76", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?K=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?K=v", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

match-header-1:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /h}, headers: {x-k: {prefix: v}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /w}, withoutHeaders: {x-k: {prefix: v}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /q}, queryParams: {k: {prefix: v}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=v", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=z&k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=z&k=v", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=%76", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=%76", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?K=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?K=v", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

match-header-2:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /h}, headers: {x-k: {regex: "v.*"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /w}, withoutHeaders: {x-k: {regex: "v.*"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /q}, queryParams: {k: {regex: "v.*"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=v", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=z&k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=z&k=v", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=%76", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=%76", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?K=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?K=v", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

match-header-3:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /h}, headers: {x-k: {}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /w}, withoutHeaders: {x-k: {}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /q}, queryParams: {k: {}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=v", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=z&k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=z&k=v", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=%76", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=%76", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?K=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?K=v", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

match-header-4:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /h}, headers: {x-k: {regex: ".*"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /w}, withoutHeaders: {x-k: {regex: ".*"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /q}, queryParams: {k: {regex: ".*"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=v", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=z&k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=z&k=v", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=%76", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=%76", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?K=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?K=v", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

match-header-5:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /h}, headers: {x-k: {exact: ""}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /w}, withoutHeaders: {x-k: {exact: ""}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /q}, queryParams: {k: {exact: ""}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=v", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=z&k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=z&k=v", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=%76", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=%76", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?K=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?K=v", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

match-header-6:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /h}, headers: {x-k: {regex: "*"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /w}, withoutHeaders: {x-k: {regex: "*"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /q}, queryParams: {k: {regex: "*"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}, rejected: true}
  requests:
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 404}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 404}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 404}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 404}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 404}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 404}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 404}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 404}}
  - {by: web, url: "http://one/q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/q?k", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/q?k=", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/q?k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=v", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/q?k=z&k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=z&k=v", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/q?k=%76", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=%76", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/q?K=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?K=v", to: "NET.10:8080", istio: {status: 404}}

match-header-7:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /h}, headers: {x-k: {prefix: ""}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /w}, withoutHeaders: {x-k: {prefix: ""}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /q}, queryParams: {k: {prefix: ""}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}, rejected: true}
  requests:
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 404}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 404}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 404}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 404}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 404}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 404}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 404}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 404}}
  - {by: web, url: "http://one/q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/q?k", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/q?k=", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/q?k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=v", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/q?k=z&k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=z&k=v", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/q?k=%76", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=%76", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/q?K=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?K=v", to: "NET.10:8080", istio: {status: 404}}

match-header-8:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /h}, headers: {x-k: {regex: ".+"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /w}, withoutHeaders: {x-k: {regex: ".+"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /q}, queryParams: {k: {regex: ".+"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k:"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k:"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/w", to: "10.250.1.102:80", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/w", to: "NET.10:8080", headers: ["x-k: z", "x-k: v"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=v", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=z&k=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=z&k=v", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?k=%76", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?k=%76", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/q?K=v", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/q?K=v", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

match-query-encoding:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{queryParams: {k: {exact: "a b"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{queryParams: {e: {exact: "a@b"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{queryParams: {f: {exact: "a%40b"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{queryParams: {"g[x]": {exact: "1"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/?k=a%20b", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/?k=a%20b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/?k=a+b", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/?k=a+b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/?e=a%40b", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/?e=a%40b", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/?e=a@b", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/?e=a@b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/?f=a%40b", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/?f=a%40b", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/?g%5Bx%5D=1", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/?g%5Bx%5D=1", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/?g[x]=1", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/?g[x]=1", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}

match-fields-0:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {exact: /0}, method: {exact: GET}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /1}, method: {regex: "GET|POST"}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /2}, scheme: {exact: http}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /3}, authority: {exact: one}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /4}, authority: {prefix: a.site}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /5}, port: 80}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /6}, port: 8080}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/0", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/0", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/1", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/1", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/2", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/2", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/3", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/3", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/4", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/4", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/5", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/5", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/6", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/6", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}

match-fields-7:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {exact: /0}, sourceLabels: {app: web}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /1}, sourceLabels: {istio: ingressgateway}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /2}, sourceNamespace: shop}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /3}, sourceNamespace: istio-system}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /4}, gateways: [mesh]}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /5}, gateways: [gw]}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /6}, gateways: [mesh], sourceLabels: {app: nobody}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/0", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/0", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/1", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/1", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/2", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/2", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/3", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/3", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/4", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/4", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/5", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/5", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/6", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/6", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}

match-fields-14:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {exact: /0}, gateways: [gw], sourceLabels: {app: nobody}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /1}, gateways: [mesh], sourceNamespace: team}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /2}, headers: {X-K: {exact: v}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /3}, headers: {host: {regex: ".+"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /4}, headers: {":authority": {regex: ".+"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /5}, headers: {method: {exact: GET}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /6}, headers: {uri: {prefix: /}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/0", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/0", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/1", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/1", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/2", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/2", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/3", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/3", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/4", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/4", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/5", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/5", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/6", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/6", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}

match-fields-21:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {exact: /0}, headers: {cookie: {regex: "^(.*?; ?)?(u=j)(;.*)?$"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /1}, headers: {x-forwarded-proto: {exact: http}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /2}, headers: {x-forwarded-for: {exact: NET.26}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /3}, headers: {x-envoy-external-address: {exact: NET.26}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /4}, headers: {x-request-id: {regex: ".+"}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /5}, withoutHeaders: {x-k: {exact: v}, x-z: {exact: v}}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/0", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/0", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/1", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/1", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/2", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/2", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/3", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/3", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/4", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/4", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one/5", to: "10.250.1.102:80", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/5", to: "NET.10:8080", headers: ["x-k: v", "cookie: a=1; u=j"], istio: {status: 200, backends: "v1:8080", mtls: true}}

match-authority-port:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{authority: {exact: one}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{authority: {exact: a.site.test}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://one:80/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test:80/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

match-nothing:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /p}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 404}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/p", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/p", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}

match-source-only:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{match: [{sourceLabels: {app: other}}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}

match-port-only:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{match: [{port: 8081}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v2:8080", mtls: true}}

match-gateway-not-listed:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], http: [{match: [{gateways: [gw]}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 404}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

match-mesh-not-listed:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local], gateways: [shop/gw], http: [{match: [{gateways: [mesh]}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
