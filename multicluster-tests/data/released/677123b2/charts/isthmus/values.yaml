# README.md describes all values.
# Generated file. To regenerate it, run `ISTHMUS_WRITE_DOCS=1 cargo test --workspace --lib charts`.
image: isthmus:0.6.0
gateways:
  replicas: 2
  serviceType: node-port
  addresses: []
  annotations: {}
secretsIn: []
revisions: {}
besideIstio: false
crds: true
podMonitor:
  enabled: false
  labels: {}
meshConfig: {}
agent:
  annotations: {}
  labels: {}
edgeGateways: []
cni:
  enabled: false
  binDir: /opt/cni/bin
  confDir: /etc/cni/net.d
  pods:
    annotations: {}
    labels: {}
imagePullSecrets: []
pods:
  annotations: {}
  labels: {}
openshift: false
dnsPods:
  annotations: {}
  labels: {}
gatewayPods:
  annotations: {}
  labels: {}
gatewayService:
  annotations: {}
  labels: {}
  loadBalancerSourceRanges: []
  perPod: []
hubAddresses: []
