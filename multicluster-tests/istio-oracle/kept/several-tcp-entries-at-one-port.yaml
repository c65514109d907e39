kept: Several TCP entries at one port
requests:
- {situation: seed-191, request: 6, isthmus: {status: pong, backends: "out2:8081"}} # web tcp://x.ext.test:5432/; Istio: pong out2:8090
- {situation: seed-295, request: 7, isthmus: {status: pong, backends: "out2:8081"}} # other tcp://x.ext.test:5432/; Istio: pong out2:8090
- {situation: seed-368, request: 6, isthmus: {status: pong, backends: "out2:8080"}} # web tcp://x.ext.test:5432/; Istio: pong out1:5432
- {situation: seed-408, request: 6, isthmus: {status: closed, backends: null}} # web tcp://x.ext.test:5432/; Istio: pong out2:8090
- {situation: seed-525, request: 6, isthmus: {status: pong, backends: "out2:8080"}} # web tcp://x.ext.test:5432/; Istio: pong out2:8081
- {situation: seed-1294, request: 6, isthmus: {status: pong, backends: "out2:8080"}} # web tcp://x.ext.test:5432/; Istio: pong out2:8081
- {situation: teams-tcp-none-vs-static, request: 1, isthmus: {status: 200, backends: "out2:8443"}} # web http://db:8443/; Istio: 200 out1:8443
- {situation: teams-tcp-two-teams, request: 1, isthmus: {status: pong, backends: "out2:5432"}} # web tcp://db:5432/; Istio: pong plain:5432
