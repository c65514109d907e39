rewrite:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], rewrite: {uri: /}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /b/}}], rewrite: {uri: /n}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {exact: /c}}], rewrite: {uri: /n}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {regex: "/d/.*"}}], rewrite: {uri: /n}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /e}}], rewrite: {authority: n.test}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /f}}], rewrite: {uriRegexRewrite: {match: "^/f/([^/]+)(/.*)$", rewrite: "\\2/i/\\1"}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /g}}], rewrite: {uri: "/n?z=1"}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /H}, ignoreUriCase: true}], rewrite: {uri: /n}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /i/}}, {uri: {prefix: /i}}], rewrite: {uri: /}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /j}}], rewrite: {uriRegexRewrite: {match: j, rewrite: "$1k"}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /k}}], rewrite: {uriRegexRewrite: {match: "/k(/|$)(.*)", rewrite: "/\\2"}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /l}}], rewrite: {uriRegexRewrite: {match: "^/l/(.*)", rewrite: "/n?id=\\1"}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {rewrite: {uri: /root/}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: /}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: /}}
  - {by: web, url: "http://one/a/x", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: //x}}
  - {by: out2, url: "http://a.site.test/a/x", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: //x}}
  - {by: web, url: "http://one/ax?q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/x?q"}}
  - {by: out2, url: "http://a.site.test/ax?q", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/x?q"}}
  - {by: web, url: "http://one/b/x", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: /nx}}
  - {by: out2, url: "http://a.site.test/b/x", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: /nx}}
  - {by: web, url: "http://one/c?q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/n?q"}}
  - {by: out2, url: "http://a.site.test/c?q", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/n?q"}}
  - {by: web, url: "http://one/d/x?q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/n?q"}}
  - {by: out2, url: "http://a.site.test/d/x?q", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/n?q"}}
  - {by: web, url: "http://one/e", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, host: n.test}}
  - {by: out2, url: "http://a.site.test/e", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, host: n.test}}
  - {by: web, url: "http://one/f/x/y?q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/y/i/x?q"}}
  - {by: out2, url: "http://a.site.test/f/x/y?q", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/y/i/x?q"}}
  - {by: web, url: "http://one/f", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/f", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/g?q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/n?z=1?q"}}
  - {by: out2, url: "http://a.site.test/g?q", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/n?z=1?q"}}
  - {by: web, url: "http://one/g/x", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/n?z=1/x"}}
  - {by: out2, url: "http://a.site.test/g/x", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/n?z=1/x"}}
  - {by: web, url: "http://one/h/x", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: /n/x}}
  - {by: out2, url: "http://a.site.test/h/x", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: /n/x}}
  - {by: web, url: "http://one/i", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: /}}
  - {by: out2, url: "http://a.site.test/i", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: /}}
  - {by: web, url: "http://one/i/x", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: /x}}
  - {by: out2, url: "http://a.site.test/i/x", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: /x}}
  - {by: web, url: "http://one/jj?j", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/$1k$1k?j"}}
  - {by: out2, url: "http://a.site.test/jj?j", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/$1k$1k?j"}}
  - {by: web, url: "http://one/k", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: /}}
  - {by: out2, url: "http://a.site.test/k", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: /}}
  - {by: web, url: "http://one/k/x", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: /x}}
  - {by: out2, url: "http://a.site.test/k/x", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: /x}}
  - {by: web, url: "http://one/l/1", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/n?id=1"}}
  - {by: out2, url: "http://a.site.test/l/1", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/n?id=1"}}
  - {by: web, url: "http://one/l/1?q", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/n?id=1?q"}}
  - {by: out2, url: "http://a.site.test/l/1?q", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: "/n?id=1?q"}}
  - {by: web, url: "http://one/m/x", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: /root/m/x}}
  - {by: out2, url: "http://a.site.test/m/x", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: /root/m/x}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: /root/}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: /root/}}
  - {by: web, url: "http://one/z", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: /root/z}}
  - {by: out2, url: "http://a.site.test/z", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: /root/z}}

rewrite-to-space:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], rewrite: {uri: " "}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a/x", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, path: /x}}
  - {by: out2, url: "http://a.site.test/a/x", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, path: /x}}
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", istio: {status: 400}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 400}}
  - {by: web, url: "http://one/a?q", to: "10.250.1.102:80", istio: {status: 400}}
  - {by: out2, url: "http://a.site.test/a?q", to: "NET.10:8080", istio: {status: 400}}

rewrite-without-slash:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a/}}], rewrite: {uri: n/}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a/x", to: "10.250.1.102:80", istio: {status: 400}}
  - {by: out2, url: "http://a.site.test/a/x", to: "NET.10:8080", istio: {status: 400}}

rewrite-original-path:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], rewrite: {uri: /n, authority: n.test}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /b}}], rewrite: {uri: /n, authority: n.test}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a/x?q", to: "10.250.1.102:80", compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, host: n.test, path: "/n/x?q", request.x-envoy-attempt-count: "1", request.x-envoy-original-host: one, request.x-envoy-original-path: "/a/x?q", request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/shop/sa/web', request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: out2, url: "http://a.site.test/a/x?q", to: "NET.10:8080", compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, host: n.test, path: "/n/x?q", request.x-envoy-attempt-count: "1", request.x-envoy-external-address: NET.26, request.x-envoy-original-host: a.site.test, request.x-envoy-original-path: "/a/x?q", request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account', request.x-forwarded-for: NET.26, request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: istio-envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: web, url: "http://one/b/x?q", to: "10.250.1.102:80", compare: [proxy-headers], istio: {status: 200, backends: "plain:8080", host: n.test, path: "/n/x?q", request.x-envoy-attempt-count: "1", request.x-envoy-decorator-operation: "plain.legacy.svc.cluster.local:80/b*", request.x-envoy-original-host: one, request.x-envoy-original-path: "/b/x?q", request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: out2, url: "http://a.site.test/b/x?q", to: "NET.10:8080", compare: [proxy-headers], istio: {status: 200, backends: "plain:8080", host: n.test, path: "/n/x?q", request.x-envoy-attempt-count: "1", request.x-envoy-decorator-operation: "plain.legacy.svc.cluster.local:80/b*", request.x-envoy-external-address: NET.26, request.x-envoy-original-host: a.site.test, request.x-envoy-original-path: "/b/x?q", request.x-forwarded-for: NET.26, request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: istio-envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}

