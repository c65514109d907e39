kept: HTTP routes to TCP ports
requests:
- {situation: destinations, request: 21, isthmus: {mtls: true}} # web http://one/j; Istio: omitted
- {situation: destinations, request: 22, isthmus: {mtls: true}} # out2 http://a.site.test/j; Istio: omitted
