apiVersion: isthmus.dev/v1alpha1
kind: ResponsePolicy
metadata: {name: ingress, namespace: istio-system}
spec:
  selector: {matchLabels: {istio: ingressgateway}}
  headers:
    set:
      strict-transport-security: max-age=31536000
      x-content-type-options: nosniff
    remove: [x-powered-by]
  compression: {}
