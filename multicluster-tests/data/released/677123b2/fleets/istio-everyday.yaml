# Two clusters for common Istio configuration, used by the docs and tests about routing, policy and gateways.
#
# east has an ingress and an egress gateway, and Bookinfo's services with two versions of reviews; west has another
# reviews v2, exported, and details, which east lacks: requests that enter at east's ingress reach details as
# details.default.svc.clusterset.local.
name: istio-everyday
mesh: demo
hub:
  nodes: 1
clusters:
  - name: east
    # Gateways with Istio's default names and labels. Port 80 maps to 8080, and 443 to 8443.
    ingress:
      - ports:
          # For TCP examples.
          - {name: tcp, port: 31400, targetPort: 31400}
    egress:
      - {}
    workloads:
      # A client that also serves HTTP.
      - name: web
        labels: {app: web, version: v1}
        locality: eu/eu-1/a
        ports:
          - {name: http, port: 9080, protocol: http}
      - name: frontend
        labels: {app: frontend, version: v1}
        ports:
          - {name: http, port: 9080, protocol: http}
      - name: productpage
        labels: {app: productpage, version: v1}
        ports:
          - {name: http, port: 9080, protocol: http}
      - name: reviews-v1
        service: reviews
        serviceAccount: reviews
        labels: {app: reviews, version: v1}
        locality: eu/eu-1/a
        ports: &http
          - {name: http, port: 9080, protocol: http}
        export: true
      - name: reviews-v2
        service: reviews
        serviceAccount: reviews
        labels: {app: reviews, version: v2}
        locality: eu/eu-2/b
        ports: *http
        export: true
      - name: ratings
        labels: {app: ratings, version: v1}
        ports: *http
      - name: backend
        labels: {app: backend, version: v1}
        ports:
          - {name: http, port: 8080, protocol: http}
          - {name: tcp, port: 9100, protocol: tcp}
      # Outside the mesh: the destination for egress gateway and plain-text examples.
      - name: outside
        labels: {app: outside}
        mesh: false
        ports: *http
  - name: west
    workloads:
      - name: web
        labels: {app: web, version: v1}
        locality: us/us-1/a
      - name: reviews-v2
        service: reviews
        serviceAccount: reviews
        labels: {app: reviews, version: v2}
        locality: us/us-1/a
        ports: *http
        export: true
      # Exported by west only.
      - name: details
        labels: {app: details, version: v1}
        ports: *http
        export: true
