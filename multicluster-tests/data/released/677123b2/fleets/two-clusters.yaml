# Two clusters in one mesh; the fleet of `cargo demo`.
name: two-clusters
mesh: demo
hub:
  nodes: 3
clusters:
  - name: east
    gateways: 2
    workloads:
      # A client that also serves HTTP, within east only.
      - name: web
        labels: {app: web, version: v1}
        ports:
          - {name: http, port: 9080, protocol: http}
      # Exported by both clusters: the nearest cluster serves requests, and the other is the failover.
      - name: ratings
        labels: {app: ratings, version: v1}
        ports:
          - {name: http, port: 9080, protocol: http}
        export: true
  - name: west
    gateways: 2
    workloads:
      # Exported by west only. Each protocol has a dedicated port.
      - name: reviews-v1
        service: reviews
        serviceAccount: reviews
        labels: {app: reviews, version: v1}
        replicas: 2
        ports: &reviews
          - {name: http, port: 9080, protocol: http}
          - {name: grpc, port: 9090, protocol: grpc}
          - {name: tcp, port: 9100, protocol: tcp}
          - {name: tcp-server-first, port: 9101, protocol: tcp-server-first}
        export: true
      - name: reviews-v2
        service: reviews
        serviceAccount: reviews
        labels: {app: reviews, version: v2}
        ports: *reviews
        export: true
      - name: ratings
        labels: {app: ratings, version: v1}
        ports:
          - {name: http, port: 9080, protocol: http}
        export: true
      # Not exported: unreachable and invisible from east.
      - name: secrets
        labels: {app: secrets}
        ports:
          - {name: http, port: 9080, protocol: http}
