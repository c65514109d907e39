kept: Partial names
requests:
- {situation: destinations, request: 9, isthmus: {status: 200, backends: "v2:8080"}} # web http://one/d; Istio: 503
- {situation: destinations, request: 10, isthmus: {status: 200, backends: "v2:8080"}} # out2 http://a.site.test/d; Istio: 503
- {situation: destinations, request: 11, isthmus: {status: 200, backends: "v2:8080"}} # web http://one/e; Istio: 503
- {situation: destinations, request: 12, isthmus: {status: 200, backends: "v2:8080"}} # out2 http://a.site.test/e; Istio: 503
- {situation: destinations, request: 29, isthmus: {status: 200, backends: "v2:8080"}} # web http://one/n; Istio: 503
- {situation: destinations, request: 30, isthmus: {status: 200, backends: "v2:8080"}} # out2 http://a.site.test/n; Istio: 503
- {situation: dr-partial-host, request: 1, isthmus: {tls: x.test}} # web http://plain.legacy/; Istio: omitted
- {situation: dr-partial-host, request: 2, isthmus: {tls: x.test}} # other http://plain.legacy/; Istio: omitted
- {situation: dr-partial-host, request: 3, isthmus: {tls: x.test}} # out2 http://a.site.test/; Istio: omitted
- {situation: dr-partial-host, request: 4, isthmus: {tls: x.test}} # web http://plain.legacy:8081/; Istio: omitted
- {situation: vs-partial, request: 1, isthmus: {status: 200, backends: "v2:8080"}} # web http://one/; Istio: 200 v1:8080
- {situation: vs-partial, request: 3, isthmus: {status: 200, backends: "v2:8080"}} # web http://one.shop/; Istio: 200 v1:8080
