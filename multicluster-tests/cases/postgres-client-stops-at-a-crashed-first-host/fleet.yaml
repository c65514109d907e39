name: postgres-client-stops-at
mesh: demo
ground: netns
hub: {nodes: 1}
clusters:
  - name: east
    workloads:
      - {name: web}
      - {name: db, replicas: 1}
  - name: west
    workloads:
      - {name: db, replicas: 1}
