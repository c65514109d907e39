kept: Sidecar listeners without hosts
requests:
- {situation: teams-port-none, request: 1, isthmus: {status: closed, backends: null}} # web tcp://one:9000/; Istio: pong v1:9000
