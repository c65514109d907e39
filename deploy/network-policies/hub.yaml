# All that the hub needs where everything else is denied.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: hub, namespace: isthmus-hub}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: isthmus-hub}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 7443, endPort: 7444}]
    # Prometheus.
    - from:
        - namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: [isthmus-system, istio-system, monitoring]}]}
          podSelector: {matchLabels: {app.kubernetes.io/name: prometheus}}
      ports: [{port: 15020}]
  egress:
    # The cluster's DNS, also a cache on the node.
    - ports: [{port: 53, protocol: UDP}, {port: 53}]
    # The API server.
    - ports: [{port: 443}, {port: 6443}]
    # The other nodes: pods here, and load balancers, node ports or machines elsewhere.
    - ports: [{port: 7443}, {port: 30443, endPort: 30455}]
