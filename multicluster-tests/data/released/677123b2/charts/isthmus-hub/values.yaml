# README.md describes all values.
# Generated file. To regenerate it, run `ISTHMUS_WRITE_DOCS=1 cargo test --workspace --lib charts`.
image: isthmus:0.6.0
serviceType: node-port
podMonitor:
  enabled: false
  labels: {}
imagePullSecrets: []
pods:
  annotations: {}
  labels: {}
openshift: false
service:
  annotations: {}
  labels: {}
  loadBalancerSourceRanges: []
  perPod: []
