apiVersion: v1
kind: Service
metadata: {name: httpbin, namespace: default}
spec:
  type: ExternalName
  externalName: httpbin.org
  ports: [{name: http, port: 80}]
