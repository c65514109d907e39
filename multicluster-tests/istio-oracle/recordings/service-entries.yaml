entry-nothing:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}

entry-none:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}

entry-static:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}

entry-open-static:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: 200, backends: "out1:443", tls: ""}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}

entry-dns:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: DNS, endpoints: [{address: dns.legacy.svc.cluster.local}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "plain:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "plain:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:443", tls: x.ext.test}}

entry-wildcard:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}

entry-private:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}], exportTo: ["."]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}

entry-open-private:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}], exportTo: ["."]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: 200, backends: "out1:443", tls: ""}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}

entry-tcp-dns-no-address:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 5432, name: p5432, protocol: TCP}, {number: 443, name: p443, protocol: TCP}], resolution: DNS, endpoints: [{address: dns.legacy.svc.cluster.local}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: 200, backends: "plain:443", tls: ""}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "plain:5432"}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:443", tls: x.ext.test}}

entry-open-tcp-dns-no-address:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 5432, name: p5432, protocol: TCP}, {number: 443, name: p443, protocol: TCP}], resolution: DNS, endpoints: [{address: dns.legacy.svc.cluster.local}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: 200, backends: "plain:443", tls: ""}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "plain:5432"}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:443", tls: x.ext.test}}

entry-tcp-cidr:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 5432, name: p5432, protocol: TCP}, {number: 443, name: p443, protocol: TLS}, {number: 80, name: p80, protocol: HTTP}], addresses: [NET.24/30]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}

entry-address:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 5432, name: p5432, protocol: TCP}, {number: 443, name: p443, protocol: HTTPS}, {number: 80, name: p80, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26}], addresses: [NET.25]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: 200, backends: "out2:443", tls: ""}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:5432"}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}

entry-open-address:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 5432, name: p5432, protocol: TCP}, {number: 443, name: p443, protocol: HTTPS}, {number: 80, name: p80, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26}], addresses: [NET.25]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: 200, backends: "out2:443", tls: ""}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out2:5432"}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}

entry-other-address:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 5432, name: p5432, protocol: TCP}, {number: 443, name: p443, protocol: TLS}, {number: 80, name: p80, protocol: HTTP}], addresses: ["192.0.2.1"]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}

entry-split-ports:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {kind: ServiceEntry, name: b, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}

entry-two-namespaces:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {kind: ServiceEntry, name: b, namespace: team, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: DNS, endpoints: [{address: dns.legacy.svc.cluster.local}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "plain:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "plain:443", tls: x.ext.test}}

entry-two-foreign:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: legacy, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {kind: ServiceEntry, name: b, namespace: istio-system, spec: {hosts: [x.ext.test], ports: [{number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}

entry-target-port:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 8888}, {number: 443, name: p443, protocol: TLS, targetPort: 8443}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8888"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8888"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8443", tls: x.ext.test}}

entry-endpoint-port:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 8888}], resolution: STATIC, endpoints: [{address: NET.26, ports: {p80: 8081}}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:8081"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}

entry-origination:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}, {number: 443, name: p443, protocol: HTTPS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, insecureSkipVerify: true}}]}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}

entry-open-origination:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}, {number: 443, name: p443, protocol: HTTPS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {portLevelSettings: [{port: {number: 80}, tls: {mode: SIMPLE, insecureSkipVerify: true}}]}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: 200, backends: "out1:443", tls: ""}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}

entry-origination-by-route:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [x.ext.test], http: [{match: [{port: 80}], route: [{destination: {host: x.ext.test, port: {number: 443}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {portLevelSettings: [{port: {number: 443}, tls: {mode: SIMPLE, insecureSkipVerify: true, sni: x.test}}]}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: x.test}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:443", tls: x.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}

entry-wildcard-origination:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 443}]}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: "*.ext.test", trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true}}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}

entry-open-route-below-wildcard:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [x.ext.test], http: [{directResponse: {status: 403}}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 403}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: 200, backends: "out1:443", tls: ""}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 403}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}

