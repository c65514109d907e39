kept: Several VirtualServices for one wildcard
requests:
- {situation: seed-939, request: 2, isthmus: {status: 403, backends: null}} # other http://x.ext.test/; Istio: 200 out2:8081
- {situation: seed-939, request: 3, isthmus: {status: 403, backends: null}} # other http://x.ext.test/a; Istio: 200 out2:8081
- {situation: seed-939, request: 8, isthmus: {status: 403, backends: null}} # other http://y.ext.test/; Istio: 200 out2:8081
- {situation: seed-1006, request: 1, isthmus: {status: 200, backends: "plain:8080"}} # web http://one.shop/; Istio: 200 v1:8080
- {situation: seed-1006, request: 2, isthmus: {status: 503, backends: null}} # other http://one.shop/; Istio: 200 v1:8080
- {situation: seed-1006, request: 3, isthmus: {status: 503, backends: null}} # other http://one.shop/a; Istio: 200 v1:8080
- {situation: seed-1006, request: 4, isthmus: {status: 200, backends: "plain:8080"}} # other http://one.shop:8081/; Istio: 200 v1:8081
- {situation: seed-1006, request: 7, isthmus: {request.x-mark: f0, tls: d-s.test}} # web http://plain.legacy/; Istio: d.test
- {situation: seed-1006, request: 9, isthmus: {status: 200, backends: "plain:8080"}} # web http://one.shop/a; Istio: 200 v1:8080
