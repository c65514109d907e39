kept: TCP rules on TLS ports
requests:
- {situation: vs-tcp-all-ports, request: 3, isthmus: {status: 200, backends: "plain:8443"}} # web https://one/; Istio: 200 v1:8443
