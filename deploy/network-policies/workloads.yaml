# For each namespace with sidecars or ingress and egress gateways. Traffic of the mesh goes to port 15008, whatever the port
# of the application: AuthorizationPolicies tell those apart.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: isthmus}
spec:
  podSelector: {matchLabels: {isthmus.dev/meshed: "true"}}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - {namespaceSelector: {}, podSelector: {matchLabels: {isthmus.dev/meshed: "true"}}}
        - {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: isthmus-system}}, podSelector: {matchLabels: {app.kubernetes.io/name: isthmus-gateway}}}
      ports: [{port: 15008}]
    # Prometheus.
    - from:
        - namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: [isthmus-system, istio-system, monitoring]}]}
          podSelector: {matchLabels: {app.kubernetes.io/name: prometheus}}
      ports: [{port: 15020}]
  egress:
    # The cluster's DNS, also a cache on the node.
    - ports: [{port: 53, protocol: UDP}, {port: 53}]
    # Configuration and certificates.
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: isthmus-system}}}]
      ports: [{port: 15010}, {port: 15012}]
    # Names of clusterset.local.
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: isthmus-system}}}]
      ports: [{port: 15053, protocol: UDP}, {port: 15053}]
    - to:
        - {namespaceSelector: {}, podSelector: {matchLabels: {isthmus.dev/meshed: "true"}}}
        - {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: isthmus-system}}, podSelector: {matchLabels: {app.kubernetes.io/name: isthmus-gateway}}}
      ports: [{port: 15008}]
    # Spans, to the Jaeger add-on.
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: isthmus-system}}, podSelector: {matchLabels: {app.kubernetes.io/name: jaeger}}}]
      ports: [{port: 4317}, {port: 4318}, {port: 9411}]
