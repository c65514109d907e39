apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: example, namespace: default}
spec:
  host: api.example.com
  trafficPolicy:
    portLevelSettings:
      - port: {number: 80}
        tls: {mode: SIMPLE, sni: api.example.com}