entry-rule-below-wildcard:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: ["*.ext.test"], ports: [{number: 80, name: p80, protocol: HTTP}]}}
  - {kind: DestinationRule, name: a, namespace: shop, spec: {host: x.ext.test, trafficPolicy: {tls: {mode: SIMPLE, insecureSkipVerify: true, sni: x.test}}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}

entry-workload-entry:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], location: MESH_INTERNAL, resolution: STATIC, workloadSelector: {labels: {app: vm}}}}
  - {kind: WorkloadEntry, name: a, namespace: shop, spec: {address: NET.26, labels: {app: vm}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}

entry-workload-entry-account:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], location: MESH_INTERNAL, resolution: STATIC, workloadSelector: {labels: {app: vm}}}}
  - {kind: WorkloadEntry, name: a, namespace: shop, spec: {address: NET.26, labels: {app: vm, security.istio.io/tlsMode: disabled}, serviceAccount: vm}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}

entry-pods:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP, targetPort: 8080}], location: MESH_INTERNAL, resolution: STATIC, workloadSelector: {labels: {version: v2}}}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: closed}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: closed}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "v2:8080", mtls: true}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: closed}}

entry-no-protocol:
  objects:
  - {kind: ConfigMap, name: istio, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: http}, {number: 443, name: https}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 502}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: 200, backends: "out1:443", tls: ""}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: closed}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 502}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: x.ext.test}}

entry-merged-endpoints:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {kind: ServiceEntry, name: b, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.25}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", repeat: 24, istio: {status: 200, backends: "out1:80 out2:80"}}

