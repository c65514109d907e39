paths-merge_slashes:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"pathNormalization": {"normalization": "MERGE_SLASHES"}}'}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{to: [{operation: {paths: [/admin]}}]}]}}
  requests:
  - {by: web, url: "http://one/admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/admin/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/Admin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one//admin", to: "10.250.1.102:80", istio: {status: 403}}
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

paths-decode_and_merge_slashes:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"pathNormalization": {"normalization": "DECODE_AND_MERGE_SLASHES"}}'}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{to: [{operation: {paths: [/admin]}}]}]}}
  requests:
  - {by: web, url: "http://one/admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/admin/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/Admin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one//admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/x/../admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/%61dmin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/admin;x", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/admin?x", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/admin%2f", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: /admin/}}
  - {by: web, url: "http://one/x/%2e%2e/admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/x/..;/admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/x\\..\\admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/x%2f..%2fadmin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/admin#x", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/a%7Eb%3a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/a~b%3a"}}
  - {by: web, url: "http://one/./admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/admin/.", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: /admin/}}

paths-none:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"pathNormalization": {"normalization": "NONE"}}'}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{to: [{operation: {paths: [/admin]}}]}]}}
  requests:
  - {by: web, url: "http://one/admin", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/admin/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/Admin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one//admin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/x/../admin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/%61dmin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/admin;x", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/admin?x", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/admin%2f", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/x/%2e%2e/admin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/x/..;/admin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/x\\..\\admin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/x%2f..%2fadmin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/admin#x", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "http://one/a%7Eb%3a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/./admin", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/admin/.", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}

authz-allow-nothing:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}

authz-allow-all:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {rules: [{}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}

authz-deny-all:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {action: DENY, rules: [{}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}

authz-root-nothing:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: istio-system, spec: {}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}

authz-root-selector:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: istio-system, spec: {selector: {matchLabels: {app: api}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}

authz-foreign-selector:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: team, spec: {selector: {matchLabels: {app: api}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}

authz-empty-selector:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}

authz-dry-run:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, annotations: {istio.io/dry-run: "true"}, spec: {}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}

authz-dry-run-capital:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, annotations: {istio.io/dry-run: "True"}, spec: {}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}

authz-audit:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {action: AUDIT, rules: [{}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}

authz-target-service:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {targetRefs: [{kind: Service, group: "", name: one}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}

authz-target-service-allow:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {}}
  - {kind: AuthorizationPolicy, name: b, namespace: shop, spec: {targetRefs: [{kind: Service, group: "", name: one}], rules: [{}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}

authz-other-revision:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {}}
  - {kind: AuthorizationPolicy, name: b, namespace: shop, labels: {istio.io/rev: canary}, spec: {rules: [{}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}

authz-canonical-label:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {service.istio.io/canonical-name: api}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}

authz-tlsmode-label:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {security.istio.io/tlsMode: istio}}}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}

