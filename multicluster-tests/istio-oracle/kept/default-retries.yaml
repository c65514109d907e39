kept: Default retries
requests:
- {situation: default-retries, request: 3, isthmus: {status: 503, backends: "v1:8080 v1:8080"}} # web http://one/; Istio: 503 v1:8080
- {situation: default-retries, request: 7, isthmus: {status: 503, backends: "v1:8080 v1:8080"}} # out2 http://a.site.test/; Istio: 503 v1:8080
- {situation: default-retries, request: 11, isthmus: {status: 503, backends: "plain:8080 plain:8080 plain:8080"}} # web http://plain.legacy/; Istio: 503 plain:8080
