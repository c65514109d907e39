kept: Mesh callers at gateways
requests:
- {situation: gateway-deny, request: 136, isthmus: {status: 403, backends: null}} # web http://a.site.test/ x-rule: 16; Istio: 200 v1:8080
- {situation: gateway-deny, request: 144, isthmus: {status: 403, backends: null}} # web http://a.site.test/ x-rule: 17; Istio: 200 v1:8080
- {situation: gateway-deny, request: 264, isthmus: {status: 403, backends: null}} # web http://a.site.test/ x-rule: 32; Istio: 200 v1:8080
- {situation: gateway-allow, request: 256, isthmus: {status: 403, backends: null}} # web http://a.site.test/ x-rule: 31; Istio: 200 v1:8080
- {situation: gateway-called-from-mesh-headers, request: 1, isthmus: {request.x-envoy-original-path: null}} # web http://istio-ingressgateway.istio-system/; Istio: (removed)
- {situation: gateway-called-from-mesh-headers, request: 1, isthmus: {request.x-forwarded-client-cert: 'By=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/shop/sa/web,By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account'}} # web http://istio-ingressgateway.istio-system/; Istio: By=spiffe://cluster.local/ns/shop/sa/api;Hash=SHA256;Subject="";URI=spiffe://cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account
- {situation: gateway-called-from-mesh-headers, request: 1, isthmus: {request.x-request-id: null}} # web http://istio-ingressgateway.istio-system/; Istio: UUID
