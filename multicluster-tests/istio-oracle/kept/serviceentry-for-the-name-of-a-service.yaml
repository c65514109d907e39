kept: ServiceEntry for the name of a Service
requests:
- {situation: entry-for-service, request: 2, isthmus: {status: 200, backends: "v1:8080"}} # other http://one.shop/; Istio: 200 out2:80
