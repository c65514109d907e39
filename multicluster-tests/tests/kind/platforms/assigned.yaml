apiVersion: v1
kind: Namespace
metadata:
  name: assigned
  labels: {istio-injection: enabled}
  annotations: {openshift.io/sa.scc.uid-range: 1000660000/10000}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: client, namespace: assigned}
---
apiVersion: v1
kind: Pod
metadata: {name: client, namespace: assigned}
spec:
  serviceAccountName: client
  securityContext: {runAsUser: 1000660000, fsGroup: 1000660000}
  containers: [{name: app, image: "isthmus:0.7.0", command: [sleep, infinity]}]
