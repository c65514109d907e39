# An application of Istio's: two clients, and a Service with two Deployments.
{apiVersion: v1, kind: Namespace, metadata: {name: front, labels: {istio-injection: enabled}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: early, labels: {istio-injection: enabled}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: back, labels: {istio-injection: enabled}}}
---
apiVersion: v1
kind: Service
metadata: {name: reviews, namespace: back}
spec: {selector: {app: reviews}, ports: [{name: http, port: 9080}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: reviews, namespace: back}
spec:
  hosts: [reviews]
  http:
    - {match: [{uri: {exact: /teapot}}], directResponse: {status: 418}}
    - route: [{destination: {host: reviews}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: front}
spec:
  selector: {matchLabels: {name: web}}
  template:
    metadata: {labels: {name: web, app: web}}
    spec:
      securityContext: {runAsUser: 1000, runAsGroup: 1000}
      containers:
        - name: app
          image: isthmus:0.7.0
          command: [isthmus-playground, echo, --port, "http=http:0.0.0.0:9080"]
          env: [{name: POD, value: web}]
          readinessProbe: {tcpSocket: {port: 9080}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [sleep, "8"]}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: early}
spec:
  selector: {matchLabels: {name: web}}
  template:
    metadata: {labels: {name: web, app: web}}
    spec:
      securityContext: {runAsUser: 1000, runAsGroup: 1000}
      containers:
        - name: app
          image: isthmus:0.7.0
          command: [isthmus-playground, echo, --port, "http=http:0.0.0.0:9080"]
          env: [{name: POD, value: web}]
          readinessProbe: {tcpSocket: {port: 9080}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [sleep, "8"]}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: reviews-a, namespace: back}
spec:
  selector: {matchLabels: {name: reviews-a}}
  template:
    metadata: {labels: {name: reviews-a, app: reviews}}
    spec:
      securityContext: {runAsUser: 1000, runAsGroup: 1000}
      containers:
        - name: app
          image: isthmus:0.7.0
          command: [isthmus-playground, echo, --port, "http=http:0.0.0.0:9080"]
          env: [{name: POD, value: reviews-a}]
          readinessProbe: {tcpSocket: {port: 9080}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [sleep, "8"]}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: reviews-b, namespace: back}
spec:
  selector: {matchLabels: {name: reviews-b}}
  template:
    metadata: {labels: {name: reviews-b, app: reviews}}
    spec:
      securityContext: {runAsUser: 1000, runAsGroup: 1000}
      containers:
        - name: app
          image: isthmus:0.7.0
          command: [isthmus-playground, echo, --port, "http=http:0.0.0.0:9080"]
          env: [{name: POD, value: reviews-b}]
          readinessProbe: {tcpSocket: {port: 9080}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [sleep, "8"]}}}
