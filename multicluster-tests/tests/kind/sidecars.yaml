apiVersion: v1
kind: Namespace
metadata: {name: strict, labels: {isthmus.dev/injection: enabled}}
---
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: default, namespace: strict}
spec: {mtls: {mode: STRICT}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: probed, namespace: strict}
spec:
  selector: {matchLabels: {app: probed}}
  template:
    metadata:
      labels: {app: probed}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9080", prometheus.io/path: /control/metrics}
    spec:
      securityContext: {runAsUser: 1000}
      containers:
        - name: app
          image: isthmus:0.7.0
          command: [isthmus-playground, echo, --port, "http=http:0.0.0.0:9080"]
          startupProbe: {tcpSocket: {port: 9080}, periodSeconds: 1, failureThreshold: 60}
          readinessProbe: {httpGet: {port: 9080}, periodSeconds: 1}
---
# Its first request goes to another cluster, and it has no second attempt.
apiVersion: batch/v1
kind: Job
metadata: {name: once, namespace: strict}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      securityContext: {runAsUser: 1000}
      containers:
        - name: app
          image: isthmus:0.7.0
          command: [curl, -sS, --fail, "http://reviews.default.svc.clusterset.local:9080/"]
