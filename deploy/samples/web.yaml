# A client: kubectl exec deploy/web -- curl -s http://reviews.default.svc.clusterset.local:9080/
apiVersion: v1
kind: ServiceAccount
metadata:
  name: web
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web, version: v1}
    spec:
      serviceAccountName: web
      # Any user ID except 1337, which the sidecar uses.
      securityContext: {runAsUser: 1000, runAsGroup: 1000, runAsNonRoot: true}
      containers:
        - name: web
          image: isthmus:0.7.0
          command: [isthmus-playground, echo, --port, "http=http:[::]:8080"]
          ports:
            - {name: http, containerPort: 8080}