redirect:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /0/}}], redirect: {uri: /n}}, {match: [{uri: {prefix: /1/}}], redirect: {uri: "/n?z"}}, {match: [{uri: {prefix: /2/}}], redirect: {authority: n.test}}, {match: [{uri: {prefix: /3/}}], redirect: {scheme: https}}, {match: [{uri: {prefix: /4/}}], redirect: {port: 8443}}, {match: [{uri: {prefix: /5/}}], redirect: {scheme: https, port: 443}}, {match: [{uri: {prefix: /6/}}], redirect: {derivePort: FROM_REQUEST_PORT}}, {match: [{uri: {prefix: /7/}}], redirect: {scheme: https, derivePort: FROM_REQUEST_PORT}}, {match: [{uri: {prefix: /8/}}], redirect: {scheme: https, derivePort: FROM_PROTOCOL_DEFAULT}}, {match: [{uri: {prefix: /9/}}], redirect: {uri: /n, redirectCode: 302}}, {match: [{uri: {prefix: /10/}}], redirect: {authority: "n.test:99"}}, {match: [{uri: {prefix: /11/}}], redirect: {uri: /n, port: 80}}, {match: [{uri: {prefix: /12/}}], redirect: {uri: "/#/home"}}]}}
  requests:
  - {by: web, url: "http://one/0/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one/n?q"}}
  - {by: out2, url: "http://a.site.test/0/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test/n?q"}}
  - {by: web, url: "http://one:80/0/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one:80/n?q"}}
  - {by: out2, url: "http://a.site.test:80/0/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test:80/n?q"}}
  - {by: web, url: "http://one/1/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one/n?z"}}
  - {by: out2, url: "http://a.site.test/1/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test/n?z"}}
  - {by: web, url: "http://one:80/1/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one:80/n?z"}}
  - {by: out2, url: "http://a.site.test:80/1/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test:80/n?z"}}
  - {by: web, url: "http://one/2/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://n.test/2/x?q"}}
  - {by: out2, url: "http://a.site.test/2/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://n.test/2/x?q"}}
  - {by: web, url: "http://one:80/2/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://n.test/2/x?q"}}
  - {by: out2, url: "http://a.site.test:80/2/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://n.test/2/x?q"}}
  - {by: web, url: "http://one/3/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "https://one/3/x?q"}}
  - {by: out2, url: "http://a.site.test/3/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/3/x?q"}}
  - {by: web, url: "http://one:80/3/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "https://one/3/x?q"}}
  - {by: out2, url: "http://a.site.test:80/3/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/3/x?q"}}
  - {by: web, url: "http://one/4/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one:8443/4/x?q"}}
  - {by: out2, url: "http://a.site.test/4/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test:8443/4/x?q"}}
  - {by: web, url: "http://one:80/4/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one:8443/4/x?q"}}
  - {by: out2, url: "http://a.site.test:80/4/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test:8443/4/x?q"}}
  - {by: web, url: "http://one/5/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "https://one/5/x?q"}}
  - {by: out2, url: "http://a.site.test/5/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/5/x?q"}}
  - {by: web, url: "http://one:80/5/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "https://one/5/x?q"}}
  - {by: out2, url: "http://a.site.test:80/5/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/5/x?q"}}
  - {by: web, url: "http://one/6/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one/6/x?q"}}
  - {by: out2, url: "http://a.site.test/6/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test/6/x?q"}}
  - {by: web, url: "http://one:80/6/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one:80/6/x?q"}}
  - {by: out2, url: "http://a.site.test:80/6/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test:80/6/x?q"}}
  - {by: web, url: "http://one/7/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "https://one:80/7/x?q"}}
  - {by: out2, url: "http://a.site.test/7/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test:80/7/x?q"}}
  - {by: web, url: "http://one:80/7/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "https://one:80/7/x?q"}}
  - {by: out2, url: "http://a.site.test:80/7/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test:80/7/x?q"}}
  - {by: web, url: "http://one/8/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "https://one/8/x?q"}}
  - {by: out2, url: "http://a.site.test/8/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/8/x?q"}}
  - {by: web, url: "http://one:80/8/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "https://one/8/x?q"}}
  - {by: out2, url: "http://a.site.test:80/8/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "https://a.site.test/8/x?q"}}
  - {by: web, url: "http://one/9/x?q", to: "10.250.1.102:80", istio: {status: 302, response.location: "http://one/n?q"}}
  - {by: out2, url: "http://a.site.test/9/x?q", to: "NET.10:8080", istio: {status: 302, response.location: "http://a.site.test/n?q"}}
  - {by: web, url: "http://one:80/9/x?q", to: "10.250.1.102:80", istio: {status: 302, response.location: "http://one:80/n?q"}}
  - {by: out2, url: "http://a.site.test:80/9/x?q", to: "NET.10:8080", istio: {status: 302, response.location: "http://a.site.test:80/n?q"}}
  - {by: web, url: "http://one/10/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://n.test:99/10/x?q"}}
  - {by: out2, url: "http://a.site.test/10/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://n.test:99/10/x?q"}}
  - {by: web, url: "http://one:80/10/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://n.test:99/10/x?q"}}
  - {by: out2, url: "http://a.site.test:80/10/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://n.test:99/10/x?q"}}
  - {by: web, url: "http://one/11/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one/n?q"}}
  - {by: out2, url: "http://a.site.test/11/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test/n?q"}}
  - {by: web, url: "http://one:80/11/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one:80/n?q"}}
  - {by: out2, url: "http://a.site.test:80/11/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test:80/n?q"}}
  - {by: web, url: "http://one/12/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one/#/home?q"}}
  - {by: out2, url: "http://a.site.test/12/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test/#/home?q"}}
  - {by: web, url: "http://one:80/12/x?q", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one:80/#/home?q"}}
  - {by: out2, url: "http://a.site.test:80/12/x?q", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test:80/#/home?q"}}

redirect-odd-0:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], redirect: {uri: "https://n.test/x"}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a/x", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one/https://n.test/x"}}
  - {by: out2, url: "http://a.site.test/a/x", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test/https://n.test/x"}}

redirect-odd-1:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], redirect: {uri: /n, redirectCode: 304}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}, rejected: true}
  requests:
  - {by: web, url: "http://one/a/x", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a/x", to: "NET.10:8080", istio: {status: 404}}

redirect-odd-2:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], redirect: {prefixRewrite: /n}}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a/x", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one/n/x"}}
  - {by: out2, url: "http://a.site.test/a/x", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test/n/x"}}

direct:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {response: {set: {x-s: "1"}}}, directResponse: {status: 503, body: {string: hi}}}, {match: [{uri: {prefix: /b}}], headers: {response: {set: {content-type: application/json}}}, directResponse: {status: 200, body: {bytes: "e30="}}}, {match: [{uri: {prefix: /c}}], headers: {response: {set: {x-s: "1"}}}, redirect: {uri: /n}}, {match: [{uri: {prefix: /d}}], headers: {response: {set: {x-s: "1"}}}, fault: {abort: {httpStatus: 418, percentage: {value: 100}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /e}}], fault: {abort: {httpStatus: 418}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /f}}], headers: {response: {set: {x-s: "1"}}}, route: [{destination: {host: none.test, port: {number: 80}}}]}, {match: [{uri: {prefix: /g}}], fault: {delay: {fixedDelay: "9s"}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /h}}], headers: {response: {set: {location: /z}}}, directResponse: {status: 302}}, {match: [{uri: {prefix: /i}}], fault: {delay: {fixedDelay: "1s", percentage: {value: 100}}}, timeout: "0.7s", route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /j}}], headers: {response: {set: {x-s: "1"}}}, timeout: "0.2s", route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", compare: [body], istio: {status: 503, response.content-type: text/plain, response.x-s: "1", body: hi}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", compare: [body], istio: {status: 503, response.content-type: text/plain, response.x-s: "1", body: hi}}
  - {by: web, url: "http://one/b", to: "10.250.1.102:80", compare: [body], istio: {status: 200, response.content-type: application/json, body: "{}"}}
  - {by: out2, url: "http://a.site.test/b", to: "NET.10:8080", compare: [body], istio: {status: 200, response.content-type: application/json, body: "{}"}}
  - {by: web, url: "http://one/c", to: "10.250.1.102:80", istio: {status: 301, response.location: "http://one/n", response.x-s: "1"}}
  - {by: out2, url: "http://a.site.test/c", to: "NET.10:8080", istio: {status: 301, response.location: "http://a.site.test/n", response.x-s: "1"}}
  - {by: web, url: "http://one/d", to: "10.250.1.102:80", istio: {status: 418, response.x-s: "1"}}
  - {by: out2, url: "http://a.site.test/d", to: "NET.10:8080", istio: {status: 418, response.x-s: "1"}}
  - {by: web, url: "http://one/e", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/e", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/f", to: "10.250.1.102:80", istio: {status: 503, response.x-s: "1"}}
  - {by: out2, url: "http://a.site.test/f", to: "NET.10:8080", istio: {status: 503, response.x-s: "1"}}
  - {by: web, url: "http://one/g", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/g", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", istio: {status: 302, response.location: /z}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", istio: {status: 302, response.location: /z}}
  - {by: web, url: "http://one/i", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/i", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/j", to: "10.250.1.102:80", server: {sleep: 1}, istio: {status: 504, backends: "v1:8080", mtls: true, response.x-s: "1"}}
  - {by: out2, url: "http://a.site.test/j", to: "NET.10:8080", server: {sleep: 1}, istio: {status: 504, backends: "v1:8080", mtls: true, response.x-s: "1"}}

cors:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], corsPolicy: {allowOrigins: [{exact: "https://o.test"}], allowMethods: [GET, POST], allowHeaders: [x-a, x-b], exposeHeaders: [x-c], maxAge: "24h", allowCredentials: true}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /b}}], corsPolicy: {allowOrigins: [{exact: "*"}]}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /c}}], corsPolicy: {allowOrigin: ["*"]}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /d}}], corsPolicy: {allowOrigins: [{regex: "https://.*[.]test"}], unmatchedPreflights: IGNORE}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /e}}], corsPolicy: {allowOrigins: [{prefix: "*"}], allowCredentials: false}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /f}}], corsPolicy: {allowMethods: [GET]}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /g}}], corsPolicy: {allowOrigins: [{exact: "https://*.test"}]}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-credentials: "true", response.access-control-allow-origin: "https://o.test", response.access-control-expose-headers: x-c}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-credentials: "true", response.access-control-allow-origin: "https://o.test", response.access-control-expose-headers: x-c}}
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", headers: ["origin: http://z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", headers: ["origin: http://z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: https://o.test", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-credentials: "true", response.access-control-allow-headers: "x-a,x-b", response.access-control-allow-methods: "GET,POST", response.access-control-allow-origin: "https://o.test", response.access-control-expose-headers: x-c, response.access-control-max-age: "86400"}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", method: OPTIONS, headers: ["origin: https://o.test", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-credentials: "true", response.access-control-allow-headers: "x-a,x-b", response.access-control-allow-methods: "GET,POST", response.access-control-allow-origin: "https://o.test", response.access-control-expose-headers: x-c, response.access-control-max-age: "86400"}}
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: http://z", "access-control-request-method: POST"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", method: OPTIONS, headers: ["origin: http://z", "access-control-request-method: POST"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-credentials: "true", response.access-control-allow-origin: "https://o.test", response.access-control-expose-headers: x-c}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", method: OPTIONS, headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-credentials: "true", response.access-control-allow-origin: "https://o.test", response.access-control-expose-headers: x-c}}
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", headers: ["origin: https://o.test"], server: {headers: [[access-control-allow-origin, "*"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-credentials: "true", response.access-control-allow-origin: "https://o.test", response.access-control-expose-headers: x-c}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", headers: ["origin: https://o.test"], server: {headers: [[access-control-allow-origin, "*"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-credentials: "true", response.access-control-allow-origin: "https://o.test", response.access-control-expose-headers: x-c}}
  - {by: web, url: "http://one/b", to: "10.250.1.102:80", headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/b", to: "NET.10:8080", headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/b", to: "10.250.1.102:80", headers: ["origin: http://z"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "http://z"}}
  - {by: out2, url: "http://a.site.test/b", to: "NET.10:8080", headers: ["origin: http://z"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "http://z"}}
  - {by: web, url: "http://one/b", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: https://o.test", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/b", to: "NET.10:8080", method: OPTIONS, headers: ["origin: https://o.test", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/b", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: http://z", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-origin: "http://z"}}
  - {by: out2, url: "http://a.site.test/b", to: "NET.10:8080", method: OPTIONS, headers: ["origin: http://z", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-origin: "http://z"}}
  - {by: web, url: "http://one/b", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/b", to: "NET.10:8080", method: OPTIONS, headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/b", to: "10.250.1.102:80", headers: ["origin: https://o.test"], server: {headers: [[access-control-allow-origin, "*"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/b", to: "NET.10:8080", headers: ["origin: https://o.test"], server: {headers: [[access-control-allow-origin, "*"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/c", to: "10.250.1.102:80", headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/c", to: "NET.10:8080", headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/c", to: "10.250.1.102:80", headers: ["origin: http://z"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "http://z"}}
  - {by: out2, url: "http://a.site.test/c", to: "NET.10:8080", headers: ["origin: http://z"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "http://z"}}
  - {by: web, url: "http://one/c", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: https://o.test", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/c", to: "NET.10:8080", method: OPTIONS, headers: ["origin: https://o.test", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/c", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: http://z", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-origin: "http://z"}}
  - {by: out2, url: "http://a.site.test/c", to: "NET.10:8080", method: OPTIONS, headers: ["origin: http://z", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-origin: "http://z"}}
  - {by: web, url: "http://one/c", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/c", to: "NET.10:8080", method: OPTIONS, headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/c", to: "10.250.1.102:80", headers: ["origin: https://o.test"], server: {headers: [[access-control-allow-origin, "*"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/c", to: "NET.10:8080", headers: ["origin: https://o.test"], server: {headers: [[access-control-allow-origin, "*"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/d", to: "10.250.1.102:80", headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/d", to: "NET.10:8080", headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/d", to: "10.250.1.102:80", headers: ["origin: http://z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/d", to: "NET.10:8080", headers: ["origin: http://z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/d", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: https://o.test", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/d", to: "NET.10:8080", method: OPTIONS, headers: ["origin: https://o.test", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/d", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: http://z", "access-control-request-method: POST"], istio: {status: 200}}
  - {by: out2, url: "http://a.site.test/d", to: "NET.10:8080", method: OPTIONS, headers: ["origin: http://z", "access-control-request-method: POST"], istio: {status: 200}}
  - {by: web, url: "http://one/d", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/d", to: "NET.10:8080", method: OPTIONS, headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/d", to: "10.250.1.102:80", headers: ["origin: https://o.test"], server: {headers: [[access-control-allow-origin, "*"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/d", to: "NET.10:8080", headers: ["origin: https://o.test"], server: {headers: [[access-control-allow-origin, "*"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/e", to: "10.250.1.102:80", headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/e", to: "NET.10:8080", headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/e", to: "10.250.1.102:80", headers: ["origin: http://z"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "http://z"}}
  - {by: out2, url: "http://a.site.test/e", to: "NET.10:8080", headers: ["origin: http://z"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "http://z"}}
  - {by: web, url: "http://one/e", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: https://o.test", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/e", to: "NET.10:8080", method: OPTIONS, headers: ["origin: https://o.test", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/e", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: http://z", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-origin: "http://z"}}
  - {by: out2, url: "http://a.site.test/e", to: "NET.10:8080", method: OPTIONS, headers: ["origin: http://z", "access-control-request-method: POST"], istio: {status: 200, response.access-control-allow-origin: "http://z"}}
  - {by: web, url: "http://one/e", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/e", to: "NET.10:8080", method: OPTIONS, headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/e", to: "10.250.1.102:80", headers: ["origin: https://o.test"], server: {headers: [[access-control-allow-origin, "*"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: out2, url: "http://a.site.test/e", to: "NET.10:8080", headers: ["origin: https://o.test"], server: {headers: [[access-control-allow-origin, "*"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, response.access-control-allow-origin: "https://o.test"}}
  - {by: web, url: "http://one/f", to: "10.250.1.102:80", headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/f", to: "NET.10:8080", headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/f", to: "10.250.1.102:80", headers: ["origin: http://z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/f", to: "NET.10:8080", headers: ["origin: http://z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/f", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: https://o.test", "access-control-request-method: POST"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/f", to: "NET.10:8080", method: OPTIONS, headers: ["origin: https://o.test", "access-control-request-method: POST"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/f", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: http://z", "access-control-request-method: POST"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/f", to: "NET.10:8080", method: OPTIONS, headers: ["origin: http://z", "access-control-request-method: POST"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/f", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/f", to: "NET.10:8080", method: OPTIONS, headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/f", to: "10.250.1.102:80", headers: ["origin: https://o.test"], server: {headers: [[access-control-allow-origin, "*"]]}, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/f", to: "NET.10:8080", headers: ["origin: https://o.test"], server: {headers: [[access-control-allow-origin, "*"]]}, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/g", to: "10.250.1.102:80", headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/g", to: "NET.10:8080", headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/g", to: "10.250.1.102:80", headers: ["origin: http://z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/g", to: "NET.10:8080", headers: ["origin: http://z"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/g", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: https://o.test", "access-control-request-method: POST"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/g", to: "NET.10:8080", method: OPTIONS, headers: ["origin: https://o.test", "access-control-request-method: POST"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/g", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: http://z", "access-control-request-method: POST"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/g", to: "NET.10:8080", method: OPTIONS, headers: ["origin: http://z", "access-control-request-method: POST"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/g", to: "10.250.1.102:80", method: OPTIONS, headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/g", to: "NET.10:8080", method: OPTIONS, headers: ["origin: https://o.test"], istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/g", to: "10.250.1.102:80", headers: ["origin: https://o.test"], server: {headers: [[access-control-allow-origin, "*"]]}, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/g", to: "NET.10:8080", headers: ["origin: https://o.test"], server: {headers: [[access-control-allow-origin, "*"]]}, istio: {status: 200, backends: "v1:8080", mtls: true}}

header-operations:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-k: s}}, response: {set: {x-k: s}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /b}}], headers: {request: {add: {x-k: s}}, response: {add: {x-k: s, set-cookie: "b=2"}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /c}}], headers: {request: {remove: [X-K]}, response: {remove: [x-k]}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /d}}], headers: {request: {set: {x-k: s}, add: {x-k: t}, remove: [x-k]}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /e}}], headers: {request: {set: {x-k: rule}}, response: {set: {x-k: rule}}}, route: [{destination: {host: one, port: {number: 80}}, headers: {request: {set: {x-k: dest}}, response: {set: {x-k: dest}}}}]}, {match: [{uri: {prefix: /f}}], headers: {request: {set: {host: n.test}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /g}}], headers: {request: {set: {x-k: ""}}, response: {set: {x-k: ""}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /h}}], headers: {request: {set: {x-n: "%REQ(x-k)%"}, remove: [x-k]}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /i}}], headers: {request: {set: {x-k: "%REQ(x-none)%"}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /j}}], route: [{destination: {host: one, port: {number: 80}}, headers: {request: {set: {Host: n.test}}}}]}, {match: [{uri: {prefix: /k}}], headers: {request: {set: {x-h: "%REQ(:authority)%", x-p: "%REQ(:path)%", x-i: "%REQ(host)%"}}}, rewrite: {uri: /n, authority: n.test}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /l}}], headers: {request: {remove: [x-k]}}, route: [{destination: {host: one, port: {number: 80}}, headers: {request: {set: {x-k: dest}}}}]}, {match: [{uri: {prefix: /m}}], headers: {request: {set: {x-k: rule}}, response: {set: {x-k: rule}}}, route: [{destination: {host: one, port: {number: 80}}, weight: 50, headers: {request: {set: {x-k: dest}}, response: {set: {x-k: dest}}}}, {destination: {host: one, port: {number: 80}}, weight: 50, headers: {request: {set: {x-k: dest}}, response: {set: {x-k: dest}}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: s, response.x-k: s}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: s, response.x-k: s}}
  - {by: web, url: "http://one/b", to: "10.250.1.102:80", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: "client|s", response.set-cookie: "a=1|b=2", response.x-k: "app|s"}}
  - {by: out2, url: "http://a.site.test/b", to: "NET.10:8080", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: "client|s", response.set-cookie: "a=1|b=2", response.x-k: "app|s"}}
  - {by: web, url: "http://one/c", to: "10.250.1.102:80", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: "(removed)", response.x-k: "(removed)"}}
  - {by: out2, url: "http://a.site.test/c", to: "NET.10:8080", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: "(removed)", response.x-k: "(removed)"}}
  - {by: web, url: "http://one/d", to: "10.250.1.102:80", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: "s|t"}}
  - {by: out2, url: "http://a.site.test/d", to: "NET.10:8080", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: "s|t"}}
  - {by: web, url: "http://one/e", to: "10.250.1.102:80", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: dest, response.x-k: dest}}
  - {by: out2, url: "http://a.site.test/e", to: "NET.10:8080", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: dest, response.x-k: dest}}
  - {by: web, url: "http://one/f", to: "10.250.1.102:80", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, host: n.test}}
  - {by: out2, url: "http://a.site.test/f", to: "NET.10:8080", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, host: n.test}}
  - {by: web, url: "http://one/g", to: "10.250.1.102:80", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/g", to: "NET.10:8080", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/h", to: "10.250.1.102:80", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: "(removed)"}}
  - {by: out2, url: "http://a.site.test/h", to: "NET.10:8080", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: "(removed)"}}
  - {by: web, url: "http://one/i", to: "10.250.1.102:80", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/i", to: "NET.10:8080", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/j", to: "10.250.1.102:80", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, host: n.test}}
  - {by: out2, url: "http://a.site.test/j", to: "NET.10:8080", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, host: n.test}}
  - {by: web, url: "http://one/k", to: "10.250.1.102:80", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, host: n.test, path: /n, request.x-h: one, request.x-i: one, request.x-p: /k}}
  - {by: out2, url: "http://a.site.test/k", to: "NET.10:8080", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, host: n.test, path: /n, request.x-h: a.site.test, request.x-i: a.site.test, request.x-p: /k}}
  - {by: web, url: "http://one/l", to: "10.250.1.102:80", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: dest}}
  - {by: out2, url: "http://a.site.test/l", to: "NET.10:8080", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: dest}}
  - {by: web, url: "http://one/m", to: "10.250.1.102:80", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: rule, response.x-k: rule}}
  - {by: out2, url: "http://a.site.test/m", to: "NET.10:8080", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 200, backends: "v1:8080", mtls: true, request.x-k: rule, response.x-k: rule}}
  - {by: web, url: "http://one/n", to: "10.250.1.102:80", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 404}}
  - {by: out2, url: "http://a.site.test/n", to: "NET.10:8080", headers: ["x-k: client"], server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, istio: {status: 404}}

