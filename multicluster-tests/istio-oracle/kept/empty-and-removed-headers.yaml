kept: Empty and removed headers
requests:
- {situation: header-operations, request: 13, isthmus: {request.x-k: ""}} # web http://one/g; Istio: omitted
- {situation: header-operations, request: 13, isthmus: {response.x-k: ""}} # web http://one/g; Istio: omitted
- {situation: header-operations, request: 14, isthmus: {request.x-k: ""}} # out2 http://a.site.test/g; Istio: omitted
- {situation: header-operations, request: 14, isthmus: {response.x-k: ""}} # out2 http://a.site.test/g; Istio: omitted
- {situation: header-operations, request: 15, isthmus: {request.x-n: client}} # web http://one/h; Istio: omitted
- {situation: header-operations, request: 16, isthmus: {request.x-n: client}} # out2 http://a.site.test/h; Istio: omitted
