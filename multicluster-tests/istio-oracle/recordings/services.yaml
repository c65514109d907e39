registry-only-pod-addresses:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  requests:
  - {by: web, url: "http://x:8080/", to: "NET.22:8080", istio: {status: 502}}
  - {by: web, url: "tcp://x:9000/", to: "NET.22:9000", istio: {status: closed}}
  - {by: web, url: "tcp://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "http://x:8080/", to: "NET.24:8080", istio: {status: 502}}
  - {by: web, url: "tcp://x:9000/", to: "NET.24:9000", istio: {status: closed}}
  - {by: web, url: "tcp://x:8888/", to: "NET.24:8888", istio: {status: closed}}
  - {by: web, url: "http://unknown.test/", to: "10.250.1.102:80", istio: {status: 502}}

strict-pod-addresses:
  objects:
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  requests:
  - {by: web, url: "http://x:8080/", to: "NET.22:8080", istio: {status: 503}}
  - {by: web, url: "tcp://x:9000/", to: "NET.22:9000", istio: {status: closed}}
  - {by: web, url: "tcp://x:8888/", to: "NET.22:8888", istio: {status: closed}}
  - {by: web, url: "http://x:8080/", to: "NET.24:8080", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "tcp://x:9000/", to: "NET.24:9000", istio: {status: pong, backends: "plain:9000"}}
  - {by: web, url: "tcp://x:8888/", to: "NET.24:8888", istio: {status: pong, backends: "plain:8888"}}
  - {by: web, url: "http://unknown.test/", to: "10.250.1.102:80", istio: {status: 503}}

service-export-private:
  objects:
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: extra, port: {number: 80}}}]}]}}
  - {kind: Service, name: extra, namespace: shop, annotations: {networking.istio.io/exportTo: "."}, spec: {clusterIP: "10.250.1.120", selector: {app: api, version: v1}, ports: [{name: http, port: 80, targetPort: 8080}]}}
  requests:
  - {by: web, url: "http://extra/", to: "10.250.1.120:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://extra.shop/", to: "10.250.1.120:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}

service-export-none:
  objects:
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: extra, port: {number: 80}}}]}]}}
  - {kind: Service, name: extra, namespace: shop, annotations: {networking.istio.io/exportTo: "~"}, spec: {clusterIP: "10.250.1.120", selector: {app: api, version: v1}, ports: [{name: http, port: 80, targetPort: 8080}]}}
  requests:
  - {by: web, url: "http://extra/", to: "10.250.1.120:80", istio: {status: 503}}
  - {by: other, url: "http://extra.shop/", to: "10.250.1.120:80", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}

