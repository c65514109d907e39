kept: Policies that target a Service
requests:
- {situation: authz-target-service, request: 1, isthmus: {status: 403, backends: null}} # web http://one/; Istio: 200 v1:8080
- {situation: authz-target-service, request: 2, isthmus: {status: 403, backends: null}} # other http://one.shop/; Istio: 200 v1:8080
- {situation: authz-target-service, request: 3, isthmus: {status: 403, backends: null}} # plain http://one.shop/; Istio: 200 v1:8080
- {situation: authz-target-service, request: 4, isthmus: {status: 403, backends: null}} # out2 http://a.site.test/; Istio: 200 v1:8080
- {situation: authz-target-service, request: 5, isthmus: {status: closed, backends: null}} # web tcp://one:9000/; Istio: pong v1:9000
- {situation: authz-target-service, request: 6, isthmus: {status: closed, backends: null}} # plain tcp://one:9000/; Istio: pong v1:9000
