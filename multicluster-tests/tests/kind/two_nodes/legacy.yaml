apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: legacy}
spec: {selector: {matchLabels: {app: legacy}}, mtls: {mode: STRICT}}
---
apiVersion: v1
kind: Pod
metadata: {name: legacy, labels: {app: legacy}}
spec:
  terminationGracePeriodSeconds: 5
  securityContext: {runAsUser: 1000}
  containers:
    - name: app
      image: isthmus:0.7.0
      command: [isthmus-playground, echo, --port, "http=http:0.0.0.0:9080"]
      env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
