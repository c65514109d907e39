# All that the node agents of the CNI plugin need where everything else is denied.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: cni, namespace: isthmus-cni}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: isthmus-cni}}
  policyTypes: [Ingress, Egress]
  ingress:
    # Prometheus.
    - from:
        - namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: [isthmus-system, istio-system, monitoring]}]}
          podSelector: {matchLabels: {app.kubernetes.io/name: prometheus}}
      ports: [{port: 15020}]
  egress:
    # The API server.
    - ports: [{port: 443}, {port: 6443}]