header-operations-own:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], headers: {request: {set: {x-forwarded-proto: https, x-forwarded-port: "443", x-forwarded-for: "192.0.2.9", x-request-id: z}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /b}}], headers: {request: {remove: [x-forwarded-for, x-request-id, x-forwarded-proto, x-forwarded-client-cert, x-envoy-attempt-count]}, response: {remove: [server, x-envoy-upstream-service-time]}}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /c}}], headers: {response: {set: {server: z, x-request-id: "%REQ(x-request-id)%"}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /d}}], headers: {request: {add: {x-forwarded-proto: https}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /e}}], headers: {request: {set: {x-real-ip: "%REQ(X-ENVOY-EXTERNAL-ADDRESS)%"}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/shop/sa/web', request.x-forwarded-for: "192.0.2.9", request.x-forwarded-port: "443", request.x-forwarded-proto: https, request.x-request-id: z, response.server: envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-envoy-external-address: NET.26, request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account', request.x-forwarded-for: "192.0.2.9", request.x-forwarded-port: "443", request.x-forwarded-proto: https, request.x-request-id: z, response.server: istio-envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: web, url: "http://one/b", to: "10.250.1.102:80", server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, compare: [proxy-headers], istio: {status: 200, backends: "plain:8080", request.x-envoy-decorator-operation: "plain.legacy.svc.cluster.local:80/b*", response.server: envoy}}
  - {by: out2, url: "http://a.site.test/b", to: "NET.10:8080", server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, compare: [proxy-headers], istio: {status: 200, backends: "plain:8080", request.x-envoy-decorator-operation: "plain.legacy.svc.cluster.local:80/b*", request.x-envoy-external-address: NET.26, response.server: istio-envoy}}
  - {by: web, url: "http://one/c", to: "10.250.1.102:80", server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/shop/sa/web', request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: envoy, response.x-envoy-upstream-service-time: MILLISECONDS, response.x-request-id: UUID}}
  - {by: out2, url: "http://a.site.test/c", to: "NET.10:8080", server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-envoy-external-address: NET.26, request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account', request.x-forwarded-for: NET.26, request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: istio-envoy, response.x-envoy-upstream-service-time: MILLISECONDS, response.x-request-id: UUID}}
  - {by: web, url: "http://one/d", to: "10.250.1.102:80", server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/shop/sa/web', request.x-forwarded-proto: "http,https", request.x-request-id: UUID, response.server: envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: out2, url: "http://a.site.test/d", to: "NET.10:8080", server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-envoy-external-address: NET.26, request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account', request.x-forwarded-for: NET.26, request.x-forwarded-proto: "http,https", request.x-request-id: UUID, response.server: istio-envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: web, url: "http://one/e", to: "10.250.1.102:80", server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/shop/sa/web', request.x-forwarded-proto: http, request.x-request-id: UUID, response.server: envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: out2, url: "http://a.site.test/e", to: "NET.10:8080", server: {headers: [[x-k, app], [server, app], [set-cookie, "a=1"]]}, compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-envoy-external-address: NET.26, request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account', request.x-forwarded-for: NET.26, request.x-forwarded-proto: http, request.x-real-ip: NET.26, request.x-request-id: UUID, response.server: istio-envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}

header-authority-pseudo:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{headers: {request: {set: {":authority": n.test}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true, host: n.test}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true, host: n.test}}

header-variables:
  objects:
  - {kind: Secret, name: site, namespace: istio-system, data: {tls.crt: "FILE:site.crt", tls.key: "FILE:site.key", ca.crt: "FILE:ca.crt"}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: ["*"], tls: {mode: MUTUAL, credentialName: site}}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{name: r, headers: {request: {set: {x-v0: "%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%", x-v1: "%DOWNSTREAM_LOCAL_ADDRESS%", x-v2: "%DOWNSTREAM_LOCAL_PORT%", x-v3: "%PROTOCOL%", x-v4: "%REQ(:method)%", x-v5: "%REQ(:scheme)%", x-v6: "%UPSTREAM_REMOTE_ADDRESS%", x-v7: "%UPSTREAM_CLUSTER%", x-v8: "%DOWNSTREAM_TLS_VERSION%", x-v9: "%DOWNSTREAM_PEER_SUBJECT%", x-v10: "%DOWNSTREAM_PEER_ISSUER%", x-v11: "%DOWNSTREAM_PEER_DNS_SAN%", x-v12: "%DOWNSTREAM_PEER_FINGERPRINT_256%", x-v13: "%REQUESTED_SERVER_NAME%", x-v14: "%ROUTE_NAME%", x-v15: "%RESPONSE_FLAGS%"}}}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", headers: ["x-k: abc"], cert: partner, compare: [proxy-headers], istio: {status: 200, backends: "v1:8080", mtls: true, request.x-envoy-attempt-count: "1", request.x-envoy-external-address: NET.26, request.x-forwarded-client-cert: 'Hash=SHA256;Cert=PEM;Subject="CN=partner";URI=;DNS=partner.test,By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account', request.x-forwarded-for: NET.26, request.x-forwarded-proto: https, request.x-request-id: UUID, request.x-v0: NET.26, request.x-v1: "NET.10:8443", request.x-v10: "CN=ca", request.x-v11: partner.test, request.x-v12: SHA256, request.x-v13: a.site.test, request.x-v14: r, request.x-v15: "-", request.x-v2: "8443", request.x-v3: HTTP/1.1, request.x-v4: GET, request.x-v5: https, request.x-v7: "outbound|80||one.shop.svc.cluster.local;", request.x-v8: TLSv1.3, request.x-v9: "CN=partner", response.server: istio-envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}
  - {by: out2, url: "https://a.site.test/", to: "NET.10:8443", istio: {status: closed}}

retries-meshed:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{match: [{uri: {prefix: /0/}}], retries: {attempts: 3}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /1/}}], retries: {attempts: 0}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /2/}}], retries: {attempts: 2, retryOn: "5xx"}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /3/}}], retries: {attempts: 2, retryOn: gateway-error}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /4/}}], retries: {attempts: 2, retryOn: "503"}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /5/}}], retries: {attempts: 2, retryOn: "retriable-4xx,500"}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /6/}}], retries: {attempts: 2, retryOn: retriable-status-codes}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /7/}}], retries: {attempts: 2, retryOn: reset}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /8/}}], retries: {attempts: 2, retryOn: "connect-failure,refused-stream"}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /9/}}], retries: {}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /10/}}], retries: {attempts: 1, retryOn: reset-before-request}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/0/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/0/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/0/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/0/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/1/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/1/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/1/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/1/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/2/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "v1:8080 v1:8080 v1:8080", mtls: true}}
  - {by: web, url: "http://one/2/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "v1:8080 v1:8080 v1:8080", mtls: true}}
  - {by: web, url: "http://one/2/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/2/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "v1:8080 v1:8080 v1:8080", mtls: true}}
  - {by: web, url: "http://one/3/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "v1:8080 v1:8080 v1:8080", mtls: true}}
  - {by: web, url: "http://one/3/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/3/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/3/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "v1:8080 v1:8080 v1:8080", mtls: true}}
  - {by: web, url: "http://one/4/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "v1:8080 v1:8080 v1:8080", mtls: true}}
  - {by: web, url: "http://one/4/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/4/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/4/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "v1:8080 v1:8080 v1:8080", mtls: true}}
  - {by: web, url: "http://one/5/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/5/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "v1:8080 v1:8080 v1:8080", mtls: true}}
  - {by: web, url: "http://one/5/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "v1:8080 v1:8080 v1:8080", mtls: true}}
  - {by: web, url: "http://one/5/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/6/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/6/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/6/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/6/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/7/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/7/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/7/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/7/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/8/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/8/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/8/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/8/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/9/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/9/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/9/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/9/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/10/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/10/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/10/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/10/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "v1:8080", mtls: true}}

retries-plain:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{match: [{uri: {prefix: /0/}}], retries: {attempts: 3}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /1/}}], retries: {attempts: 0}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /2/}}], retries: {attempts: 2, retryOn: "5xx"}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /3/}}], retries: {attempts: 2, retryOn: gateway-error}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /4/}}], retries: {attempts: 2, retryOn: "503"}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /5/}}], retries: {attempts: 2, retryOn: "retriable-4xx,500"}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /6/}}], retries: {attempts: 2, retryOn: retriable-status-codes}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /7/}}], retries: {attempts: 2, retryOn: reset}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /8/}}], retries: {attempts: 2, retryOn: "connect-failure,refused-stream"}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /9/}}], retries: {}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /10/}}], retries: {attempts: 1, retryOn: reset-before-request}, route: [{destination: {host: plain.legacy.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/0/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/0/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "plain:8080"}}
  - {by: web, url: "http://one/0/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "plain:8080"}}
  - {by: web, url: "http://one/0/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/1/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/1/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "plain:8080"}}
  - {by: web, url: "http://one/1/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "plain:8080"}}
  - {by: web, url: "http://one/1/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/2/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "plain:8080 plain:8080 plain:8080"}}
  - {by: web, url: "http://one/2/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "plain:8080 plain:8080 plain:8080"}}
  - {by: web, url: "http://one/2/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "plain:8080"}}
  - {by: web, url: "http://one/2/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "plain:8080 plain:8080 plain:8080"}}
  - {by: web, url: "http://one/3/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "plain:8080 plain:8080 plain:8080"}}
  - {by: web, url: "http://one/3/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "plain:8080"}}
  - {by: web, url: "http://one/3/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "plain:8080"}}
  - {by: web, url: "http://one/3/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "plain:8080 plain:8080 plain:8080"}}
  - {by: web, url: "http://one/4/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "plain:8080 plain:8080 plain:8080"}}
  - {by: web, url: "http://one/4/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "plain:8080"}}
  - {by: web, url: "http://one/4/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "plain:8080"}}
  - {by: web, url: "http://one/4/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/5/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/5/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "plain:8080 plain:8080 plain:8080"}}
  - {by: web, url: "http://one/5/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "plain:8080 plain:8080 plain:8080"}}
  - {by: web, url: "http://one/5/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/6/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/6/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "plain:8080"}}
  - {by: web, url: "http://one/6/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "plain:8080"}}
  - {by: web, url: "http://one/6/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/7/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/7/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "plain:8080"}}
  - {by: web, url: "http://one/7/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "plain:8080"}}
  - {by: web, url: "http://one/7/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "plain:8080 plain:8080 plain:8080"}}
  - {by: web, url: "http://one/8/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/8/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "plain:8080"}}
  - {by: web, url: "http://one/8/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "plain:8080"}}
  - {by: web, url: "http://one/8/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/9/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/9/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "plain:8080"}}
  - {by: web, url: "http://one/9/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "plain:8080"}}
  - {by: web, url: "http://one/9/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/10/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 503}, istio: {status: 503, backends: "plain:8080"}}
  - {by: web, url: "http://one/10/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 500}, istio: {status: 500, backends: "plain:8080"}}
  - {by: web, url: "http://one/10/", to: "10.250.1.102:80", method: POST, body: x, server: {status: 409}, istio: {status: 409, backends: "plain:8080"}}
  - {by: web, url: "http://one/10/", to: "10.250.1.102:80", method: POST, body: x, server: {close: 1}, istio: {status: 503, backends: "plain:8080"}}

retries-per-try:
  objects:
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one], http: [{match: [{uri: {prefix: /0/}}], retries: {attempts: 2, perTryTimeout: "0.3s"}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /1/}}], retries: {attempts: 2, perTryTimeout: "0.3s", retryOn: "5xx"}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /2/}}], retries: {attempts: 2, perTryTimeout: "0.3s", retryOn: connect-failure}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /3/}}], retries: {attempts: 2, perTryTimeout: "0.3s", retryOn: "504"}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://one/0/", to: "10.250.1.102:80", server: {sleep: 1}, istio: {status: 504, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/0/", to: "10.250.1.102:80", method: POST, server: {sleep: 1}, istio: {status: 504, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/1/", to: "10.250.1.102:80", server: {sleep: 1}, istio: {status: 504, backends: "v1:8080 v1:8080 v1:8080", mtls: true}}
  - {by: web, url: "http://one/1/", to: "10.250.1.102:80", method: POST, server: {sleep: 1}, istio: {status: 504, backends: "v1:8080 v1:8080 v1:8080", mtls: true}}
  - {by: web, url: "http://one/2/", to: "10.250.1.102:80", server: {sleep: 1}, istio: {status: 504, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/2/", to: "10.250.1.102:80", method: POST, server: {sleep: 1}, istio: {status: 504, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/3/", to: "10.250.1.102:80", server: {sleep: 1}, istio: {status: 504, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/3/", to: "10.250.1.102:80", method: POST, server: {sleep: 1}, istio: {status: 504, backends: "v1:8080", mtls: true}}

retries-mesh-default:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"defaultHttpRetryPolicy": {"attempts": 3, "retryOn": "5xx"}}'}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", server: {status: 500}, istio: {status: 500, backends: "v1:8080 v1:8080 v1:8080 v1:8080", mtls: true}}

retries-headers:
  objects: []
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", headers: ["x-envoy-retry-on: 5xx", "x-envoy-max-retries: 1"], server: {status: 500}, istio: {status: 500, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/", to: "10.250.1.102:80", headers: ["x-envoy-upstream-rq-timeout-ms: 200"], server: {sleep: 1}, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: plain, url: "http://one/", to: "10.250.1.102:80", headers: ["x-envoy-upstream-rq-timeout-ms: 200"], server: {sleep: 1}, istio: {status: 200, backends: "v1:8080"}}

mirror:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [one.shop.svc.cluster.local, a.site.test], gateways: [gw, mesh], http: [{match: [{uri: {prefix: /a}}], mirror: {host: two}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /b}}], mirror: {host: two}, mirrorPercentage: {value: 0}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /c}}], mirrors: [{destination: {host: two}}], headers: {request: {set: {x-k: s}}}, rewrite: {uri: /n}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /d}}], mirror: {host: two}, mirrorPercentage: {}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /e}}], mirror: {host: none.test}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {match: [{uri: {prefix: /f}}], mirror: {host: two}, route: [{destination: {host: one, port: {number: 80}}, headers: {request: {set: {x-k: dest}}}}]}]}}
  requests:
  - {by: web, url: "http://one/a", to: "10.250.1.102:80", linger: 0.3, istio: {status: 200, backends: "v1:8080 v2:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", linger: 0.3, istio: {status: 200, backends: "v1:8080 v2:8080", mtls: true}}
  - {by: web, url: "http://one/b", to: "10.250.1.102:80", linger: 0.3, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/b", to: "NET.10:8080", linger: 0.3, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/c", to: "10.250.1.102:80", linger: 0.3, istio: {status: 200, backends: "v1:8080 v2:8080", mtls: true, path: /n, request.x-k: s}}
  - {by: out2, url: "http://a.site.test/c", to: "NET.10:8080", linger: 0.3, istio: {status: 200, backends: "v1:8080 v2:8080", mtls: true, path: /n, request.x-k: s}}
  - {by: web, url: "http://one/d", to: "10.250.1.102:80", linger: 0.3, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/d", to: "NET.10:8080", linger: 0.3, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/e", to: "10.250.1.102:80", linger: 0.3, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/e", to: "NET.10:8080", linger: 0.3, istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: web, url: "http://one/f", to: "10.250.1.102:80", linger: 0.3, istio: {status: 200, backends: "v1:8080 v2:8080", mtls: true, request.x-k: dest}}
  - {by: out2, url: "http://a.site.test/f", to: "NET.10:8080", linger: 0.3, istio: {status: 200, backends: "v1:8080 v2:8080", mtls: true, request.x-k: dest}}

y-mirror:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /m}}], mirror: {host: two}, route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}, {route: [{destination: {host: one.shop.svc.cluster.local, port: {number: 80}}}]}]}}
  requests:
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: out2, url: "http://a.site.test/m", to: "NET.10:8080", linger: 1, istio: {status: 200, backends: "v1:8080 v2:8080", mtls: true}}
