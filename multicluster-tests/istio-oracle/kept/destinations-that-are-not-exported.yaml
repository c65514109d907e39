kept: Destinations that are not exported
requests:
- {situation: seed-2, request: 2, isthmus: {status: 503, backends: null}} # other http://x.ext.test/; Istio: 200 out1:80
- {situation: seed-2, request: 3, isthmus: {status: 503, backends: null}} # other http://x.ext.test/a; Istio: 200 out1:80
- {situation: seed-311, request: 2, isthmus: {status: 200, backends: "out2:8080"}} # other http://x.ext.test/; Istio: 200 out1:80
- {situation: seed-311, request: 3, isthmus: {status: 200, backends: "out2:8080"}} # other http://x.ext.test/a; Istio: 200 out1:80
