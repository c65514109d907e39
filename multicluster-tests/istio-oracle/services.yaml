# The Services that exist in every situation, in addition to the Services of the two gateways.
apiVersion: v1
kind: Service
metadata: {name: api, namespace: shop}
spec:
  clusterIP: 10.250.1.101
  selector: {app: api}
  ports:
  - {name: http, port: 80, targetPort: 8080}
  - {name: http-admin, port: 8081, targetPort: 8081}
  - {name: tcp, port: 9000, targetPort: 9000}
  - {name: https, port: 443, targetPort: 8443}
  - {name: grpc, port: 7070, targetPort: 7070}
  - {name: misc, port: 8090, targetPort: 8090}
  - {name: mysql, port: 3306, targetPort: 3306}
---
apiVersion: v1
kind: Service
metadata: {name: one, namespace: shop}
spec:
  clusterIP: 10.250.1.102
  selector: {app: api, version: v1}
  ports:
  - {name: http, port: 80, targetPort: 8080}
  - {name: http-admin, port: 8081, targetPort: 8081}
  - {name: tcp, port: 9000, targetPort: 9000}
  - {name: https, port: 443, targetPort: 8443}
  - {name: grpc, port: 7070, targetPort: 7070}
  - {name: misc, port: 8090, targetPort: 8090}
  - {name: mysql, port: 3306, targetPort: 3306}
---
apiVersion: v1
kind: Service
metadata: {name: two, namespace: shop}
spec:
  clusterIP: 10.250.1.103
  selector: {app: api, version: v2}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: other, namespace: team}
spec:
  clusterIP: 10.250.1.104
  selector: {app: other}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: plain, namespace: legacy}
spec:
  clusterIP: 10.250.1.105
  selector: {app: plain}
  ports:
  - {name: http, port: 80, targetPort: 8080}
  - {name: http-admin, port: 8081, targetPort: 8081}
  - {name: tcp, port: 9000, targetPort: 9000}
  - {name: https, port: 443, targetPort: 8443}
  - {name: grpc, port: 7070, targetPort: 7070}
  - {name: misc, port: 8090, targetPort: 8090}
  - {name: mysql, port: 3306, targetPort: 3306}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: shop}
spec:
  clusterIP: 10.250.1.106
  selector: {app: web}
  ports:
  - {name: http, port: 8080, targetPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: dns, namespace: legacy}
spec:
  clusterIP: None
  selector: {app: plain}
  ports:
  - {name: tcp-x, port: 1, targetPort: 1}
