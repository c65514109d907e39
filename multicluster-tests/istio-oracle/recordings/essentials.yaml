paths-base:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"pathNormalization": {"normalization": "BASE"}}'}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{to: [{operation: {paths: [/admin]}}]}]}}
  requests:
  - {by: web, url: "http://one/admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/admin/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/Admin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one//admin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/x/../admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/%61dmin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/admin;x", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/admin?x", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/admin%2f", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/x/%2e%2e/admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/x/..;/admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/x\\..\\admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/x%2f..%2fadmin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/admin#x", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/a%7Eb%3a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/a~b%3a"}}
  - {by: web, url: "http://one/./admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/admin/.", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: /admin/}}

gateway-client-certificate-deny:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: ["*"], tls: {mode: OPTIONAL_MUTUAL, credentialName: site}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: r0, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: DENY, rules: [{from: [{source: {principals: ["*"]}}], when: [{key: "request.headers[x-rule]", values: ["0"]}]}]}}
  - {kind: AuthorizationPolicy, name: r1, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: DENY, rules: [{from: [{source: {principals: [partner.test]}}], when: [{key: "request.headers[x-rule]", values: ["1"]}]}]}}
  - {kind: AuthorizationPolicy, name: r2, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: DENY, rules: [{from: [{source: {principals: [partner.test/ns/shop/sa/web]}}], when: [{key: "request.headers[x-rule]", values: ["2"]}]}]}}
  - {kind: AuthorizationPolicy, name: r3, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: DENY, rules: [{from: [{source: {principals: ["*/sa/web"]}}], when: [{key: "request.headers[x-rule]", values: ["3"]}]}]}}
  - {kind: AuthorizationPolicy, name: r4, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: DENY, rules: [{from: [{source: {principals: ["*partner.test"]}}], when: [{key: "request.headers[x-rule]", values: ["4"]}]}]}}
  - {kind: AuthorizationPolicy, name: r5, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: DENY, rules: [{from: [{source: {namespaces: [shop]}}], when: [{key: "request.headers[x-rule]", values: ["5"]}]}]}}
  - {kind: AuthorizationPolicy, name: r6, namespace: istio-system, spec: {selector: {matchLabels: {istio: ingressgateway}}, action: DENY, rules: [{when: [{key: "request.headers[x-forwarded-client-cert]", values: ["*DNS=partner.test"]}, {key: "request.headers[x-rule]", values: ["6"]}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 0"], cert: partner, istio: {status: 403}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 0"], cert: spiffe, istio: {status: 403}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 0"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 1"], cert: partner, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 1"], cert: spiffe, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 1"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 2"], cert: partner, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 2"], cert: spiffe, istio: {status: 403}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 2"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 3"], cert: partner, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 3"], cert: spiffe, istio: {status: 403}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 3"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 4"], cert: partner, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 4"], cert: spiffe, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 4"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 5"], cert: partner, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 5"], cert: spiffe, istio: {status: 403}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 5"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 6"], cert: partner, istio: {status: 403}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 6"], cert: spiffe, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-rule: 6"], istio: {status: 200, backends: "v1:8080", mtls: true}}

entry-tcp-no-address:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 5432, name: p5432, protocol: TCP}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}

entry-route-below-wildcard:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [x.ext.test], http: [{directResponse: {status: 403}}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 403}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 403}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}

egress-mutual-sni-policy:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: egressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: [x.ext.test], tls: {mode: ISTIO_MUTUAL}}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [x.ext.test], gateways: [mesh, gw], http: [{match: [{gateways: [mesh], port: 80}], route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 443}, subset: s}}]}, {match: [{gateways: [gw], port: 443}], headers: {request: {set: {x-via: egress}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: istio-egressgateway.istio-system.svc.cluster.local, subsets: [{name: s, trafficPolicy: {tls: {mode: ISTIO_MUTUAL, sni: x.ext.test}}}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: istio-system, spec: {selector: {matchLabels: {istio: egressgateway}}, action: DENY, rules: [{from: [{source: {namespaces: [team]}}], when: [{key: connection.sni, values: [x.ext.test]}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80", mtls: true, request.x-via: egress}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 403}}

x-remote-deny:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{from: [{source: {remoteIpBlocks: [NET.26, NET.20]}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: out1, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 403}}

x-external-deny:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{to: [{operation: {paths: [/admin], ports: ["8080"]}}], when: [{key: "request.headers[x-envoy-external-address]", values: ["*"]}]}, {to: [{operation: {paths: [/never], ports: ["8080"]}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/admin", to: "NET.10:8080", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/never", to: "NET.10:8080", istio: {status: 403}}
  - {by: web, url: "http://one/admin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

x-namespace-deny:
  objects:
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{from: [{source: {namespaces: ["t*m"]}}]}, {from: [{source: {ipBlocks: [NET.24]}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}

y-space:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /api}}], rewrite: {uri: " "}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/api/users?id=1", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/users?id=1"}}

y-case:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {regex: "/api/getUser/.*"}, ignoreUriCase: true}], route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/api/getUser/1", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/api/getuser/1", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

y-domain:
  objects:
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{from: [{source: {principals: ["*cluster.local/ns/team/sa/other"]}}]}, {from: [{source: {ipBlocks: [NET.24]}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}

y-slow-tls:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}]}}
  requests:
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "https://x.else.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", pause: 0.5, istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", pause: 0.03, istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", pause: 0.15, istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", pause: 2, istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", pause: 0.5, istio: {status: 200, backends: "out1:80"}}

y-root-sidecar:
  objects:
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: Sidecar, name: default, namespace: istio-system, spec: {egress: [{hosts: ["./*", "istio-system/*", "legacy/*"]}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}}
  requests:
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://other.team/", to: "10.250.1.104:80", istio: {status: 502}}
  - {by: other, url: "http://other/", to: "10.250.1.104:80", istio: {status: 200, backends: "other:8080", mtls: true}}

y-root-rule:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /v2}}], route: [{destination: {host: api, port: {number: 80}, subset: v2}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: default, namespace: istio-system, spec: {host: "*.local", trafficPolicy: {tls: {mode: ISTIO_MUTUAL}}}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: api, subsets: [{name: v1, labels: {version: v1}}, {name: v2, labels: {version: v2}}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/v2", to: "NET.10:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}
