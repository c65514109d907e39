name: wakes
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    workloads:
      - name: web
      - name: app
        ports: [{name: http, port: 8080, protocol: http}]
      - name: other
        ports: [{name: http, port: 8080, protocol: http}]
