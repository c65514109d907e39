kept: ServiceEntry for the address of a Service
requests:
- {situation: teams-team-claims-vip, request: 5, isthmus: {status: closed, backends: null}} # web tcp://one:5432/; Istio: pong out2:5432
- {situation: teams-team-claims-vip, request: 6, isthmus: {status: closed, backends: null}} # other tcp://one:5432/; Istio: pong out2:5432
