kept: One host from several namespaces
requests:
- {situation: seed-1086, request: 5, isthmus: {status: 200, backends: "out2:8090"}} # other https://x.ext.test/; Istio: closed
- {situation: seed-1086, request: 7, isthmus: {status: pong, backends: "out2:8090"}} # other tcp://x.ext.test:5432/; Istio: closed
