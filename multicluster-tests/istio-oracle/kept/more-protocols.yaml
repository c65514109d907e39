kept: More protocols
requests:
- {situation: default-protocols, request: 13, isthmus: {status: pong, backends: "v1:3306"}} # plain tcp://one:3306/; Istio: timeout
- {situation: default-protocols, request: 19, isthmus: {status: 200, backends: "v1:8080"}} # web http://one/; Istio: 426
- {situation: default-protocols, request: 21, isthmus: {status: 200, backends: "v1:8080"}} # out2 http://a.site.test/; Istio: 403
