kept: Other spellings in restrictions
requests:
- {situation: gateway-deny, request: 155, isthmus: {status: 403, backends: null}} # out2 http://a.site.test:80/ x-rule: 19; Istio: 200 v1:8080
- {situation: gateway-deny, request: 158, isthmus: {status: 403, backends: null}} # out2 https://a.site.test:443/ x-rule: 19; Istio: 200 v1:8080
- {situation: gateway-deny, request: 163, isthmus: {status: 403, backends: null}} # out2 http://a.site.test:80/ x-rule: 20; Istio: 200 v1:8080
- {situation: gateway-deny, request: 166, isthmus: {status: 403, backends: null}} # out2 https://a.site.test:443/ x-rule: 20; Istio: 200 v1:8080
- {situation: gateway-allow, request: 171, isthmus: {status: 403, backends: null}} # out2 http://a.site.test:80/ x-rule: 21; Istio: 200 v1:8080
- {situation: gateway-allow, request: 174, isthmus: {status: 403, backends: null}} # out2 https://a.site.test:443/ x-rule: 21; Istio: 200 v1:8080
- {situation: hosts-deny, request: 2, isthmus: {status: 403, backends: null}} # web http://one:80/ x-rule: 0; Istio: 200 v1:8080
- {situation: hosts-deny, request: 30, isthmus: {status: 403, backends: null}} # web http://one:80/ x-rule: 4; Istio: 200 v1:8080
- {situation: hosts-deny, request: 40, isthmus: {status: 403, backends: null}} # web http://one.shop.svc.cluster.local./ x-rule: 5; Istio: 200 v1:8080
- {situation: hosts-deny, request: 49, isthmus: {status: 403, backends: null}} # out2 http://a.site.test:80/ x-rule: 6; Istio: 200 v1:8080
- {situation: hosts-deny, request: 56, isthmus: {status: 403, backends: null}} # out2 http://a.site.test:80/ x-rule: 7; Istio: 200 v1:8080
- {situation: hosts-allow, request: 72, isthmus: {status: 403, backends: null}} # web http://one:80/ x-rule: 10; Istio: 200 v1:8080
- {situation: hosts-allow, request: 84, isthmus: {status: 403, backends: null}} # out2 http://a.site.test:80/ x-rule: 11; Istio: 200 v1:8080
- {situation: paths-deny, request: 115, isthmus: {status: 403, backends: null}} # web http://one/a/[x] x-rule: 6; Istio: 200 v1:8080
- {situation: paths-deny, request: 132, isthmus: {status: 403, backends: null}} # web http://one/a/[x] x-rule: 7; Istio: 200 v1:8080
- {situation: paths-deny, request: 183, isthmus: {status: 403, backends: null}} # web http://one/a/[x] x-rule: 10; Istio: 200 v1:8080
- {situation: principals-deny, request: 41, isthmus: {status: 403, backends: null}} # web http://one/ x-rule: 10; Istio: 200 v1:8080
- {situation: aliases-deny, request: 5, isthmus: {status: 403, backends: null}} # web http://one/ x-rule: 2; Istio: 200 v1:8080
