# All that the pods of isthmus-system need where everything else is denied.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: agent, namespace: isthmus-system}
spec:
  podSelector:
    # Those of all revisions.
    matchExpressions: [{key: app.kubernetes.io/name, operator: NotIn, values: [isthmus-gateway, isthmus-dns, prometheus, grafana, jaeger]}]
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{namespaceSelector: {}}]
      ports: [{port: 15010}, {port: 15012}]
    # The API server calls the webhook.
    - ports: [{port: 10250}]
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
    # The hub, behind load balancers or node ports.
    - ports: [{port: 7443, endPort: 7444}, {port: 30443, endPort: 30456}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: gateway, namespace: isthmus-system}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: isthmus-gateway}}
  policyTypes: [Ingress, Egress]
  ingress:
    # Clients with a sidecar, and without one.
    - from: [{namespaceSelector: {}}]
      ports: [{port: 15008}, {port: 20000, endPort: 27999}]
    # Gateways of other clusters.
    - ports: [{port: 15443, protocol: UDP}, {port: 15443}]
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
    - to: [{namespaceSelector: {}, podSelector: {matchLabels: {isthmus.dev/meshed: "true"}}}]
      ports: [{port: 15008}]
    # A new gateway asks the others which clusters reach them.
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: isthmus-gateway}}}]
      ports: [{port: 15008}]
    # An exported host needs a rule like this, for every address that it can have (docs/tasks/managed-database.md).
    # - to: [{ipBlock: {cidr: 10.20.0.0/16}}]
    #   ports: [{port: 5432}]
    # Gateways of other clusters, behind load balancers or node ports.
    - ports: [{port: 15443, protocol: UDP}, {port: 15443}, {port: 31443, endPort: 31506, protocol: UDP}, {port: 31443, endPort: 31506}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: dns, namespace: isthmus-system}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: isthmus-dns}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 15053, protocol: UDP}, {port: 15053}]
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
    # The gateways report which clusters are lost.
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: isthmus-gateway}}}]
      ports: [{port: 15008}]
---
# The remaining policies are for the add-ons. `hubctl dashboard` reaches them through the API server and needs no rule.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: prometheus, namespace: isthmus-system}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: prometheus}}
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{podSelector: {matchLabels: {app.kubernetes.io/name: grafana}}}]
      ports: [{port: 9090}]
  egress:
    # The API server.
    - ports: [{port: 443}, {port: 6443}]
    - to: [{namespaceSelector: {}}]
      ports: [{port: 15020}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: grafana, namespace: isthmus-system}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: grafana}}
  policyTypes: [Ingress, Egress]
  egress:
    # The cluster's DNS, also a cache on the node.
    - ports: [{port: 53, protocol: UDP}, {port: 53}]
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: prometheus}}}]
      ports: [{port: 9090}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: jaeger, namespace: isthmus-system}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: jaeger}}
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{namespaceSelector: {}, podSelector: {matchLabels: {isthmus.dev/meshed: "true"}}}]
      ports: [{port: 4317}, {port: 4318}, {port: 9411}]
