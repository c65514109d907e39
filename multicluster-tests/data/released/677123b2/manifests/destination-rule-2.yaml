apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: cart, namespace: default}
spec:
  host: cart
  trafficPolicy:
    loadBalancer:
      consistentHash:
        httpCookie: {name: session, ttl: 1h}
    portLevelSettings:
      - port: {number: 9090}
        loadBalancer: {simple: ROUND_ROBIN}
