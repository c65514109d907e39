# Three clusters: exports to all members and to one member only, a workload with a command, and one outside the mesh.
name: three-clusters
mesh: trio
hub:
  nodes: 3
clusters:
  - name: east
    gateways: 1
    workloads:
      # No ports and no command: only a sidecar to send requests from.
      - name: shell
      - name: cart
        namespace: shop
        labels: {app: cart, version: v1}
        ports:
          - {name: http, port: 8080, protocol: http}
        export: [west]
  - name: west
    gateways: 2
    workloads:
      - name: shop
        namespace: shop
        labels: {app: shop, version: v1}
        replicas: 2
        ports:
          - {name: http, port: 8080, protocol: http}
          - {name: grpc, port: 8090, protocol: grpc}
        export: true
  - name: north
    gateways: 1
    workloads:
      - name: shell
      # {port} is where the application listens; the sidecar owns 8000.
      - name: files
        ports:
          - {name: http, port: 8000, protocol: http}
        command: [python3, -m, http.server, "{port}", --bind, "{host}"]
        export: true
      # Outside the mesh: no sidecar, plain ports.
      - name: legacy
        mesh: false
        ports:
          - {name: http, port: 8001, protocol: http}
