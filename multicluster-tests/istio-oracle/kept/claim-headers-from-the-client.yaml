kept: Claim headers from the client
requests:
- {situation: jwt-claim-routes, request: 9, isthmus: {status: 200, backends: "v1:8080"}} # out2 http://a.site.test/; Istio: 200 v2:8080
