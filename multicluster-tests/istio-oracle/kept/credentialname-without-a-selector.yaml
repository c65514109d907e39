kept: "`credentialName` without a selector"
requests:
- {situation: dr-credential, request: 1, isthmus: {status: 503, backends: null}} # web http://plain.legacy/; Istio: 200 plain:8080
- {situation: dr-credential, request: 2, isthmus: {status: 503, backends: null}} # other http://plain.legacy/; Istio: 200 plain:8080
- {situation: dr-credential, request: 4, isthmus: {status: 503, backends: null}} # web http://plain.legacy:8081/; Istio: 200 plain:8081
