dr-order:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: root.test}}}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: service.test}}}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: client.test}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: client.test}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: service.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: service.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: client.test}}

dr-third-namespace:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: x.test}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: x.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

dr-third-namespace-exported:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: x.test}}, exportTo: [shop]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

dr-private:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: root.test}}}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: service.test}}, exportTo: ["."]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: root.test}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: root.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: root.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: root.test}}

dr-root-private:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: root.test}}, exportTo: ["."]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: root.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

dr-root-wildcard-and-service:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: root.test}}}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: service.test}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: service.test}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: service.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: service.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: service.test}}

dr-client-wildcard:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: "*.local", trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: client.test}}}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: service.test}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: client.test}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: service.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: service.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: client.test}}

dr-no-inheritance:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: "*.legacy.svc.cluster.local", trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: wild.test}}}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain, trafficPolicy: {loadBalancer: {simple: RANDOM}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

dr-two:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain, trafficPolicy: {loadBalancer: {simple: RANDOM}}}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: second.test}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

dr-two-first-empty:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: second.test}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: second.test}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: second.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: second.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: second.test}}

dr-two-exports:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: first.test}}, exportTo: [team]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: second.test}}, exportTo: [shop]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: second.test}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: first.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: second.test}}

dr-selector:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: all.test}}}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: web.test}}, workloadSelector: {matchLabels: {app: web}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: web.test}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: web.test}}

dr-selector-misses:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: service.test}}}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: web.test}}, workloadSelector: {matchLabels: {app: web}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: service.test}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: service.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: service.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: service.test}}

dr-selector-in-service-namespace:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: b, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: web.test}}, workloadSelector: {matchLabels: {app: web}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

dr-port-replaces:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: top.test}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: RANDOM}}]}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: top.test}}

dr-target-port:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain, trafficPolicy: {portLevelSettings: [{port: {number: 8080}, tls: {mode: SIMPLE, insecureSkipVerify: true, sni: p.test}}]}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

dr-partial-host:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain.legacy, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: x.test}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

dr-star:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: "*", trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: x.test}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: x.test}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: x.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: x.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: x.test}}

dr-default-private:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"defaultDestinationRuleExportTo": ["."]}'}}
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: x.test}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

dr-upgrade:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain, trafficPolicy: {connectionPool: {http: {h2UpgradePolicy: UPGRADE}}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", proto: h2}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", proto: h2}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", proto: h2}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", proto: h2}}

dr-mesh-upgrade:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"h2UpgradePolicy": "UPGRADE"}'}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", proto: h2}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", proto: h2}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", proto: h2}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", proto: h2}}

dr-automatic-sni:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: plain.legacy}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: plain.legacy}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: a.site.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: plain.legacy}}

dr-unverified:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 503}}

dr-proxy-protocol:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain, trafficPolicy: {proxyProtocol: {version: V1}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", proxy: true}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", proxy: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", proxy: true}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", proxy: true}}

dr-credential:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Secret, name: c, namespace: shop, data: {tls.crt: "FILE:partner.crt", tls.key: "FILE:partner.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Secret, name: c, namespace: istio-system, data: {tls.crt: "FILE:partner.crt", tls.key: "FILE:partner.key", ca.crt: "FILE:ca.crt"}}
  - {kind: DestinationRule, name: a, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: MUTUAL, credentialName: c, sni: x.ext.test}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: "x.ext.test +cert"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

dr-credential-selector:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Secret, name: c, namespace: shop, data: {tls.crt: "FILE:partner.crt", tls.key: "FILE:partner.key", ca.crt: "FILE:ca.crt"}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: plain.legacy.svc.cluster.local, trafficPolicy: {tls: {mode: MUTUAL, credentialName: c, sni: x.ext.test}}, workloadSelector: {matchLabels: {app: web}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: "x.ext.test +cert"}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: "x.ext.test +cert"}}

