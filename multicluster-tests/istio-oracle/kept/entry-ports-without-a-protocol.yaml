kept: Entry ports without a protocol
requests:
- {situation: entry-no-protocol, request: 4, isthmus: {status: closed, backends: null}} # web https://y.ext.test/; Istio: 200 out1:443
- {situation: entry-no-protocol, request: 5, isthmus: {status: closed, backends: null}} # web https://x.ext.test/; Istio: 200 out1:443