authz-custom-unknown:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {action: CUSTOM, provider: {name: x}, rules: [{to: [{operation: {paths: [/admin], ports: ["8080"]}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}

authz-empty-from:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {rules: [{from: []}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}

authz-empty-principals:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {rules: [{from: [{source: {principals: [], namespaces: [shop]}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 403}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: plain, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}

tcp-allow-http-field:
  objects:
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, rules: [{to: [{operation: {methods: [GET]}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "http://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: plain, url: "https://one/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: plain, url: "http://one:8090/", to: "10.250.1.102:8090", istio: {status: 200, backends: "v1:8090"}}
  - {by: plain, url: "tcp://one:8090/", to: "10.250.1.102:8090", istio: {status: closed}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: plain, url: "tcp://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "tcp://one:3306/", to: "10.250.1.102:3306", istio: {status: closed}}

tcp-deny-http-field:
  objects:
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{to: [{operation: {paths: [/x]}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "http://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: plain, url: "https://one/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: plain, url: "http://one:8090/", to: "10.250.1.102:8090", istio: {status: 200, backends: "v1:8090"}}
  - {by: plain, url: "tcp://one:8090/", to: "10.250.1.102:8090", istio: {status: closed}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: plain, url: "tcp://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "tcp://one:3306/", to: "10.250.1.102:3306", istio: {status: closed}}

tcp-allow-mixed-operations:
  objects:
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, rules: [{to: [{operation: {methods: [GET]}}, {operation: {ports: ["9000"]}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "http://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: plain, url: "https://one/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: plain, url: "http://one:8090/", to: "10.250.1.102:8090", istio: {status: 200, backends: "v1:8090"}}
  - {by: plain, url: "tcp://one:8090/", to: "10.250.1.102:8090", istio: {status: closed}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: plain, url: "tcp://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "tcp://one:3306/", to: "10.250.1.102:3306", istio: {status: closed}}

tcp-allow-mixed-sources:
  objects:
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, rules: [{from: [{source: {requestPrincipals: ["*"]}}, {source: {namespaces: [shop]}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "http://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: plain, url: "https://one/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: plain, url: "http://one:8090/", to: "10.250.1.102:8090", istio: {status: 403}}
  - {by: plain, url: "tcp://one:8090/", to: "10.250.1.102:8090", istio: {status: closed}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 403}}
  - {by: plain, url: "tcp://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "tcp://one:3306/", to: "10.250.1.102:3306", istio: {status: closed}}

tcp-allow-not-paths:
  objects:
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, rules: [{to: [{operation: {notPaths: [/x]}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "http://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: plain, url: "https://one/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: plain, url: "http://one:8090/", to: "10.250.1.102:8090", istio: {status: 200, backends: "v1:8090"}}
  - {by: plain, url: "tcp://one:8090/", to: "10.250.1.102:8090", istio: {status: closed}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: plain, url: "tcp://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "tcp://one:3306/", to: "10.250.1.102:3306", istio: {status: closed}}

tcp-deny-no-token:
  objects:
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{from: [{source: {notRequestPrincipals: ["*"]}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "http://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: plain, url: "https://one/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: plain, url: "http://one:8090/", to: "10.250.1.102:8090", istio: {status: 403}}
  - {by: plain, url: "tcp://one:8090/", to: "10.250.1.102:8090", istio: {status: closed}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 403}}
  - {by: plain, url: "tcp://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "tcp://one:3306/", to: "10.250.1.102:3306", istio: {status: closed}}

tcp-deny-port-and-method:
  objects:
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{to: [{operation: {ports: ["9000"], methods: [POST]}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "http://one:9000/", to: "10.250.1.102:9000", istio: {status: closed}}
  - {by: web, url: "https://one/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one}}
  - {by: plain, url: "https://one/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one}}
  - {by: plain, url: "http://one:8090/", to: "10.250.1.102:8090", istio: {status: 200, backends: "v1:8090"}}
  - {by: plain, url: "tcp://one:8090/", to: "10.250.1.102:8090", istio: {status: pong, backends: "v1:8090"}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: plain, url: "tcp://x:8888/", to: "NET.22:8888", istio: {status: pong, backends: "v1:8888"}}
  - {by: web, url: "tcp://one:3306/", to: "10.250.1.102:3306", istio: {status: pong, backends: "v1:3306"}}

tcp-allow-namespace:
  objects:
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, rules: [{from: [{source: {namespaces: [shop]}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "http://one:9000/", to: "10.250.1.102:9000", istio: {status: 200, backends: "v1:9000"}}
  - {by: web, url: "https://one/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one}}
  - {by: plain, url: "https://one/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: plain, url: "http://one:8090/", to: "10.250.1.102:8090", istio: {status: 403}}
  - {by: plain, url: "tcp://one:8090/", to: "10.250.1.102:8090", istio: {status: closed}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 403}}
  - {by: plain, url: "tcp://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "tcp://one:3306/", to: "10.250.1.102:3306", istio: {status: pong, backends: "v1:3306"}}

tcp-sni:
  objects:
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {selector: {matchLabels: {app: api}}, action: DENY, rules: [{when: [{key: connection.sni, values: [one]}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "tcp://one:9000/", to: "10.250.1.102:9000", istio: {status: pong, backends: "v1:9000"}}
  - {by: web, url: "http://one:9000/", to: "10.250.1.102:9000", istio: {status: 200, backends: "v1:9000"}}
  - {by: web, url: "https://one/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one}}
  - {by: plain, url: "https://one/", to: "10.250.1.102:443", istio: {status: closed}}
  - {by: plain, url: "http://one:8090/", to: "10.250.1.102:8090", istio: {status: 200, backends: "v1:8090"}}
  - {by: plain, url: "tcp://one:8090/", to: "10.250.1.102:8090", istio: {status: pong, backends: "v1:8090"}}
  - {by: plain, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: plain, url: "tcp://x:8888/", to: "NET.22:8888", istio: {status: pong, backends: "v1:8888"}}
  - {by: web, url: "tcp://one:3306/", to: "10.250.1.102:3306", istio: {status: pong, backends: "v1:3306"}}

self-call:
  objects:
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {rules: [{from: [{source: {namespaces: [team]}}]}]}}
  requests:
  - {by: web, url: "http://web:8080/", to: "10.250.1.106:8080", istio: {status: 403}}
  - {by: web, url: "http://x:8080/", to: "NET.20:8080", istio: {status: 200, backends: "web:8080"}}

y-target-service:
  objects:
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {rules: [{from: [{source: {namespaces: [shop]}}]}]}}
  - {kind: AuthorizationPolicy, name: b, namespace: shop, spec: {targetRefs: [{kind: Service, group: "", name: two}], rules: [{}]}}
  requests:
  - {by: web, url: "http://two/", to: "10.250.1.103:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 403}}
  - {by: other, url: "http://two.shop/", to: "10.250.1.103:80", istio: {status: 403}}
  - {by: other, url: "http://api.shop:8081/", to: "10.250.1.101:8081", repeat: 12, istio: {status: 403}}
