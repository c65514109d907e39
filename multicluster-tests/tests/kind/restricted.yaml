# Only what the Pod Security Standard `restricted` admits.
apiVersion: v1
kind: Pod
metadata:
  name: NAME
  annotations: {traffic.sidecar.istio.io/excludeOutboundPorts: "PORTS"}
spec:
  terminationGracePeriodSeconds: 1
  securityContext: {runAsUser: 1000, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: app
      image: isthmus:0.7.0
      command: [sleep, "3600"]
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
