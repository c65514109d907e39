# The fleet of fleet.test.ts. A client in east calls one local service and two in west.
name: console-test
mesh: test
hub:
  nodes: 1
clusters:
  - name: east
    workloads:
      - { name: web, namespace: shop }
      - { name: cart, namespace: shop, ports: &http [{ name: http, port: 8080, protocol: http }] }
  - name: west
    workloads:
      - { name: reviews, namespace: shop, ports: *http, export: true }
      - { name: ledger, namespace: bank, ports: *http, export: true }
