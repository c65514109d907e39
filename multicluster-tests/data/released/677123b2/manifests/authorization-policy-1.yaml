apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: reviews, namespace: default}
spec:
  selector: {matchLabels: {app: reviews}}
  action: ALLOW
  rules:
    - from:
        - source: {principals: ["cluster.local/ns/default/sa/web", "east.demo/ns/default/sa/web"]}
      to:
        - operation: {methods: [GET], paths: ["/api/*", "/users/{*}/reviews"]}
