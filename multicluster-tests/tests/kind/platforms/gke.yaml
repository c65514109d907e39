# The objects by which kube-dns is configured. No such server runs.
apiVersion: v1
kind: ConfigMap
metadata: {name: kube-dns, namespace: kube-system}
data: {stubDomains: '{"corp.example":["192.0.2.1"]}'}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: kube-dns, namespace: kube-system}
spec:
  replicas: 0
  selector: {matchLabels: {app: kube-dns}}
  template:
    metadata: {labels: {app: kube-dns}}
    spec: {containers: [{name: dns, image: localhost/none}]}
---
apiVersion: v1
kind: Namespace
metadata: {name: edge, labels: {istio-injection: enabled}}
