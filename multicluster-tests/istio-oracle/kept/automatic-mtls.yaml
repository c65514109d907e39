kept: Automatic mTLS
requests:
- {situation: seed-208, request: 6, isthmus: {status: 200, backends: "v1:8443"}} # web https://one.shop/; Istio: closed
- {situation: seed-305, request: 5, isthmus: {status: pong, backends: "v1:9000"}} # web tcp://one.shop:9000/; Istio: closed
- {situation: seed-305, request: 6, isthmus: {status: 200, backends: "v1:8443"}} # web https://one.shop/; Istio: closed
- {situation: seed-521, request: 4, isthmus: {mtls: true}} # other http://one.shop:8081/; Istio: omitted
- {situation: seed-539, request: 1, isthmus: {status: 200, backends: "v1:8080"}} # web http://one.shop/; Istio: 503
- {situation: seed-539, request: 4, isthmus: {status: 200, backends: "v1:8080"}} # web http://one.shop:8081/; Istio: 503
- {situation: seed-637, request: 7, isthmus: {mtls: true}} # web http://one.shop/; Istio: omitted
- {situation: seed-661, request: 1, isthmus: {mtls: true}} # web http://x.ext.test/; Istio: omitted
- {situation: seed-661, request: 2, isthmus: {mtls: true}} # other http://x.ext.test/; Istio: omitted
- {situation: seed-661, request: 3, isthmus: {mtls: true}} # other http://x.ext.test/a; Istio: omitted
- {situation: seed-661, request: 9, isthmus: {mtls: true}} # web http://x.ext.test/a; Istio: omitted
- {situation: seed-676, request: 2, isthmus: {mtls: true}} # other http://one.shop/; Istio: omitted
- {situation: seed-676, request: 3, isthmus: {mtls: true}} # other http://one.shop/a; Istio: omitted
- {situation: seed-703, request: 7, isthmus: {status: 200, backends: "v2:8080"}} # web http://two.shop/; Istio: 503
- {situation: seed-703, request: 10, isthmus: {status: 200, backends: "v2:8080"}} # out2 http://a.site.test/a; Istio: 503
- {situation: seed-728, request: 1, isthmus: {mtls: true}} # web http://x.ext.test/; Istio: omitted
- {situation: seed-728, request: 2, isthmus: {mtls: true}} # other http://x.ext.test/; Istio: omitted
