kept: "`consecutiveErrors`"
requests:
- {situation: outlier-3, request: 3, isthmus: {status: 503, backends: null}} # web http://two/; Istio: 503 v2:8080
- {situation: outlier-3, request: 4, isthmus: {status: 503, backends: null}} # web http://two/; Istio: 503 v2:8080
- {situation: outlier-3, request: 5, isthmus: {status: 503, backends: null}} # web http://two/; Istio: 503 v2:8080
