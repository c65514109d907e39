# Spark Connect listens on this port.
apiVersion: v1
kind: Pod
metadata: {name: spark, labels: {app: spark}}
spec:
  terminationGracePeriodSeconds: 5
  securityContext: {runAsUser: 1000}
  containers:
    - name: app
      image: isthmus:0.7.0
      command: [isthmus-playground, echo, --port, "http=http:0.0.0.0:15002"]
      env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
---
apiVersion: v1
kind: Service
metadata: {name: spark}
spec: {selector: {app: spark}, ports: [{name: http, port: 15002}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: spark}
spec:
  hosts: [spark.default.svc.corp.example]
  http:
    - rewrite: {uri: /by-rule}
      route: [{destination: {host: spark.default.svc.corp.example}}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: collector}
spec:
  selector: {matchLabels: {app: collector}}
  template:
    metadata: {labels: {app: collector}}
    spec:
      terminationGracePeriodSeconds: 5
      securityContext: {runAsUser: 1000}
      containers:
        - name: app
          image: isthmus:0.7.0
          command: [isthmus-playground, echo, --port, "http=http:0.0.0.0:8080"]
          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
---
apiVersion: v1
kind: Service
metadata: {name: collector}
spec: {selector: {app: collector}, internalTrafficPolicy: Local, ports: [{name: http, port: 80, targetPort: 8080}]}
---
apiVersion: v1
kind: Pod
metadata: {name: profiler}
spec:
  terminationGracePeriodSeconds: 5
  securityContext: {runAsUser: 1000}
  hostPID: true
  containers:
    - name: app
      image: isthmus:0.7.0
      command: [isthmus-playground, echo, --port, "http=http:0.0.0.0:8080"]
      env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
