mtls-root:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-namespace-permissive:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: a, namespace: shop, spec: {mtls: {mode: PERMISSIVE}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-unset:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: a, namespace: shop, spec: {}}
  - {kind: PeerAuthentication, name: b, namespace: shop, spec: {selector: {matchLabels: {app: api}}, mtls: {}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-disable:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: shop, spec: {mtls: {mode: DISABLE}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-workload-disable:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, mtls: {mode: DISABLE}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-port:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, portLevelMtls: {"8080": {mode: PERMISSIVE}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-service-port:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, portLevelMtls: {"80": {mode: DISABLE}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-port-disable:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, mtls: {mode: STRICT}, portLevelMtls: {"8081": {mode: DISABLE}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-undeclared-port:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, portLevelMtls: {"8888": {mode: PERMISSIVE}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-port-strict:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, mtls: {mode: DISABLE}, portLevelMtls: {"8080": {mode: STRICT}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-two-namespace:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: shop, spec: {mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: b, namespace: shop, spec: {mtls: {mode: PERMISSIVE}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-two-workload:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, mtls: {mode: STRICT}}}
  - {kind: PeerAuthentication, name: b, namespace: shop, spec: {selector: {matchLabels: {app: api}}, portLevelMtls: {"8080": {mode: PERMISSIVE}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-root-selector:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {selector: {matchLabels: {app: api}}, mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-empty-selector:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: shop, spec: {selector: {matchLabels: {}}, mtls: {mode: PERMISSIVE}}}
  - {kind: PeerAuthentication, name: b, namespace: shop, spec: {selector: {matchLabels: {app: api}}, mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-rule-disable:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: one, trafficPolicy: {tls: {mode: DISABLE}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-rule-empty-tls:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: one, trafficPolicy: {tls: {}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-rule-wildcard-mutual:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081", mtls: true}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 503}}

mtls-no-auto:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"enableAutoMtls": false}'}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: closed}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-mutual-to-disable:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: PeerAuthentication, name: a, namespace: shop, spec: {mtls: {mode: DISABLE}}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: one, trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}

mtls-wrong-san:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: one, trafficPolicy: {tls: {mode: ISTIO_MUTUAL, subjectAltNames: ["spiffe://cluster.local/ns/x/sa/y"]}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 200, backends: "v1:8081"}}
  - {by: web, url: "http://one:8081/", to: "10.250.1.102:8081", istio: {status: 503}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
