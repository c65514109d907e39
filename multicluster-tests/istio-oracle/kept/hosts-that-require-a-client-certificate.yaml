kept: Hosts that require a client certificate
requests:
- {situation: tls-mutual, request: 3, isthmus: {status: 421, backends: null}} # out2 https://b.site.test/; Istio: 404
- {situation: tls-mutual-below-wildcard, request: 3, isthmus: {status: 421, backends: null}} # out2 https://b.site.test/; Istio: 200 v1:8080