dr-verified-by-host-header:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Secret, name: c, namespace: istio-system, data: {tls.crt: "FILE:partner.crt", tls.key: "FILE:partner.key", ca.crt: "FILE:ca.crt"}}
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: plain.legacy.svc.cluster.local, exportTo: ["."], trafficPolicy: {tls: {mode: SIMPLE, credentialName: c}}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: other, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "plain:8080", tls: a.site.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

subset-inherits:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, subset: s}}]}]}}
  - {kind: DestinationRule, name: a0, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: top.test}}, subsets: [{name: s, labels: {app: plain}, trafficPolicy: {loadBalancer: {simple: RANDOM}}}]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: top.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: top.test}}

subset-inherits-port:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, subset: s}}]}]}}
  - {kind: DestinationRule, name: a0, namespace: legacy, spec: {host: plain, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, insecureSkipVerify: true, sni: port.test}}]}, subsets: [{name: s, labels: {app: plain}, trafficPolicy: {loadBalancer: {simple: RANDOM}}}]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: port.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

subset-overrides-port:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, subset: s}}]}]}}
  - {kind: DestinationRule, name: a0, namespace: legacy, spec: {host: plain, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, insecureSkipVerify: true, sni: port.test}}]}, subsets: [{name: s, labels: {app: plain}, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: sub.test}}}]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: sub.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: sub.test}}

subset-port-keeps-top:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, subset: s}}]}]}}
  - {kind: DestinationRule, name: a0, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: top.test}}, subsets: [{name: s, labels: {app: plain}, trafficPolicy: {portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: RANDOM}}]}}]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: top.test}}

subset-port-drops-own:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, subset: s}}]}]}}
  - {kind: DestinationRule, name: a0, namespace: legacy, spec: {host: plain, subsets: [{name: s, labels: {app: plain}, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: sub.test}, portLevelSettings: [{port: {number: 80}, loadBalancer: {simple: RANDOM}}]}}]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: sub.test}}

subset-other-port:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, subset: s}}]}]}}
  - {kind: DestinationRule, name: a0, namespace: legacy, spec: {host: plain, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, insecureSkipVerify: true, sni: port.test}}]}, subsets: [{name: s, labels: {app: plain}, trafficPolicy: {portLevelSettings: [{port: {number: 8081}, loadBalancer: {simple: RANDOM}}]}}]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: port.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

subset-pool:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, subset: s}}]}]}}
  - {kind: DestinationRule, name: a0, namespace: legacy, spec: {host: plain, trafficPolicy: {connectionPool: {http: {h2UpgradePolicy: UPGRADE}}}, subsets: [{name: s, labels: {app: plain}, trafficPolicy: {connectionPool: {tcp: {maxConnections: 9}}}}]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

subset-second-object:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, subset: s}}]}]}}
  - {kind: DestinationRule, name: a0, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: first.test}}, subsets: [{name: t, labels: {app: plain}}]}}
  - {kind: DestinationRule, name: a1, namespace: legacy, spec: {host: plain, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: second.test}}, subsets: [{name: s, labels: {app: plain}}]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: first.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: first.test}}

subset-duplicate:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, subset: s}}]}]}}
  - {kind: DestinationRule, name: a0, namespace: legacy, spec: {host: plain, subsets: [{name: s, labels: {app: plain}, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: first.test}}}]}}
  - {kind: DestinationRule, name: a1, namespace: legacy, spec: {host: plain, subsets: [{name: s, labels: {app: plain}, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: second.test}}}]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080", tls: first.test}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081", tls: first.test}}

subset-no-labels:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [plain.legacy.svc.cluster.local], http: [{route: [{destination: {host: plain.legacy.svc.cluster.local, subset: s}}]}]}}
  - {kind: DestinationRule, name: a0, namespace: legacy, spec: {host: plain, subsets: [{name: s}]}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:8081/", to: "10.250.1.105:8081", istio: {status: 200, backends: "plain:8081"}}

subset-hidden-by-client-rule:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: api, port: {number: 80}, subset: v2}}]}]}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, subsets: [{name: v1, labels: {version: v1}}, {name: v2, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: b, namespace: team, spec: {host: api.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: RANDOM}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 503}}

