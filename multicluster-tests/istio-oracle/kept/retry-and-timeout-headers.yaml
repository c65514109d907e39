kept: Retry and timeout headers
requests:
- {situation: retries-headers, request: 1, isthmus: {status: 500, backends: "v1:8080 v1:8080"}} # web http://one/; Istio: 500 v1:8080
- {situation: retries-headers, request: 2, isthmus: {status: 504, backends: "v1:8080"}} # web http://one/; Istio: 200 v1:8080
