default-headers:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}, {port: {number: 443, name: p443, protocol: HTTPS}, hosts: ["*.site.test"], tls: {mode: SIMPLE, credentialName: site}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/shop/sa/web', request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: istio-envoy, response.x-envoy-decorator-operation: "api.shop.svc.cluster.local:80/*", response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-envoy-external-address: NET.26, request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account', request.x-forwarded-for: NET.26, request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: istio-envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-envoy-external-address: NET.26, request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account', request.x-forwarded-for: NET.26, request.x-forwarded-proto: https, request.x-request-id: UUID, response.server: istio-envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", compare: [proxy-headers], istio: {status: 200, backends: "plain:8080", request.x-envoy-attempt-count: "1", request.x-envoy-decorator-operation: "plain.legacy.svc.cluster.local:80/*", request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", compare: [proxy-headers], istio: {status: 200, backends: "out1:80", request.x-envoy-attempt-count: "1", request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", server: {headers: [[server, app/1], [x-powered-by, x]]}, compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/shop/sa/web', request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", server: {headers: [[server, app/1]]}, compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-envoy-external-address: NET.26, request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account', request.x-forwarded-for: NET.26, request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: istio-envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}

client-supplied-headers:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", headers: ["x-forwarded-for: 192.0.2.1", "x-forwarded-proto: https", "x-forwarded-client-cert: URI=x", "x-request-id: mine", "x-envoy-external-address: 192.0.2.2", "x-envoy-internal: true", "x-envoy-original-path: /o", "x-forwarded-host: h", "x-forwarded-port: 1", "forwarded: for=1", "x-b3-traceid: 463ac35c9f6413ad", "x_under: 1", "te: trailers", "x-real-ip: 192.0.2.3"], compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-envoy-internal: "(removed)", request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/shop/sa/web', response.server: envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: plain, url: "http://one.shop/", to: "10.250.1.102:80", headers: ["x-forwarded-for: 192.0.2.1", "x-forwarded-proto: https", "x-forwarded-client-cert: URI=x", "x-request-id: mine", "x-envoy-external-address: 192.0.2.2", "x-envoy-internal: true", "x-envoy-original-path: /o", "x-forwarded-host: h", "x-forwarded-port: 1", "forwarded: for=1", "x-b3-traceid: 463ac35c9f6413ad", "x_under: 1", "te: trailers", "x-real-ip: 192.0.2.3"], compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", request.x-envoy-internal: "(removed)", request.x-forwarded-client-cert: "(removed)", response.server: istio-envoy, response.x-envoy-decorator-operation: "api.shop.svc.cluster.local:80/*", response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", headers: ["x-forwarded-for: 192.0.2.1", "x-forwarded-proto: https", "x-forwarded-client-cert: URI=x", "x-request-id: mine", "x-envoy-external-address: 192.0.2.2", "x-envoy-internal: true", "x-envoy-original-path: /o", "x-forwarded-host: h", "x-forwarded-port: 1", "forwarded: for=1", "x-b3-traceid: 463ac35c9f6413ad", "x_under: 1", "te: trailers", "x-real-ip: 192.0.2.3"], compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-envoy-external-address: NET.26, request.x-envoy-internal: "(removed)", request.x-envoy-original-path: "(removed)", request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account', request.x-forwarded-for: "192.0.2.1,NET.26", request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: istio-envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", headers: ["x-forwarded-for: 192.0.2.1", "x-forwarded-proto: https", "x-forwarded-client-cert: URI=x", "x-request-id: mine", "x-envoy-external-address: 192.0.2.2", "x-envoy-internal: true", "x-envoy-original-path: /o", "x-forwarded-host: h", "x-forwarded-port: 1", "forwarded: for=1", "x-b3-traceid: 463ac35c9f6413ad", "x_under: 1", "te: trailers", "x-real-ip: 192.0.2.3"], compare: [proxy-headers], istio: {status: 200, backends: "plain:8080", request.x-envoy-attempt-count: "1", request.x-envoy-decorator-operation: "plain.legacy.svc.cluster.local:80/*", request.x-envoy-internal: "(removed)", request.x-forwarded-client-cert: "(removed)", response.server: envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}

default-protocols:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}, {port: {number: 443, name: p443, protocol: HTTPS}, hosts: ["*.site.test"], tls: {mode: SIMPLE, credentialName: site}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: ["*.site.test"], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", version: "2", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one:7070/", to: "10.250.1.102:7070", istio: {status: 200, backends: "v1:7070", mtls: true, proto: h2}}
  - {by: web, url: "http://one:7070/", to: "10.250.1.102:7070", version: "2", istio: {status: 200, backends: "v1:7070", mtls: true, proto: h2}}
  - {by: web, url: "http://plain.legacy:8090/", to: "10.250.1.105:8090", version: "2", istio: {status: 200, backends: "plain:8090", proto: h2}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", version: "2", istio: {status: 200, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy:7070/", to: "10.250.1.105:7070", istio: {status: 200, backends: "plain:7070", proto: h2}}
  - {by: plain, url: "http://one/", to: "10.250.1.102:80", version: "2", istio: {status: 200, backends: "v1:8080"}}
  - {by: plain, url: "http://one:7070/", to: "10.250.1.102:7070", istio: {status: 200, backends: "v1:7070", proto: h2}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", version: "2", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", version: "2", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "https://one/", to: "10.250.1.102:443", istio: {status: 200, backends: "v1:8443", tls: one}}
  - {by: web, url: "tcp://one:3306/", to: "10.250.1.102:3306", istio: {status: pong, backends: "v1:3306"}}
  - {by: plain, url: "tcp://one:3306/", to: "10.250.1.102:3306", istio: {status: timeout}}
  - {by: web, url: "http://one:9000/", to: "10.250.1.102:9000", istio: {status: 200, backends: "v1:9000"}}
  - {by: web, url: "tcp://one:8090/", to: "10.250.1.102:8090", istio: {status: pong, backends: "v1:8090"}}
  - {by: web, url: "tcp://one:80/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: web, url: "https://one:80/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: plain, url: "https://one:80/", to: "10.250.1.102:80", istio: {status: closed}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", version: "1.0", istio: {status: 426}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", headers: ["connection: upgrade", "upgrade: websocket"], server: {status: 101, headers: [[connection, upgrade], [upgrade, websocket]]}, istio: {status: 101, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", headers: ["connection: upgrade", "upgrade: spdy/3.1"], istio: {status: 403}}

default-host-header:
  objects: []
  requests:
  - {by: web, url: "http://two/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two:80/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two:99/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://TWO/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two.shop.svc/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two.shop.svc.cluster/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://two.shop.svc.cluster.local/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two.shop.svc.cluster.local./", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://unknown.test/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://10.250.1.103/", to: "10.250.1.102:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://other/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://other.team/", to: "10.250.1.102:80", istio: {status: 200, backends: "other:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "NET.25:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://two/", to: "NET.22:8080", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://web:8080/", to: "NET.22:8080", istio: {status: 200, backends: "web:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy:8090/", to: "10.250.1.102:8090", istio: {status: 200, backends: "v1:8090"}}
  - {by: other, url: "http://two/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080"}}
  - {by: web, url: "http://web:8080/", to: "10.250.1.106:8080", istio: {status: 200, backends: "web:8080", mtls: true}}
  - {by: web, url: "http://x:8888/", to: "NET.22:8888", istio: {status: 200, backends: "v1:8888"}}
  - {by: web, url: "http://x:8999/", to: "NET.22:8999", istio: {status: 503}}

default-retries:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", server: {status: 503}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", method: POST, server: {status: 503}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", server: {close: 1}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", method: POST, server: {close: 1}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", server: {status: 503}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", method: POST, server: {status: 503}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", server: {close: 1}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", method: POST, server: {close: 1}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", server: {status: 503}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", method: POST, server: {status: 503}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", server: {close: 1}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://plain.legacy/", to: "10.250.1.105:80", method: POST, server: {close: 1}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one:7070/", to: "10.250.1.102:7070", method: POST, version: "2", headers: ["content-type: application/grpc"], server: {headers: [[content-type, application/grpc], [grpc-status, "14"]]}, istio: {status: 200, backends: "v1:7070 v1:7070 v1:7070", mtls: true, proto: h2}}
