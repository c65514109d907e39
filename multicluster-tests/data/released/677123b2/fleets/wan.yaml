# Two clusters and their hub on separate networks with an emulated WAN between them: 80 ms round trip, low
# loss, 100 Mbit/s. Change it at run time: `hubctl fleet wan set east west loss=3%`, `hubctl fleet wan show`.
name: wan
mesh: demo
ground: netns
hub:
  nodes: 3
clusters:
  - name: east
    gateways: 2
    workloads:
      - name: web
        labels: {app: web, version: v1}
        ports:
          - {name: http, port: 9080, protocol: http}
  - name: west
    gateways: 2
    workloads:
      - name: reviews
        labels: {app: reviews, version: v1}
        replicas: 2
        ports:
          - {name: http, port: 9080, protocol: http}
          - {name: tcp, port: 9100, protocol: tcp}
        export: true
wan:
  - between: [east, west]
    delay: 40ms
    loss: 0.1%
    rate: 100mbit
  # The hub is at a third site, and is slow to reach from west.
  - between: [hub, west]
    delay: 20ms
