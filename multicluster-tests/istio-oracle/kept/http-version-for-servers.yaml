kept: HTTP version for servers
requests:
- {situation: dr-client-protocol, request: 1, isthmus: {proto: null}} # web http://one/; Istio: h2
- {situation: gateway-h2-to-unnamed-port, request: 2, isthmus: {proto: h2}} # out2 https://a.site.test/a; Istio: omitted
- {situation: gateway-h2-to-unnamed-port, request: 4, isthmus: {proto: h2}} # out2 https://a.site.test/b; Istio: omitted
