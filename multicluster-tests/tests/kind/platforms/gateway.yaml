apiVersion: apps/v1
kind: Deployment
metadata: {name: istio-ingress, namespace: edge}
spec:
  selector: {matchLabels: {istio: ingress}}
  template:
    metadata:
      labels: {istio: ingress, sidecar.istio.io/inject: "true"}
      annotations: {inject.istio.io/templates: gateway}
    spec:
      securityContext: {sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "0"}]}
      containers:
        - name: istio-proxy
          image: auto
          readinessProbe: {httpGet: {path: /healthz/ready, port: 15021}}
---
apiVersion: v1
kind: Service
metadata: {name: istio-ingress, namespace: edge}
spec: {selector: {istio: ingress}, ports: [{name: status-port, port: 15021}, {name: http2, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: public, namespace: edge}
spec:
  selector: {istio: ingress}
  servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ["*"]}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: reviews, namespace: edge}
spec:
  hosts: ["*"]
  gateways: [public]
  http: [{route: [{destination: {host: reviews.default.svc.clusterset.local, port: {number: 9080}}}]}]