service-export-team:
  objects:
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: extra, port: {number: 80}}}]}]}}
  - {kind: Service, name: extra, namespace: shop, annotations: {networking.istio.io/exportTo: team}, spec: {clusterIP: "10.250.1.120", selector: {app: api, version: v1}, ports: [{name: http, port: 80, targetPort: 8080}]}}
  requests:
  - {by: web, url: "http://extra/", to: "10.250.1.120:80", istio: {status: 503}}
  - {by: other, url: "http://extra.shop/", to: "10.250.1.120:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}

service-port-names:
  objects:
  - {kind: Service, name: extra, namespace: legacy, spec: {clusterIP: "10.250.1.120", selector: {app: plain}, ports: [{name: http-x, port: 1001, targetPort: 8888}, {name: httpx, port: 1002, targetPort: 8888}, {name: tcp-http, port: 1003, targetPort: 8888}, {name: web, port: 1004, targetPort: 8888, appProtocol: http}, {name: http-y, port: 1005, targetPort: 8888, appProtocol: tcp}, {name: grpc-web, port: 1006, targetPort: 8888}, {name: http2, port: 1007, targetPort: 8888}, {name: h, port: 1008, targetPort: 8888, appProtocol: kubernetes.io/h2c}, {name: https, port: 1009, targetPort: 8888}, {name: w, port: 1010, targetPort: 8888, appProtocol: kubernetes.io/ws}, {name: tcp-z, port: 1011, targetPort: 8888, appProtocol: custom}, {name: redis, port: 1012, targetPort: 8888}, {name: u, port: 1013, targetPort: 8888, appProtocol: HTTP}, {name: v, port: 27017, targetPort: 8888}, {name: grpc-a, port: 1014, targetPort: 8888, appProtocol: custom}]}}
  - {kind: VirtualService, name: a, namespace: legacy, spec: {hosts: [extra], http: [{headers: {request: {set: {x-k: http}}}, route: [{destination: {host: extra}}]}]}}
  requests:
  - {by: web, url: "http://extra.legacy:1001/", to: "10.250.1.120:1001", istio: {status: 200, backends: "plain:8888", request.x-k: http}}
  - {by: web, url: "http://extra.legacy:1002/", to: "10.250.1.120:1002", istio: {status: 200, backends: "plain:8888", request.x-k: http}}
  - {by: web, url: "http://extra.legacy:1003/", to: "10.250.1.120:1003", istio: {status: 200, backends: "plain:8888"}}
  - {by: web, url: "http://extra.legacy:1004/", to: "10.250.1.120:1004", istio: {status: 200, backends: "plain:8888", request.x-k: http}}
  - {by: web, url: "http://extra.legacy:1005/", to: "10.250.1.120:1005", istio: {status: 200, backends: "plain:8888"}}
  - {by: web, url: "http://extra.legacy:1006/", to: "10.250.1.120:1006", istio: {status: 200, backends: "plain:8888", proto: h2, request.x-k: http}}
  - {by: web, url: "http://extra.legacy:1007/", to: "10.250.1.120:1007", istio: {status: 200, backends: "plain:8888", proto: h2, request.x-k: http}}
  - {by: web, url: "http://extra.legacy:1008/", to: "10.250.1.120:1008", istio: {status: 200, backends: "plain:8888", proto: h2, request.x-k: http}}
  - {by: web, url: "http://extra.legacy:1009/", to: "10.250.1.120:1009", istio: {status: 200, backends: "plain:8888"}}
  - {by: web, url: "http://extra.legacy:1010/", to: "10.250.1.120:1010", istio: {status: 200, backends: "plain:8888", request.x-k: http}}
  - {by: web, url: "http://extra.legacy:1011/", to: "10.250.1.120:1011", istio: {status: 200, backends: "plain:8888", request.x-k: http}}
  - {by: web, url: "http://extra.legacy:1012/", to: "10.250.1.120:1012", istio: {status: 200, backends: "plain:8888"}}
  - {by: web, url: "http://extra.legacy:1013/", to: "10.250.1.120:1013", istio: {status: 200, backends: "plain:8888", request.x-k: http}}
  - {by: web, url: "http://extra.legacy:27017/", to: "10.250.1.120:27017", istio: {status: 200, backends: "plain:8888"}}
  - {by: web, url: "http://extra.legacy:1014/", to: "10.250.1.120:1014", istio: {status: 200, backends: "plain:8888", request.x-k: http}}

service-headless:
  objects:
  - {kind: PeerAuthentication, name: a, namespace: istio-system, spec: {mtls: {mode: STRICT}}}
  - {kind: Service, name: head, namespace: shop, spec: {clusterIP: None, selector: {app: api}, ports: [{name: http, port: 8080, targetPort: 8080}, {name: tcp, port: 9000, targetPort: 9000}]}}
  requests:
  - {by: web, url: "http://head:8080/", to: "NET.23:8080", repeat: 10, istio: {status: 200, backends: "v2:8080"}}
  - {by: web, url: "http://NET.23:8080/", to: "NET.23:8080", istio: {status: 503}}
  - {by: web, url: "tcp://head:9000/", to: "NET.23:9000", istio: {status: pong, backends: "v2:9000"}}
  - {by: web, url: "http://p.head.shop:8080/", to: "NET.23:8080", istio: {status: 200, backends: "v2:8080", mtls: true}}

service-external-name:
  objects:
  - {kind: Service, name: alias, namespace: shop, spec: {type: ExternalName, externalName: one.shop.svc.cluster.local}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{route: [{destination: {host: two.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: alias, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://alias/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}

service-no-endpoints:
  objects:
  - {kind: Service, name: extra, namespace: shop, spec: {clusterIP: "10.250.1.120", selector: {app: nobody}, ports: [{name: http, port: 80, targetPort: 8080}, {name: tcp, port: 9000, targetPort: 9000}]}}
  requests:
  - {by: web, url: "http://extra/", to: "10.250.1.120:80", istio: {status: 503}}
  - {by: web, url: "tcp://extra:9000/", to: "10.250.1.120:9000", istio: {status: closed}}

service-selects-workload-entry:
  objects:
  - {kind: Service, name: extra, namespace: shop, spec: {clusterIP: "10.250.1.120", selector: {app: vm}, ports: [{name: http, port: 80, targetPort: 8080}]}}
  - {kind: WorkloadEntry, name: a, namespace: shop, spec: {address: NET.26, labels: {app: vm}}}
  requests:
  - {by: web, url: "http://extra/", to: "10.250.1.120:80", istio: {status: 200, backends: "out2:8080"}}

service-two-protocols:
  objects:
  - {kind: Service, name: extra, namespace: shop, spec: {clusterIP: "10.250.1.120", selector: {app: api, version: v1}, ports: [{name: tcp, port: 80, targetPort: 8080}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: shop, spec: {action: DENY, rules: [{to: [{operation: {paths: [/x]}}]}]}}
  requests:
  - {by: web, url: "http://extra/", to: "10.250.1.120:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://extra/x", to: "10.250.1.120:80", istio: {status: 403}}
