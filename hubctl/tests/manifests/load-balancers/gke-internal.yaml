---
apiVersion: v1
kind: Service
metadata:
  annotations:
    networking.gke.io/load-balancer-type: Internal
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-hub
    app.kubernetes.io/part-of: isthmus
  name: hub-1
  namespace: isthmus-hub
spec:
  ports:
  - name: api
    port: 7443
    protocol: TCP
    targetPort: 7443
  - name: join
    port: 7444
    protocol: TCP
    targetPort: 7444
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: hub-1
  type: LoadBalancer
---
apiVersion: v1
kind: Service
metadata:
  annotations:
    networking.gke.io/load-balancer-type: Internal
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-gateway
    app.kubernetes.io/part-of: isthmus
  name: gateway-0
  namespace: isthmus-system
spec:
  ports:
  - name: udp-tunnel
    port: 15443
    protocol: UDP
    targetPort: 15443
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: gateway-0
  type: LoadBalancer
---
apiVersion: v1
kind: Service
metadata:
  annotations:
    networking.gke.io/load-balancer-type: Internal
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-gateway
    app.kubernetes.io/part-of: isthmus
  name: gateway-0-tcp
  namespace: isthmus-system
spec:
  ports:
  - name: tcp-tunnel
    port: 15443
    protocol: TCP
    targetPort: 15443
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: gateway-0
  type: LoadBalancer
