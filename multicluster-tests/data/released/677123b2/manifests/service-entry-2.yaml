apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: database, namespace: default}
spec:
  hosts: [db.internal.example]
  addresses: [10.20.0.5]
  location: MESH_INTERNAL
  resolution: STATIC
  ports: [{number: 5432, name: tcp-postgres, protocol: TCP}]
  endpoints:
    - {address: 10.20.0.11, weight: 3}
    - {address: 10.20.0.12, weight: 1}
