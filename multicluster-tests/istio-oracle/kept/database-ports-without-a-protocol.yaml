kept: Database ports without a protocol
requests:
- {situation: service-port-names, request: 14, isthmus: {request.x-k: http}} # web http://extra.legacy:27017/; Istio: omitted
