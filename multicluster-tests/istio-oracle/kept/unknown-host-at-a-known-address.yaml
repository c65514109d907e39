kept: Unknown `Host` at a known address
requests:
- {situation: default-host-header, request: 7, isthmus: {mtls: true}} # web http://two.shop.svc.cluster/; Istio: omitted
- {situation: default-host-header, request: 10, isthmus: {mtls: true}} # web http://unknown.test/; Istio: omitted
- {situation: default-host-header, request: 12, isthmus: {mtls: true}} # web http://other/; Istio: omitted
- {situation: default-host-header, request: 18, isthmus: {mtls: true}} # other http://two/; Istio: omitted
- {situation: entry-open-address, request: 2, isthmus: {status: 200, backends: "out2:80"}} # web http://y.ext.test/; Istio: 200 out1:80
- {situation: registry-only-pod-addresses, request: 7, isthmus: {status: 200, backends: "v1:8080"}} # web http://unknown.test/; Istio: 502
- {situation: strict-pod-addresses, request: 7, isthmus: {status: 200, backends: "v1:8080"}} # web http://unknown.test/; Istio: 503
- {situation: vs-http-on-other-ports, request: 6, isthmus: {status: 418, backends: null}} # web http://x.test/; Istio: 200 v1:8080
