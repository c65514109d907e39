kept: Default retries
requests:
- {situation: default-retries, request: 11, isthmus: {status: 503, backends: "plain:8080 plain:8080 plain:8080"}} # web http://plain.legacy/; Istio: 503 plain:8080
