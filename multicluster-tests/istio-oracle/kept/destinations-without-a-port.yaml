kept: Destinations without a port
requests:
- {situation: destinations, request: 1, isthmus: {status: 200, backends: "v2:8080"}} # web http://one:8081/a; Istio: 503
- {situation: destinations, request: 23, isthmus: {status: 200, backends: "web:8080"}} # web http://one/k; Istio: 503
