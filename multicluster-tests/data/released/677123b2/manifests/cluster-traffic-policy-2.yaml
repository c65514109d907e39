apiVersion: isthmus.dev/v1alpha1
kind: ClusterTrafficPolicy
metadata: {name: reviews, namespace: default}
spec:
  services: [reviews]
  tiers:
    - clusters: [{name: west, weight: 80}, {name: north, weight: 20}]
    - clusters: [{name: south}]
  overflow: {healthyPercent: 60}
  hysteresis: {returnAfter: 30s, healthyPercent: 90}
  cap: {maxSharePercent: 50, maxRequests: 200}
