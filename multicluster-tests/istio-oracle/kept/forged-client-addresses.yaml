kept: Forged client addresses
requests:
- {situation: addresses-allow, request: 68, isthmus: {status: 403, backends: null}} # web http://one/ x-rule: 11; Istio: 200 v1:8080
- {situation: addresses-allow, request: 70, isthmus: {status: 403, backends: null}} # plain http://one/ x-rule: 11; Istio: 200 v1:8080
- {situation: addresses-allow, request: 94, isthmus: {status: 403, backends: null}} # plain http://one/ x-rule: 15; Istio: 200 v1:8080
- {situation: addresses-deny, request: 44, isthmus: {status: 403, backends: null}} # web http://one/ x-rule: 7; Istio: 200 v1:8080
- {situation: addresses-deny, request: 64, isthmus: {status: 403, backends: null}} # plain http://one/ x-rule: 10; Istio: 200 v1:8080
- {situation: addresses-deny, request: 74, isthmus: {status: 403, backends: null}} # web http://one/ x-rule: 12; Istio: 200 v1:8080
- {situation: addresses-deny, request: 76, isthmus: {status: 403, backends: null}} # plain http://one/ x-rule: 12; Istio: 200 v1:8080
- {situation: addresses-deny, request: 98, isthmus: {status: 403, backends: null}} # web http://one/ x-rule: 16; Istio: 200 v1:8080
- {situation: addresses-deny, request: 100, isthmus: {status: 403, backends: null}} # plain http://one/ x-rule: 16; Istio: 200 v1:8080
- {situation: teams-remote-deny-not, request: 6, isthmus: {status: 403, backends: null}} # other http://one.shop/; Istio: 200 v1:8080
