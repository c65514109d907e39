apiVersion: v1
kind: Service
metadata:
  name: cart
  namespace: shop
  annotations: {networking.istio.io/exportTo: "., checkout"}
spec:
  trafficDistribution: PreferClose
  ports: [{name: http, port: 80}]
