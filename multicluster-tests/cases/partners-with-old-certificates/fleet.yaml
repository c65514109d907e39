name: partners
hub: {nodes: 1}
clusters:
  - name: east
    workloads:
      - name: web
