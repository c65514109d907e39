# A cluster that runs Istio, and in which nothing blocks a migration.
- {apiVersion: v1, kind: Namespace, metadata: {name: bank, labels: {istio-injection: enabled}}}
- {apiVersion: v1, kind: Namespace, metadata: {name: plain}}
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: istio, namespace: istio-system, labels: {istio.io/rev: default}}
  data:
    mesh: |
      defaultConfig: {discoveryAddress: "istiod.istio-system.svc:15012"}
      defaultProviders: {metrics: [prometheus]}
      rootNamespace: istio-system
      trustDomain: cluster.local
- apiVersion: v1
  kind: Pod
  metadata: {name: gateway, namespace: edge, labels: {istio: ingress}, annotations: {istio.io/rev: default}}
  spec: {containers: [{name: istio-proxy, args: [proxy, router]}]}
  status: {phase: Running}
- apiVersion: v1
  kind: Pod
  metadata: {name: web, namespace: shop, labels: {app: web}, annotations: {istio.io/rev: default}}
  spec: {containers: [{name: web}], initContainers: [{name: istio-proxy, args: [proxy, sidecar]}]}
  status: {phase: Running}
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {selector: {app: web}, ports: [{name: http, port: 80}], fieldOfANewerKubernetes: true}
- apiVersion: v1
  kind: Service
  metadata: {name: scaled-to-zero, namespace: bank}
  spec: {selector: {app: pay}, ports: [{name: http, port: 80}]}
- apiVersion: networking.istio.io/v1
  kind: Gateway
  metadata: {name: web, namespace: shop}
  spec:
    selector: {istio: ingress}
    servers: [{port: {number: 443, name: https, protocol: HTTPS}, hosts: [a.test], tls: {mode: MUTUAL, credentialName: tls}}]
- apiVersion: gateway.networking.k8s.io/v1
  kind: Gateway
  metadata: {name: public, namespace: edge}
  spec:
    gatewayClassName: istio
    listeners:
      - {name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: tls}]}, allowedRoutes: {namespaces: {from: All}}}
- apiVersion: gateway.networking.k8s.io/v1
  kind: HTTPRoute
  metadata: {name: web, namespace: shop}
  spec: {parentRefs: [{name: public, namespace: edge}], rules: [{backendRefs: [{name: web, port: 80}]}]}
