apiVersion: isthmus.dev/v1alpha1
kind: RateLimitPolicy
metadata: {name: reviews, namespace: default}
spec:
  selector: {matchLabels: {app: reviews}}
  limits:
    - name: writes
      match: [{method: {exact: POST}, uri: {prefix: /reviews}}]
      by: [identity]
      requests: 10
      per: 1s
      burst: 20
    - name: everyone
      requests: 1000
      per: 1s
  maxBodyBytes: 10485760
