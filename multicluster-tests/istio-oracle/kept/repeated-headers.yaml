kept: Repeated headers
requests:
- {situation: header-operations-own, request: 7, isthmus: {request.x-forwarded-proto: "http|https"}} # web http://one/d; Istio: http,https
- {situation: header-operations-own, request: 8, isthmus: {request.x-forwarded-proto: "http|https"}} # out2 http://a.site.test/d; Istio: http,https
