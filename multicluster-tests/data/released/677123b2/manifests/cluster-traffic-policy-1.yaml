apiVersion: isthmus.dev/v1alpha1
kind: ClusterTrafficPolicy
metadata: {name: default, namespace: istio-system}
spec:
  overflow: {onLoad: true}
