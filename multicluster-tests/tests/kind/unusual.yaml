apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  replicas: 2
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {runAsUser: 1000}
      containers:
        - name: app
          image: isthmus:0.7.0
          command: [isthmus-playground, echo, --port, "http=http:0.0.0.0:8081"]
          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          ports: [{name: web, containerPort: 8081}]
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {clusterIP: None, selector: {app: db}, ports: [{name: http, port: 8081}]}
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: db}
---
# The pods of this Service give the name `web` to different numbers.
apiVersion: v1
kind: Service
metadata: {name: named}
spec: {selector: {tier: named}, ports: [{name: http, port: 9080, targetPort: web}]}
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: named}
---
apiVersion: v1
kind: Pod
metadata: {name: named-a, labels: {tier: named}}
spec:
  securityContext: {runAsUser: 1000}
  containers:
    - name: app
      image: isthmus:0.7.0
      command: [isthmus-playground, echo, --port, "http=http:0.0.0.0:8082"]
      env: [{name: POD, value: named-a}]
      ports: [{name: web, containerPort: 8082}]
---
apiVersion: v1
kind: Pod
metadata: {name: named-b, labels: {tier: named}}
spec:
  securityContext: {runAsUser: 1000}
  containers:
    - name: app
      image: isthmus:0.7.0
      command: [isthmus-playground, echo, --port, "http=http:0.0.0.0:8083"]
      env: [{name: POD, value: named-b}]
      ports: [{name: web, containerPort: 8083}]
---
apiVersion: v1
kind: Pod
metadata: {name: on-host, labels: {app: on-host}}
spec:
  hostNetwork: true
  securityContext: {runAsUser: 1000}
  containers:
    - name: app
      image: isthmus:0.7.0
      command: [isthmus-playground, echo, --port, "http=http:0.0.0.0:8084"]
      env: [{name: POD, value: on-host}]
---
apiVersion: v1
kind: Service
metadata: {name: on-host}
spec: {selector: {app: on-host}, ports: [{name: http, port: 9080, targetPort: 8084}]}
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: on-host, annotations: {isthmus.dev/unmeshed: allow}}
