kept: Entries for one host in one namespace
requests:
- {situation: entry-two-entries-exports, request: 1, isthmus: {status: 200, backends: "out2:80"}} # web http://pay.ext.test/; Istio: 503
- {situation: teams-two-entries-exports, request: 1, isthmus: {status: 200, backends: "out2:80"}} # web http://pay.ext.test/; Istio: 503
