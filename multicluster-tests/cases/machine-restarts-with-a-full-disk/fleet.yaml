name: site
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    workloads: [{name: api, export: true, ports: [{name: http, port: 9080, protocol: http}]}]
