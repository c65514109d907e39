# README.md describes all values.
# Generated; `ISTHMUS_WRITE_DOCS=1 cargo test --workspace --lib charts` writes it anew.
image: isthmus:0.2.0
gateways:
  replicas: 2
  serviceType: node-port
  addresses: []
  annotations: {}
secretsIn: []
revisions: {}
besideIstio: false
crds: true
meshConfig: {}
agent:
  annotations: {}
edgeGateways: []
cni:
  enabled: false
  binDir: /opt/cni/bin
  confDir: /etc/cni/net.d
  pods:
    annotations: {}
