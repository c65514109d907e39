artefact: >-
  Upstream Envoy lacks the ALPN filter of Istio, so its servers treat mTLS at a port without a declared protocol as TCP.
requests:
- {situation: default-host-header, request: 17, isthmus: {mtls: true}} # web http://plain.legacy:8090/; Istio: omitted
- {situation: vs-tcp, request: 5, isthmus: {mtls: true}} # web http://one:8090/; Istio: omitted
- {situation: vs-tcp-all-ports, request: 4, isthmus: {mtls: true}} # web http://one:8090/; Istio: omitted
