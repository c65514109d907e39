# The fleet in the screenshots: a shop in two regions, with shared services in a third.
name: console-screenshots
mesh: acme
hub:
  nodes: 1
clusters:
  - name: us-east
    workloads:
      - { name: web, namespace: shop }
      - { name: storefront, namespace: shop, ports: &http [{ name: http, port: 8080, protocol: http }] }
      - { name: catalog, namespace: shop, ports: *http, export: true }
      - { name: checkout, namespace: shop, ports: *http, export: true }
  - name: eu-west
    workloads:
      - { name: web, namespace: shop }
      - { name: storefront, namespace: shop, ports: *http }
      - { name: catalog, namespace: shop, ports: *http, export: true }
  - name: us-west
    workloads:
      - { name: reviews, namespace: shop, ports: *http, export: true }
      - { name: search, namespace: shop, ports: *http, export: true }
      - { name: ratings, namespace: shop, ports: *http }
      - { name: payments, namespace: billing, ports: *http, export: true }
      - { name: ledger, namespace: billing, ports: *http }
      - { name: fraud-check, namespace: billing, ports: *http }
