kept: Host of mirrored requests
requests:
- {situation: mirror, request: 1, isthmus: {host: one-shadow}} # web http://one/a; Istio: omitted
- {situation: mirror, request: 2, isthmus: {host: a.site.test-shadow}} # out2 http://a.site.test/a; Istio: omitted
- {situation: mirror, request: 5, isthmus: {host: one-shadow}} # web http://one/c; Istio: omitted
- {situation: mirror, request: 6, isthmus: {host: a.site.test-shadow}} # out2 http://a.site.test/c; Istio: omitted
- {situation: mirror, request: 11, isthmus: {host: one-shadow}} # web http://one/f; Istio: omitted
- {situation: mirror, request: 12, isthmus: {host: a.site.test-shadow}} # out2 http://a.site.test/f; Istio: omitted
- {situation: y-mirror, request: 2, isthmus: {host: a.site.test-shadow}} # out2 http://a.site.test/m; Istio: omitted
