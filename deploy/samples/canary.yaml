# Sends 90% of requests for reviews to v1 and 10% to v2. Requests with the header `end-user: jason` always go to v2.
# Apply it in the clients' cluster: hubctl fleet apply east -f deploy/samples/canary.yaml
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: reviews
  namespace: default
spec:
  host: reviews.default.svc.clusterset.local
  subsets:
    - {name: v1, labels: {version: v1}}
    - {name: v2, labels: {version: v2}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata:
  name: reviews
  namespace: default
spec:
  hosts: [reviews.default.svc.clusterset.local]
  http:
    - match:
        - headers: {end-user: {exact: jason}}
      route:
        - destination: {host: reviews.default.svc.clusterset.local, subset: v2}
    - route:
        - destination: {host: reviews.default.svc.clusterset.local, subset: v1}
          weight: 90
        - destination: {host: reviews.default.svc.clusterset.local, subset: v2}
          weight: 10
