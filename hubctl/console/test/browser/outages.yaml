# The fleet of outages.test.ts. `site` exports nothing.
name: console-outages
mesh: test
hub:
  nodes: 1
clusters:
  - name: east
    workloads:
      - { name: web, namespace: shop }
      - { name: cart, namespace: shop, ports: &http [{ name: http, port: 8080, protocol: http }], export: true }
      - { name: local, namespace: shop, ports: *http }
  - name: west
    workloads:
      - { name: reviews, namespace: shop, ports: *http, export: true }
  - name: site
    workloads:
      - { name: till, namespace: shop }
