kept: Ports of gateways in policies
requests:
- {situation: gateway-deny, request: 177, isthmus: {status: 403, backends: null}} # out2 http://a.site.test/p?q x-rule: 22; Istio: 200 v1:8080
- {situation: gateway-deny, request: 178, isthmus: {status: 403, backends: null}} # out2 http://a.site.test/ x-rule: 22; Istio: 200 v1:8080
- {situation: gateway-deny, request: 179, isthmus: {status: 403, backends: null}} # out2 http://a.site.test:80/ x-rule: 22; Istio: 200 v1:8080
- {situation: gateway-deny, request: 180, isthmus: {status: 403, backends: null}} # out2 http://A.site.test/ x-rule: 22; Istio: 200 v1:8080
- {situation: gateway-deny, request: 183, isthmus: {status: 403, backends: null}} # out2 http://nothing.test/ x-rule: 22; Istio: 404
- {situation: gateway-deny, request: 184, isthmus: {status: 403, backends: null}} # web http://a.site.test/ x-rule: 22; Istio: 200 v1:8080
- {situation: gateway-deny, request: 197, isthmus: {status: 403, backends: null}} # out2 https://a.site.test/ x-rule: 24; Istio: 200 v1:8080
- {situation: gateway-deny, request: 198, isthmus: {status: 403, backends: null}} # out2 https://a.site.test:443/ x-rule: 24; Istio: 200 v1:8080
- {situation: gateway-allow, request: 205, isthmus: {status: 403, backends: null}} # out2 https://a.site.test/ x-rule: 25; Istio: 200 v1:8080
- {situation: gateway-allow, request: 206, isthmus: {status: 403, backends: null}} # out2 https://a.site.test:443/ x-rule: 25; Istio: 200 v1:8080