subset-and-selector-rule:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: api, port: {number: 80}, subset: v2}}]}]}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, subsets: [{name: v1, labels: {version: v1}}, {name: v2, labels: {version: v2}}]}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: api, trafficPolicy: {loadBalancer: {simple: RANDOM}}, workloadSelector: {matchLabels: {app: web}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 503}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}

subset-wildcard:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: api, port: {number: 80}, subset: v2}}]}]}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: "*.shop.svc.cluster.local", subsets: [{name: v1, labels: {version: v1}}, {name: v2, labels: {version: v2}}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}

dr-upgrade-meshed:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: one, trafficPolicy: {connectionPool: {http: {h2UpgradePolicy: UPGRADE}}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

dr-client-protocol:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: "*.local", trafficPolicy: {connectionPool: {http: {useClientProtocol: true}}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", version: "2", istio: {status: 200, backends: "v1:8080", mtls: true, proto: h2}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", version: "2", istio: {status: 200, backends: "plain:8080", proto: h2}}
  - {by: web, url: "http://plain.legacy:7070/", to: "10.250.1.105:7070", istio: {status: 200, backends: "plain:7070"}}

dr-tls-to-meshed:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one, port: {number: 443}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: one, trafficPolicy: {portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, insecureSkipVerify: true, sni: x.test}}]}}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8443", tls: x.test}}
  - {by: web, url: "http://one:443/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: x.test}}

balance-default:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, trafficPolicy: {loadBalancer: {simple: RANDOM}}}}
  requests:
  - {by: web, url: "http://api/", to: "10.250.1.101:80", repeat: 24, istio: {status: 200, backends: "v1:8080 v2:8080"}}
  - {by: other, url: "http://api.shop/", to: "10.250.1.101:80", repeat: 24, istio: {status: 200, backends: "v1:8080 v2:8080"}}

balance-locality:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, trafficPolicy: {outlierDetection: {consecutive5xxErrors: 1, baseEjectionTime: "20s", maxEjectionPercent: 100}}}}
  requests:
  - {by: web, url: "http://api/", to: "10.250.1.101:80", repeat: 24, istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://api.shop/", to: "10.250.1.101:80", repeat: 24, istio: {status: 200, backends: "v1:8080 v2:8080"}}

balance-locality-off:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, trafficPolicy: {outlierDetection: {consecutive5xxErrors: 1, baseEjectionTime: "20s", maxEjectionPercent: 100}, loadBalancer: {localityLbSetting: {enabled: false}}}}}
  requests:
  - {by: web, url: "http://api/", to: "10.250.1.101:80", repeat: 24, istio: {status: 200, backends: "v1:8080 v2:8080"}}
  - {by: other, url: "http://api.shop/", to: "10.250.1.101:80", repeat: 24, istio: {status: 200, backends: "v1:8080 v2:8080"}}

balance-distribute:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, trafficPolicy: {loadBalancer: {localityLbSetting: {distribute: [{from: "eu/a/*", to: {"eu/b/*": 100}}]}}}}}
  requests:
  - {by: web, url: "http://api/", to: "10.250.1.101:80", repeat: 24, istio: {status: 200, backends: "v2:8080"}}
  - {by: other, url: "http://api.shop/", to: "10.250.1.101:80", repeat: 24, istio: {status: 200, backends: "v1:8080 v2:8080"}}

balance-priority:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, trafficPolicy: {outlierDetection: {consecutive5xxErrors: 1, baseEjectionTime: "20s", maxEjectionPercent: 100}, loadBalancer: {localityLbSetting: {failoverPriority: ["version=v2"]}}}}}
  requests:
  - {by: web, url: "http://api/", to: "10.250.1.101:80", repeat: 24, istio: {status: 200, backends: "v2:8080"}}
  - {by: other, url: "http://api.shop/", to: "10.250.1.101:80", repeat: 24, istio: {status: 200, backends: "v2:8080"}}

