# A service that other clusters can call. It answers with the pod that served the request and the identity of the client.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: reviews
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: reviews
spec:
  selector:
    matchLabels: {app: reviews}
  template:
    metadata:
      labels: {app: reviews, version: v1}
    spec:
      serviceAccountName: reviews
      # Any user ID except 1337, which the sidecar uses.
      securityContext: {runAsUser: 1000, runAsGroup: 1000, runAsNonRoot: true}
      containers:
        - name: reviews
          image: isthmus:0.7.0
          command: [isthmus-playground, echo, --port, "http=http:[::]:9080"]
          env:
            # The cluster that the other samples call from is east.
            - {name: CLUSTER, value: west}
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: SERVICE_ACCOUNT
              valueFrom: {fieldRef: {fieldPath: spec.serviceAccountName}}
            - name: VERSION
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['version']"}}
          ports:
            - {name: http, containerPort: 9080}
          readinessProbe:
            tcpSocket: {port: http}
---
apiVersion: v1
kind: Service
metadata:
  name: reviews
spec:
  selector: {app: reviews}
  ports:
    - {name: http, port: 9080}
---
# Without this ServiceExport, other clusters cannot reach the service.
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata:
  name: reviews