entry-for-service:
  objects:
  - {kind: ServiceEntry, name: a, namespace: team, spec: {hosts: [one.shop.svc.cluster.local], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  requests:
  - {by: web, url: "http://one/", to: "10.250.1.102:80", istio: {status: 200, backends: "v1:8080", mtls: true}}
  - {by: other, url: "http://one.shop/", to: "10.250.1.102:80", istio: {status: 200, backends: "out2:80"}}

entry-at-gateway:
  objects:
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: ["*"]}]}}
  - {kind: VirtualService, name: g, namespace: shop, spec: {hosts: [a.site.test], gateways: [shop/gw], http: [{match: [{uri: {prefix: /a}}], route: [{destination: {host: x.ext.test, port: {number: 80}}}]}, {match: [{uri: {prefix: /b}}], route: [{destination: {host: y.ext.test, port: {number: 80}}}]}, {route: [{destination: {host: z.ext.test, port: {number: 80}}}]}]}}
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: DNS, endpoints: [{address: dns.legacy.svc.cluster.local}]}}
  - {kind: ServiceEntry, name: b, namespace: shop, spec: {hosts: [y.ext.test], exportTo: ["."], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  requests:
  - {by: out2, url: "http://a.site.test/a", to: "NET.10:8080", istio: {status: 200, backends: "plain:80"}}
  - {by: out2, url: "http://a.site.test/b", to: "NET.10:8080", istio: {status: 503}}
  - {by: out2, url: "http://a.site.test/", to: "NET.10:8080", istio: {status: 503}}

egress-http:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: egressgateway}, servers: [{port: {number: 80, name: p80, protocol: HTTP}, hosts: [x.ext.test]}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [x.ext.test], gateways: [mesh, gw], http: [{match: [{gateways: [mesh], port: 80}], route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 80}}}]}, {match: [{gateways: [gw], port: 80}], headers: {request: {set: {x-via: egress}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80", request.x-via: egress}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: 200, backends: "out1:443", tls: ""}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80", request.x-via: egress}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", compare: [proxy-headers], istio: {status: 200, backends: "out2:80", request.x-envoy-attempt-count: "1", request.x-envoy-decorator-operation: "x.ext.test:80/*", request.x-envoy-external-address: NET.20, request.x-forwarded-for: NET.20, request.x-forwarded-proto: http, request.x-request-id: UUID, request.x-via: egress, response.server: envoy, response.x-envoy-upstream-service-time: MILLISECONDS}}

egress-mutual:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: egressgateway}, servers: [{port: {number: 443, name: p443, protocol: HTTPS}, hosts: [x.ext.test], tls: {mode: ISTIO_MUTUAL}}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [x.ext.test], gateways: [mesh, gw], http: [{match: [{gateways: [mesh], port: 80}], route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 443}, subset: s}}]}, {match: [{gateways: [gw], port: 443}], headers: {request: {set: {x-via: egress}}}, route: [{destination: {host: x.ext.test, port: {number: 80}}}]}]}}
  - {kind: DestinationRule, name: a, namespace: istio-system, spec: {host: istio-egressgateway.istio-system.svc.cluster.local, subsets: [{name: s, trafficPolicy: {tls: {mode: ISTIO_MUTUAL, sni: x.ext.test}}}]}}
  - {kind: AuthorizationPolicy, name: a, namespace: istio-system, spec: {selector: {matchLabels: {istio: egressgateway}}, rules: [{from: [{source: {namespaces: [shop]}}]}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80", mtls: true, request.x-via: egress}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: 200, backends: "out1:443", tls: ""}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 403}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: x.ext.test}}

egress-passthrough:
  objects:
  - {kind: ServiceEntry, name: a, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}, {number: 443, name: p443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {kind: Gateway, name: gw, namespace: shop, spec: {selector: {istio: egressgateway}, servers: [{port: {number: 443, name: p443, protocol: TLS}, hosts: [x.ext.test], tls: {mode: PASSTHROUGH}}]}}
  - {kind: VirtualService, name: a, namespace: shop, spec: {hosts: [x.ext.test], gateways: [mesh, gw], tls: [{match: [{gateways: [mesh], port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 443}}}]}, {match: [{gateways: [gw], port: 443, sniHosts: [x.ext.test]}], route: [{destination: {host: x.ext.test, port: {number: 8443}}}]}]}}
  - {kind: ServiceEntry, name: b, namespace: shop, spec: {hosts: [x.ext.test], ports: [{number: 8443, name: p8443, protocol: TLS}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  requests:
  - {by: web, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: web, url: "http://y.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out1:80"}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8443", tls: x.ext.test}}
  - {by: web, url: "https://y.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: y.ext.test}}
  - {by: web, url: "https://x.ext.test/", to: "NET.25:443", sni: "", istio: {status: 200, backends: "out1:443", tls: ""}}
  - {by: web, url: "tcp://x.ext.test:5432/", to: "NET.25:5432", istio: {status: pong, backends: "out1:5432"}}
  - {by: web, url: "http://x.ext.test:8080/", to: "NET.25:8080", istio: {status: 200, backends: "out1:8080"}}
  - {by: other, url: "http://x.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: other, url: "https://x.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:8443", tls: x.ext.test}}

entry-tcp-own-endpoint-tls:
  objects:
  - {name: a, kind: ServiceEntry, namespace: shop, spec: {hosts: [z.db.test], ports: [{number: 5432, name: p5432, protocol: TCP, targetPort: 443}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: b, kind: DestinationRule, namespace: shop, spec: {host: z.db.test, trafficPolicy: {tls: {mode: SIMPLE, sni: db.test, insecureSkipVerify: true}}}}
  requests:
  - {by: web, url: "http://db:5432/", to: "NET.26:5432", istio: {status: 200, backends: "out2:443", tls: db.test}}
  - {by: other, url: "http://db:5432/", to: "NET.26:5432", istio: {status: 200, backends: "out2:443", tls: db.test}}

entry-two-entries-exports:
  objects:
  - {name: istio, kind: ConfigMap, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {name: b, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 80, name: p80, protocol: HTTP}], resolution: STATIC, endpoints: [{address: NET.26}]}}
  - {name: c, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 443, name: p443, protocol: TLS}], resolution: STATIC, exportTo: ["."], endpoints: [{address: NET.26}]}}
  requests:
  - {by: web, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 503}}
  - {by: other, url: "http://pay.ext.test/", to: "NET.25:80", istio: {status: 200, backends: "out2:80"}}
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out2:443", tls: pay.ext.test}}
  - {by: other, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: closed}}

entry-two-entries-addr:
  objects:
  - {name: istio, kind: ConfigMap, namespace: istio-system, data: {mesh: '{"outboundTrafficPolicy": {"mode": "REGISTRY_ONLY"}}'}}
  - {name: b, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 443, name: p443, protocol: TLS}], resolution: NONE, addresses: [NET.26]}}
  - {name: c, kind: ServiceEntry, namespace: shop, spec: {hosts: [pay.ext.test], ports: [{number: 443, name: p443, protocol: TLS}], resolution: NONE}}
  requests:
  - {by: web, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: pay.ext.test}}
  - {by: other, url: "https://pay.ext.test/", to: "NET.25:443", istio: {status: 200, backends: "out1:443", tls: pay.ext.test}}