balance-priority-no-outlier:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, trafficPolicy: {loadBalancer: {localityLbSetting: {enabled: true, failoverPriority: [version]}}}}}
  requests:
  - {by: web, url: "http://api/", to: "10.250.1.101:80", repeat: 24, istio: {status: 200, backends: "v1:8080 v2:8080"}}
  - {by: other, url: "http://api.shop/", to: "10.250.1.101:80", repeat: 24, istio: {status: 200, backends: "v1:8080 v2:8080"}}

balance-empty-outlier:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, trafficPolicy: {outlierDetection: {}}}}
  requests:
  - {by: web, url: "http://api/", to: "10.250.1.101:80", repeat: 24, istio: {status: 200, backends: "v1:8080"}}
  - {by: other, url: "http://api.shop/", to: "10.250.1.101:80", repeat: 24, istio: {status: 200, backends: "v1:8080 v2:8080"}}

balance-cookie:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: one, trafficPolicy: {loadBalancer: {consistentHash: {httpCookie: {name: s, ttl: "0s"}}}}}}
  - {kind: DestinationRule, name: b, namespace: shop, spec: {host: two, trafficPolicy: {loadBalancer: {consistentHash: {httpCookie: {name: s, ttl: "60s", path: /p, attributes: [{name: SameSite, value: Lax}]}}}}}}
  - {kind: DestinationRule, name: c, namespace: shop, spec: {host: web, trafficPolicy: {loadBalancer: {consistentHash: {httpCookie: {name: s}}}}}}
  requests:
  - {by: web, url: "http://one/a/b", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, response.set-cookie: "s=RANDOM; HttpOnly"}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true, response.set-cookie: "s=RANDOM; Max-Age=60; Path=/p; SameSite=Lax; HttpOnly"}}
  - {by: web, url: "http://web:8080/", to: "10.250.1.106:8080", istio: {status: 200, backends: "web:8080", mtls: true}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", headers: ["cookie: s=1"], istio: {status: 200, backends: "v1:8080", mtls: true}}

outlier-0:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: two, trafficPolicy: {outlierDetection: {baseEjectionTime: "60s", interval: "1s", consecutive5xxErrors: 2, maxEjectionPercent: 100}}}}
  requests:
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 500, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 500, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 503}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 503}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 503}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 503}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 503}}

outlier-1:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: two, trafficPolicy: {outlierDetection: {baseEjectionTime: "60s", interval: "1s", consecutive5xxErrors: 2}}}}
  requests:
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 500, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 500, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 500, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 500, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 500, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 500, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 500, backends: "v2:8080", mtls: true}}

outlier-2:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: two, trafficPolicy: {outlierDetection: {baseEjectionTime: "60s", interval: "1s", consecutiveGatewayErrors: 2, maxEjectionPercent: 100}}}}
  requests:
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 500, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 500, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 500, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 500, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 500, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 503}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 500}, linger: 0.05, istio: {status: 503}}

outlier-3:
  objects:
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: two, trafficPolicy: {outlierDetection: {baseEjectionTime: "60s", interval: "1s", consecutiveErrors: 2, maxEjectionPercent: 100}}}}
  requests:
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 503}, linger: 0.05, istio: {status: 503, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 503}, linger: 0.05, istio: {status: 503, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 503}, linger: 0.05, istio: {status: 503, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 503}, linger: 0.05, istio: {status: 503, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 503}, linger: 0.05, istio: {status: 503, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 503}, linger: 0.05, istio: {status: 503}}
  - {by: web, url: "http://two/", to: "10.250.1.103:80", server: {status: 503}, linger: 0.05, istio: {status: 503}}
