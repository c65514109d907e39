kept: HTTP and TCP entries at one port
requests:
- {situation: teams-tcp-http-same-port, request: 1, isthmus: {status: 200, backends: "out1:8080"}} # web http://db.test:8080/; Istio: 502
- {situation: teams-tcp-http-same-port, request: 2, isthmus: {status: 200, backends: "out1:8080"}} # other http://db.test:8080/; Istio: 502
- {situation: teams-tcp-tls-8080, request: 1, isthmus: {status: 200, backends: "out1:443"}} # web http://db.test:8080/; Istio: 200 out1:8080
- {situation: teams-tcp-tls-8080, request: 2, isthmus: {status: 200, backends: "out1:443"}} # other http://db.test:8080/; Istio: 200 out1:8080
- {situation: teams-tcp-tls-team-http, request: 1, isthmus: {status: 200, backends: "out1:443"}} # web http://db.test:5432/; Istio: 200 out1:5432
- {situation: teams-tcp-tls-team-http, request: 2, isthmus: {status: 200, backends: "out1:443"}} # other http://db.test:5432/; Istio: 200 out1:5432
