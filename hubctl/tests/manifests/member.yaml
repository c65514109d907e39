---
apiVersion: v1
kind: Namespace
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/part-of: isthmus
    istio-injection: disabled
    pod-security.kubernetes.io/enforce: restricted
  name: isthmus-system
---
apiVersion: v1
kind: ConfigMap
data:
  member.json: "{\"cluster\":\"east\",\"image\":\"isthmus:1\",\"gateways\":{\"replicas\":2,\"serviceType\":\"node-port\",\"addresses\":[],\"annotations\":{}},\"profile\":{\"meshConfig\":{},\"sidecarResources\":null,\"agent\":{\"replicas\":null,\"resources\":null,\"nodeSelector\":null,\"tolerations\":null,\"affinity\":null,\"priorityClassName\":null,\"annotations\":{},\"labels\":{}},\"edgeGateways\":[{\"name\":\"istio-ingressgateway\",\"namespace\":\"istio-system\",\"role\":\"ingress\",\"labels\":{\"app\":\"istio-ingressgateway\",\"istio\":\"ingressgateway\"},\"pods\":{\"replicas\":null,\"resources\":null,\"nodeSelector\":null,\"tolerations\":null,\"affinity\":null,\"priorityClassName\":null,\"annotations\":{},\"labels\":{}},\"autoscaling\":{\"minReplicas\":1,\"maxReplicas\":5,\"metrics\":null},\"service\":{\"ports\":[{\"name\":\"http2\",\"port\":80,\"protocol\":\"TCP\",\"targetPort\":8080},{\"name\":\"https\",\"port\":443,\"protocol\":\"TCP\",\"targetPort\":8443}],\"type\":\"LoadBalancer\"},\"serviceAnnotations\":{},\"hostPorts\":{}}],\"cni\":{\"enabled\":false,\"binDir\":\"/opt/cni/bin\",\"confDir\":\"/etc/cni/net.d\",\"pods\":{\"replicas\":null,\"resources\":null,\"nodeSelector\":null,\"tolerations\":null,\"affinity\":null,\"priorityClassName\":null,\"annotations\":{},\"labels\":{}}}},\"revisions\":{},\"beside_istio\":false,\"settings\":{\"imagePullSecrets\":[],\"pods\":{\"replicas\":null,\"resources\":null,\"nodeSelector\":null,\"tolerations\":null,\"affinity\":null,\"priorityClassName\":null,\"annotations\":{},\"labels\":{}},\"openshift\":false,\"dnsPods\":{\"replicas\":null,\"resources\":null,\"nodeSelector\":null,\"tolerations\":null,\"affinity\":null,\"priorityClassName\":null,\"annotations\":{},\"labels\":{}},\"dnsClusterIP\":null,\"gatewayPods\":{\"replicas\":null,\"resources\":null,\"nodeSelector\":null,\"tolerations\":null,\"affinity\":null,\"priorityClassName\":null,\"annotations\":{},\"labels\":{}},\"gatewayService\":{\"annotations\":{},\"labels\":{},\"loadBalancerClass\":null,\"loadBalancerSourceRanges\":[],\"externalTrafficPolicy\":null,\"ipFamilyPolicy\":null,\"perPod\":[]},\"separateTcpService\":null,\"managedGateways\":false,\"gatewayPolicies\":null,\"webhookPort\":null,\"hubProxy\":null,\"hubProxySecret\":null,\"hubAddresses\":[]},\"defaults\":{\"openshift\":false,\"annotations\":{},\"loadBalancerClass\":null,\"mixedAnnotations\":{},\"publicMixedClass\":null,\"separateTcpService\":false},\"no_dns\":false}"
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-installation
    app.kubernetes.io/part-of: isthmus
  name: installation
  namespace: isthmus-system
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: false
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: agent
  namespace: isthmus-system
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: false
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-gateway
    app.kubernetes.io/part-of: isthmus
  name: gateway
  namespace: isthmus-system
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: false
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-dns
    app.kubernetes.io/part-of: isthmus
  name: dns
  namespace: isthmus-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: isthmus-agent
rules:
- apiGroups:
  - ""
  resources:
  - namespaces
  - nodes
  - pods
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - services
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - update
  - delete
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - update
  - delete
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices/restricted
  verbs:
  - create
- apiGroups:
  - ""
  resourceNames:
  - istio
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resourceNames:
  - isthmus-proxy
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - update
  - delete
- apiGroups:
  - ""
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - authentication.k8s.io
  resources:
  - tokenreviews
  verbs:
  - create
- apiGroups:
  - admissionregistration.k8s.io
  resourceNames:
  - isthmus-sidecar-injector
  resources:
  - mutatingwebhookconfigurations
  verbs:
  - get
  - list
  - watch
  - patch
  - update
- apiGroups:
  - admissionregistration.k8s.io
  resourceNames:
  - isthmus-validator
  resources:
  - validatingwebhookconfigurations
  verbs:
  - get
  - list
  - watch
  - update
- apiGroups:
  - multicluster.x-k8s.io
  resources:
  - serviceimports
  verbs:
  - create
  - patch
  - update
  - delete
- apiGroups:
  - multicluster.x-k8s.io
  resources:
  - serviceimports/finalizers
  verbs:
  - update
- apiGroups:
  - about.k8s.io
  resourceNames:
  - cluster.clusterset.k8s.io
  - clusterset.k8s.io
  resources:
  - clusterproperties
  verbs:
  - get
  - update
- apiGroups:
  - about.k8s.io
  resources:
  - clusterproperties
  verbs:
  - create
- apiGroups:
  - isthmus.dev
  resources:
  - ratelimitpolicies
  - responsepolicies
  - clustertrafficpolicies
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - isthmus.dev
  resources:
  - ratelimitpolicies/status
  - responsepolicies/status
  - clustertrafficpolicies/status
  verbs:
  - get
  - patch
  - update
- apiGroups:
  - multicluster.x-k8s.io
  resources:
  - serviceexports
  - serviceimports
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - multicluster.x-k8s.io
  resources:
  - serviceexports/status
  - serviceimports/status
  verbs:
  - get
  - patch
  - update
- apiGroups:
  - networking.istio.io
  resources:
  - virtualservices
  - destinationrules
  - gateways
  - serviceentries
  - workloadentries
  - sidecars
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - networking.istio.io
  resources:
  - virtualservices/status
  - destinationrules/status
  - gateways/status
  - serviceentries/status
  - workloadentries/status
  - sidecars/status
  verbs:
  - get
  - patch
  - update
- apiGroups:
  - security.istio.io
  resources:
  - peerauthentications
  - requestauthentications
  - authorizationpolicies
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - security.istio.io
  resources:
  - peerauthentications/status
  - requestauthentications/status
  - authorizationpolicies/status
  verbs:
  - get
  - patch
  - update
- apiGroups:
  - telemetry.istio.io
  resources:
  - telemetries
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - telemetry.istio.io
  resources:
  - telemetries/status
  verbs:
  - get
  - patch
  - update
- apiGroups:
  - gateway.networking.k8s.io
  resources:
  - gatewayclasses
  - gateways
  - httproutes
  - grpcroutes
  - tlsroutes
  - tcproutes
  - udproutes
  - listenersets
  - backendtlspolicies
  - referencegrants
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - gateway.networking.k8s.io
  resources:
  - gatewayclasses/status
  - gateways/status
  - httproutes/status
  - grpcroutes/status
  - tlsroutes/status
  - tcproutes/status
  - udproutes/status
  - listenersets/status
  - backendtlspolicies/status
  verbs:
  - patch
- apiGroups:
  - gateway.networking.k8s.io
  resources:
  - gatewayclasses
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: isthmus-agent
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: isthmus-agent
subjects:
- kind: ServiceAccount
  name: agent
  namespace: isthmus-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: agent
  namespace: isthmus-system
rules:
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - delete
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - agent
  resources:
  - leases
  verbs:
  - get
  - list
  - watch
  - update
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - create
- apiGroups:
  - ""
  resourceNames:
  - agent
  resources:
  - serviceaccounts/token
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: agent
  namespace: isthmus-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: agent
subjects:
- kind: ServiceAccount
  name: agent
  namespace: isthmus-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-view: "true"
  name: isthmus-view
rules:
- apiGroups:
  - isthmus.dev
  resources:
  - ratelimitpolicies
  - responsepolicies
  - clustertrafficpolicies
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - multicluster.x-k8s.io
  resources:
  - serviceexports
  - serviceimports
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - networking.istio.io
  resources:
  - virtualservices
  - destinationrules
  - gateways
  - serviceentries
  - workloadentries
  - sidecars
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - security.istio.io
  resources:
  - peerauthentications
  - requestauthentications
  - authorizationpolicies
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - telemetry.istio.io
  resources:
  - telemetries
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
  name: isthmus-edit
rules:
- apiGroups:
  - isthmus.dev
  resources:
  - ratelimitpolicies
  - responsepolicies
  - clustertrafficpolicies
  verbs:
  - create
  - patch
  - update
  - delete
  - deletecollection
- apiGroups:
  - multicluster.x-k8s.io
  resources:
  - serviceexports
  verbs:
  - create
  - patch
  - update
  - delete
  - deletecollection
- apiGroups:
  - networking.istio.io
  resources:
  - virtualservices
  - destinationrules
  - gateways
  - serviceentries
  - workloadentries
  - sidecars
  verbs:
  - create
  - patch
  - update
  - delete
  - deletecollection
- apiGroups:
  - security.istio.io
  resources:
  - peerauthentications
  - requestauthentications
  - authorizationpolicies
  verbs:
  - create
  - patch
  - update
  - delete
  - deletecollection
- apiGroups:
  - telemetry.istio.io
  resources:
  - telemetries
  verbs:
  - create
  - patch
  - update
  - delete
  - deletecollection
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: isthmus-agent-failover
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: request.userInfo.username == 'system:serviceaccount:isthmus-system:agent'
    name: agent
  matchConstraints:
    objectSelector:
      matchExpressions:
      - key: multicluster.kubernetes.io/source-cluster
        operator: DoesNotExist
      matchLabels:
        app.kubernetes.io/managed-by: isthmus-agent
    resourceRules:
    - apiGroups:
      - discovery.k8s.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - endpointslices
  paramKind:
    apiVersion: v1
    kind: Service
  validations:
  - expression: >-
      object.metadata.?labels[?'kubernetes.io/service-name'].orValue('derived-') !=
      params.metadata.name
    message: >-
      the agent may add endpoints only to a Service with the label
      isthmus.dev/global=true
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: isthmus-agent-failover
spec:
  paramRef:
    parameterNotFoundAction: Allow
    selector:
      matchExpressions:
      - key: isthmus.dev/global
        operator: NotIn
        values:
        - "true"
  policyName: isthmus-agent-failover
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: isthmus-agent
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: request.userInfo.username == 'system:serviceaccount:isthmus-system:agent'
    name: agent
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - services
    - apiGroups:
      - discovery.k8s.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - endpointslices
  validations:
  - expression: >-
      oldObject == null ||
      oldObject.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'isthmus-agent'
    message: >-
      the agent may write only the Services and EndpointSlices that it derives from
      imports
    reason: Forbidden
  - expression: >-
      object == null ||
      object.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'isthmus-agent'
    message: >-
      the agent may write only the Services and EndpointSlices that it derives from
      imports
    reason: Forbidden
  - expression: "object == null || (request.resource.resource == 'services' ? object.metadata.name.startsWith('derived-') && size(object.spec.?externalIPs.orValue([])) == 0 : object.metadata.?labels[?'multicluster.kubernetes.io/source-cluster'].hasValue() ? object.metadata.name.startsWith('derived-') && object.metadata.?labels[?'kubernetes.io/service-name'].orValue('derived-').startsWith('derived-') : object.metadata.name.startsWith('derived-') || object.metadata.name.startsWith(object.metadata.?labels[?'kubernetes.io/service-name'].orValue('derived-') + '.isthmus-failover-'))"
    message: >-
      the agent may write only the Services and EndpointSlices that it derives from
      imports
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: isthmus-agent
spec:
  policyName: isthmus-agent
  validationActions:
  - Deny
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: isthmus-secret-reader
  namespace: ingress
rules:
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: isthmus-secret-reader
  namespace: ingress
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: isthmus-secret-reader
subjects:
- kind: ServiceAccount
  name: agent
  namespace: isthmus-system
---
apiVersion: v1
kind: Secret
data:
  join.json: >-
    eyJodWIiOlsiMTcyLjE4LjAuMjozMDQ0NCJdLCJ0b2tlbiI6ImlkLnNlY3JldCIsImNhX2hhc2giOiJzaGEyNTY6MDAiLCJ0cnVzdF9kb21haW4iOm51bGx9
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: join
  namespace: isthmus-system
---
apiVersion: v1
kind: ConfigMap
data:
  agent.yaml: |
    cluster: east
    source: {kubernetes: {}}
    data_dir: /var/lib/isthmus
    join: /etc/isthmus-join/join.json
    svid_ttl_seconds: 86400
    listen:
      discovery: '[::]:15010'
      ca: '[::]:15012'
      admin: '[::]:15020'
      webhook: '[::]:10250'
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: agent
  namespace: isthmus-system
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: agent
  namespace: isthmus-system
spec:
  ports:
  - name: discovery
    port: 15010
    protocol: TCP
    targetPort: 15010
  - name: ca
    port: 15012
    protocol: TCP
    targetPort: 15012
  - name: webhook
    port: 443
    protocol: TCP
    targetPort: webhook
  selector:
    app.kubernetes.io/name: isthmus-agent
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: agent
  namespace: isthmus-system
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: isthmus-agent
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: agent
  namespace: isthmus-system
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: isthmus-agent
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: data
        isthmus.dev/config-hash: e71df8fdc16bf7b5
        prometheus.io/path: /stats/prometheus
        prometheus.io/port: "15020"
        prometheus.io/scrape: "true"
      labels:
        app.kubernetes.io/name: isthmus-agent
        app.kubernetes.io/part-of: isthmus
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: isthmus-agent
              topologyKey: kubernetes.io/hostname
            weight: 100
      automountServiceAccountToken: true
      containers:
      - args:
        - --config
        - /etc/isthmus/agent.yaml
        command:
        - isthmus-agent
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: POD_IP
          valueFrom:
            fieldRef:
              fieldPath: status.podIP
        image: isthmus:1
        lifecycle:
          preStop:
            exec:
              command:
              - sleep
              - "5"
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /healthz
            port: 15020
          periodSeconds: 10
          timeoutSeconds: 2
        name: isthmus-agent
        ports:
        - containerPort: 15010
          name: discovery
          protocol: TCP
        - containerPort: 15012
          name: ca
          protocol: TCP
        - containerPort: 10250
          name: webhook
          protocol: TCP
        - containerPort: 15020
          name: admin
          protocol: TCP
        readinessProbe:
          failureThreshold: 2
          httpGet:
            path: /readyz
            port: 15020
          periodSeconds: 2
          timeoutSeconds: 2
        resources:
          requests:
            cpu: 20m
            memory: 64Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - mountPath: /etc/isthmus
          name: config
          readOnly: true
        - mountPath: /etc/isthmus-join
          name: join
          readOnly: true
        - mountPath: /var/lib/isthmus
          name: data
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      securityContext:
        fsGroup: 1337
        runAsGroup: 1337
        runAsNonRoot: true
        runAsUser: 1337
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: agent
      terminationGracePeriodSeconds: 15
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: isthmus-agent
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: isthmus-agent
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - configMap:
          name: agent
        name: config
      - name: join
        secret:
          optional: true
          secretName: join
      - emptyDir: {}
        name: data
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  annotations:
    admissions.enforcer/disabled: "true"
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: isthmus-sidecar-injector
webhooks:
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: agent
      namespace: isthmus-system
      path: /inject/enabled
      port: 443
  failurePolicy: Fail
  matchPolicy: Equivalent
  name: namespace.sidecar.isthmus.dev
  namespaceSelector:
    matchExpressions:
    - key: isthmus.dev/injection
      operator: In
      values:
      - enabled
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - isthmus-cni
      - isthmus-system
      - kube-node-lease
      - kube-public
      - kube-system
  objectSelector:
    matchExpressions:
    - key: sidecar.istio.io/inject
      operator: NotIn
      values:
      - "false"
  reinvocationPolicy: IfNeeded
  rules:
  - apiGroups:
    - ""
    apiVersions:
    - v1
    operations:
    - CREATE
    resources:
    - pods
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 10
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: agent
      namespace: isthmus-system
      path: /inject/enabled
      port: 443
  failurePolicy: Fail
  matchPolicy: Equivalent
  name: rev-namespace.sidecar.isthmus.dev
  namespaceSelector:
    matchExpressions:
    - key: isthmus.dev/injection
      operator: DoesNotExist
    - key: istio-injection
      operator: DoesNotExist
    - key: istio.io/rev
      operator: In
      values:
      - default
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - isthmus-cni
      - isthmus-system
      - kube-node-lease
      - kube-public
      - kube-system
  objectSelector:
    matchExpressions:
    - key: sidecar.istio.io/inject
      operator: NotIn
      values:
      - "false"
  reinvocationPolicy: IfNeeded
  rules:
  - apiGroups:
    - ""
    apiVersions:
    - v1
    operations:
    - CREATE
    resources:
    - pods
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 10
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: agent
      namespace: isthmus-system
      path: /inject/enabled
      port: 443
  failurePolicy: Fail
  matchPolicy: Equivalent
  name: rev-pod.sidecar.isthmus.dev
  namespaceSelector:
    matchExpressions:
    - key: isthmus.dev/injection
      operator: DoesNotExist
    - key: istio-injection
      operator: DoesNotExist
    - key: istio.io/rev
      operator: DoesNotExist
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - isthmus-cni
      - isthmus-system
      - kube-node-lease
      - kube-public
      - kube-system
  objectSelector:
    matchExpressions:
    - key: sidecar.istio.io/inject
      operator: NotIn
      values:
      - "false"
    - key: istio.io/rev
      operator: In
      values:
      - default
  reinvocationPolicy: IfNeeded
  rules:
  - apiGroups:
    - ""
    apiVersions:
    - v1
    operations:
    - CREATE
    resources:
    - pods
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 10
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: agent
      namespace: isthmus-system
      path: /inject/enabled
      port: 443
  failurePolicy: Fail
  matchPolicy: Equivalent
  name: istio-namespace.sidecar.isthmus.dev
  namespaceSelector:
    matchExpressions:
    - key: isthmus.dev/injection
      operator: DoesNotExist
    - key: istio-injection
      operator: In
      values:
      - enabled
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - isthmus-cni
      - isthmus-system
      - kube-node-lease
      - kube-public
      - kube-system
  objectSelector:
    matchExpressions:
    - key: sidecar.istio.io/inject
      operator: NotIn
      values:
      - "false"
  reinvocationPolicy: IfNeeded
  rules:
  - apiGroups:
    - ""
    apiVersions:
    - v1
    operations:
    - CREATE
    resources:
    - pods
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 10
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: agent
      namespace: isthmus-system
      path: /inject/on-request
      port: 443
  failurePolicy: Fail
  matchPolicy: Equivalent
  name: pod.sidecar.isthmus.dev
  namespaceSelector:
    matchExpressions:
    - key: isthmus.dev/injection
      operator: DoesNotExist
    - key: istio-injection
      operator: DoesNotExist
    - key: istio.io/rev
      operator: DoesNotExist
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - isthmus-cni
      - isthmus-system
      - kube-node-lease
      - kube-public
      - kube-system
  objectSelector:
    matchExpressions:
    - key: sidecar.istio.io/inject
      operator: In
      values:
      - "true"
      - "yes"
      - "y"
      - "on"
    - key: istio.io/rev
      operator: DoesNotExist
  reinvocationPolicy: IfNeeded
  rules:
  - apiGroups:
    - ""
    apiVersions:
    - v1
    operations:
    - CREATE
    resources:
    - pods
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 10
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  annotations:
    admissions.enforcer/disabled: "true"
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: isthmus-validator
webhooks:
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: agent
      namespace: isthmus-system
      path: /validate
      port: 443
  failurePolicy: Ignore
  matchPolicy: Equivalent
  name: istio.validation.isthmus.dev
  objectSelector:
    matchExpressions:
    - key: app.kubernetes.io/managed-by
      operator: NotIn
      values:
      - isthmus-agent
  rules:
  - apiGroups:
    - networking.istio.io
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - virtualservices
    scope: Namespaced
  - apiGroups:
    - networking.istio.io
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - destinationrules
    scope: Namespaced
  - apiGroups:
    - networking.istio.io
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - gateways
    scope: Namespaced
  - apiGroups:
    - networking.istio.io
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - serviceentries
    scope: Namespaced
  - apiGroups:
    - networking.istio.io
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - workloadentries
    scope: Namespaced
  - apiGroups:
    - networking.istio.io
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - sidecars
    scope: Namespaced
  - apiGroups:
    - security.istio.io
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - peerauthentications
    scope: Namespaced
  - apiGroups:
    - security.istio.io
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - requestauthentications
    scope: Namespaced
  - apiGroups:
    - security.istio.io
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - authorizationpolicies
    scope: Namespaced
  - apiGroups:
    - telemetry.istio.io
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - telemetries
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 5
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: agent
      namespace: isthmus-system
      path: /validate
      port: 443
  failurePolicy: Ignore
  matchPolicy: Equivalent
  name: multicluster.validation.isthmus.dev
  objectSelector:
    matchExpressions:
    - key: app.kubernetes.io/managed-by
      operator: NotIn
      values:
      - isthmus-agent
  rules:
  - apiGroups:
    - multicluster.x-k8s.io
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - serviceexports
    scope: Namespaced
  - apiGroups:
    - isthmus.dev
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - ratelimitpolicies
    scope: Namespaced
  - apiGroups:
    - isthmus.dev
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - responsepolicies
    scope: Namespaced
  - apiGroups:
    - isthmus.dev
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - clustertrafficpolicies
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 5
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: agent
      namespace: isthmus-system
      path: /validate
      port: 443
  failurePolicy: Ignore
  matchConditions:
  - expression: >-
      (has(object.metadata.labels) && object.metadata.labels.exists(key,
      key.startsWith('isthmus.dev/'))) || (has(object.metadata.annotations) &&
      object.metadata.annotations.exists(key, key.startsWith('isthmus.dev/') ||
      key.startsWith('networking.istio.io/')))
    name: service
  matchPolicy: Equivalent
  name: service.validation.isthmus.dev
  namespaceSelector:
    matchExpressions:
    - key: kubernetes.io/metadata.name
      operator: NotIn
      values:
      - isthmus-cni
      - isthmus-system
      - kube-node-lease
      - kube-public
      - kube-system
  objectSelector:
    matchExpressions:
    - key: app.kubernetes.io/managed-by
      operator: NotIn
      values:
      - isthmus-agent
  rules:
  - apiGroups:
    - ""
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - services
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 5
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: agent
      namespace: isthmus-system
      path: /validate
      port: 443
  failurePolicy: Ignore
  matchConditions:
  - expression: object.metadata.name == 'istio'
    name: mesh-config
  matchPolicy: Equivalent
  name: mesh-config.validation.isthmus.dev
  namespaceSelector:
    matchExpressions:
    - key: kubernetes.io/metadata.name
      operator: In
      values:
      - istio-system
  objectSelector:
    matchExpressions:
    - key: app.kubernetes.io/managed-by
      operator: NotIn
      values:
      - isthmus-agent
  rules:
  - apiGroups:
    - ""
    apiVersions:
    - "*"
    operations:
    - CREATE
    - UPDATE
    resources:
    - configmaps
    scope: Namespaced
  sideEffects: None
  timeoutSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-dns
    app.kubernetes.io/part-of: isthmus
  name: dns
  namespace: isthmus-system
spec:
  ports:
  - name: dns-udp
    port: 53
    protocol: UDP
    targetPort: 15053
  - name: dns-tcp
    port: 53
    protocol: TCP
    targetPort: 15053
  selector:
    app.kubernetes.io/name: isthmus-dns
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-gateway
    app.kubernetes.io/part-of: isthmus
  name: gateway-0
  namespace: isthmus-system
spec:
  ipFamilyPolicy: PreferDualStack
  ports:
  - name: udp-tunnel
    nodePort: 31443
    port: 15443
    protocol: UDP
    targetPort: 15443
  - name: tcp-tunnel
    nodePort: 31443
    port: 15443
    protocol: TCP
    targetPort: 15443
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: gateway-0
  type: NodePort
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-gateway
    app.kubernetes.io/part-of: isthmus
  name: gateway-1
  namespace: isthmus-system
spec:
  ipFamilyPolicy: PreferDualStack
  ports:
  - name: udp-tunnel
    nodePort: 31444
    port: 15443
    protocol: UDP
    targetPort: 15443
  - name: tcp-tunnel
    nodePort: 31444
    port: 15443
    protocol: TCP
    targetPort: 15443
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: gateway-1
  type: NodePort
---
apiVersion: v1
kind: ConfigMap
data:
  gateway.yaml: |
    name: gateway
    credential: /etc/isthmus/credential.json
    cache_dir: /var/lib/isthmus
    listen:
      hbone: '[::]:15008'
      quic: '[::]:15443'
      admin: '[::]:15020'
    drain_seconds: 20
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-gateway
    app.kubernetes.io/part-of: isthmus
  name: gateway
  namespace: isthmus-system
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-gateway
    app.kubernetes.io/part-of: isthmus
  name: gateway
  namespace: isthmus-system
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: isthmus-gateway
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-gateway
    app.kubernetes.io/part-of: isthmus
  name: gateway
  namespace: isthmus-system
spec:
  minReadySeconds: 5
  podManagementPolicy: Parallel
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: isthmus-gateway
  serviceName: gateway
  template:
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: data
        isthmus.dev/config-hash: 70b0cbb817dd10ce
        prometheus.io/path: /stats/prometheus
        prometheus.io/port: "15020"
        prometheus.io/scrape: "true"
      labels:
        app.kubernetes.io/name: isthmus-gateway
        app.kubernetes.io/part-of: isthmus
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: isthmus-gateway
              topologyKey: kubernetes.io/hostname
            weight: 100
      automountServiceAccountToken: false
      containers:
      - args:
        - --config
        - /etc/isthmus/gateway.yaml
        - --name
        - $(POD_NAME)
        command:
        - isthmus-gateway
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: POD_IP
          valueFrom:
            fieldRef:
              fieldPath: status.podIP
        image: isthmus:1
        lifecycle:
          preStop:
            exec:
              command:
              - sleep
              - "5"
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /healthz
            port: 15020
          periodSeconds: 10
          timeoutSeconds: 2
        name: isthmus-gateway
        ports:
        - containerPort: 15008
          name: hbone
          protocol: TCP
        - containerPort: 15443
          name: tunnel-udp
          protocol: UDP
        - containerPort: 15443
          name: tunnel-tcp
          protocol: TCP
        - containerPort: 15020
          name: admin
          protocol: TCP
        readinessProbe:
          failureThreshold: 2
          httpGet:
            path: /readyz?reachable
            port: 15020
          periodSeconds: 2
          timeoutSeconds: 2
        resources:
          limits:
            memory: 1Gi
          requests:
            cpu: 100m
            memory: 64Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 900
          httpGet:
            path: /readyz
            port: 15020
          periodSeconds: 1
          timeoutSeconds: 2
        volumeMounts:
        - mountPath: /etc/isthmus
          name: config
          readOnly: true
        - mountPath: /var/run/secrets/isthmus
          name: token
          readOnly: true
        - mountPath: /var/lib/isthmus
          name: data
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      securityContext:
        fsGroup: 1337
        runAsGroup: 1337
        runAsNonRoot: true
        runAsUser: 1337
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: gateway
      terminationGracePeriodSeconds: 35
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: isthmus-gateway
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: isthmus-gateway
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - name: config
        projected:
          sources:
          - configMap:
              name: gateway
          - configMap:
              name: isthmus-proxy
      - name: token
        projected:
          sources:
          - serviceAccountToken:
              audience: isthmus
              expirationSeconds: 3600
              path: token
      - emptyDir: {}
        name: data
---
apiVersion: v1
kind: ConfigMap
data:
  dns.yaml: |
    credential: /etc/isthmus/credential.json
    cache_dir: /var/lib/isthmus
    listen:
      dns: '[::]:15053'
      admin: '[::]:15020'
    forward: []
    tcp: {max_connections: 2048, max_connections_per_client: 1024}
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-dns
    app.kubernetes.io/part-of: isthmus
  name: dns
  namespace: isthmus-system
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-dns
    app.kubernetes.io/part-of: isthmus
  name: dns
  namespace: isthmus-system
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: isthmus-dns
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-dns
    app.kubernetes.io/part-of: isthmus
  name: dns
  namespace: isthmus-system
spec:
  minReadySeconds: 5
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: isthmus-dns
  template:
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: data
        isthmus.dev/config-hash: d7802e6b340d5966
        prometheus.io/path: /stats/prometheus
        prometheus.io/port: "15020"
        prometheus.io/scrape: "true"
      labels:
        app.kubernetes.io/name: isthmus-dns
        app.kubernetes.io/part-of: isthmus
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: isthmus-dns
              topologyKey: kubernetes.io/hostname
            weight: 100
      automountServiceAccountToken: false
      containers:
      - args:
        - --config
        - /etc/isthmus/dns.yaml
        command:
        - isthmus-dns
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: POD_IP
          valueFrom:
            fieldRef:
              fieldPath: status.podIP
        image: isthmus:1
        lifecycle:
          preStop:
            exec:
              command:
              - sleep
              - "5"
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /healthz
            port: 15020
          periodSeconds: 10
          timeoutSeconds: 2
        name: isthmus-dns
        ports:
        - containerPort: 15053
          name: dns-udp
          protocol: UDP
        - containerPort: 15053
          name: dns-tcp
          protocol: TCP
        - containerPort: 15020
          name: admin
          protocol: TCP
        readinessProbe:
          failureThreshold: 2
          httpGet:
            path: /readyz
            port: 15020
          periodSeconds: 2
          timeoutSeconds: 2
        resources:
          requests:
            cpu: 20m
            memory: 32Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - mountPath: /etc/isthmus
          name: config
          readOnly: true
        - mountPath: /var/run/secrets/isthmus
          name: token
          readOnly: true
        - mountPath: /var/lib/isthmus
          name: data
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      securityContext:
        fsGroup: 1337
        runAsGroup: 1337
        runAsNonRoot: true
        runAsUser: 1337
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: dns
      terminationGracePeriodSeconds: 15
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: isthmus-dns
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: isthmus-dns
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - name: config
        projected:
          sources:
          - configMap:
              name: dns
          - configMap:
              name: isthmus-proxy
      - name: token
        projected:
          sources:
          - serviceAccountToken:
              audience: isthmus
              expirationSeconds: 3600
              path: token
      - emptyDir: {}
        name: data
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/component: isthmus-profile
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: isthmus-gateway-secret-reader
  namespace: istio-system
rules:
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - get
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/component: isthmus-profile
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-agent
    app.kubernetes.io/part-of: isthmus
  name: isthmus-gateway-secret-reader
  namespace: istio-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: isthmus-gateway-secret-reader
subjects:
- kind: ServiceAccount
  name: agent
  namespace: isthmus-system
---
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: false
metadata:
  labels:
    app.kubernetes.io/component: isthmus-profile
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-istio-ingressgateway
    app.kubernetes.io/part-of: isthmus
  name: istio-ingressgateway-service-account
  namespace: istio-system
---
apiVersion: v1
kind: ConfigMap
data:
  gateway.yaml: |
    name: 'istio-ingressgateway'
    role: ingress
    credential: /etc/isthmus/credential.json
    cache_dir: /var/lib/isthmus
    listen:
      mtls: '[::]:15008'
      admin: '[::]:15020'
    drain_seconds: 20
metadata:
  labels:
    app.kubernetes.io/component: isthmus-profile
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-istio-ingressgateway
    app.kubernetes.io/part-of: isthmus
  name: istio-ingressgateway
  namespace: istio-system
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app: istio-ingressgateway
    app.kubernetes.io/component: isthmus-profile
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-istio-ingressgateway
    app.kubernetes.io/part-of: isthmus
    istio: ingressgateway
  name: istio-ingressgateway
  namespace: istio-system
spec:
  ports:
  - name: http2
    port: 80
    protocol: TCP
    targetPort: 8080
  - name: https
    port: 443
    protocol: TCP
    targetPort: 8443
  - name: status-port
    port: 15021
    protocol: TCP
    targetPort: 15021
  selector:
    app.kubernetes.io/name: isthmus-istio-ingressgateway
  type: LoadBalancer
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/component: isthmus-profile
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-istio-ingressgateway
    app.kubernetes.io/part-of: isthmus
  name: istio-ingressgateway
  namespace: istio-system
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: isthmus-istio-ingressgateway
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: isthmus-profile
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-istio-ingressgateway
    app.kubernetes.io/part-of: isthmus
  name: istio-ingressgateway
  namespace: istio-system
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: isthmus-istio-ingressgateway
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: data
        isthmus.dev/config-hash: 2f75fe9407dc1a33
        prometheus.io/path: /stats/prometheus
        prometheus.io/port: "15020"
        prometheus.io/scrape: "true"
      labels:
        app: istio-ingressgateway
        app.kubernetes.io/name: isthmus-istio-ingressgateway
        app.kubernetes.io/part-of: isthmus
        gateway.isthmus.dev/role: ingress
        isthmus.dev/meshed: "true"
        istio: ingressgateway
        sidecar.istio.io/inject: "false"
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: isthmus-istio-ingressgateway
              topologyKey: kubernetes.io/hostname
            weight: 100
      automountServiceAccountToken: false
      containers:
      - args:
        - --config
        - /etc/isthmus/gateway.yaml
        command:
        - isthmus-gateway
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: POD_IP
          valueFrom:
            fieldRef:
              fieldPath: status.podIP
        image: isthmus:1
        lifecycle:
          preStop:
            exec:
              command:
              - sleep
              - "5"
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /healthz
            port: 15020
          periodSeconds: 10
          timeoutSeconds: 2
        name: isthmus-gateway
        ports:
        - containerPort: 8080
          name: port-8080
          protocol: TCP
        - containerPort: 8443
          name: port-8443
          protocol: TCP
        - containerPort: 15008
          name: mtls
          protocol: TCP
        - containerPort: 15020
          name: admin
          protocol: TCP
        readinessProbe:
          failureThreshold: 2
          httpGet:
            path: /readyz
            port: 15020
          periodSeconds: 2
          timeoutSeconds: 2
        resources:
          limits:
            memory: 1Gi
          requests:
            cpu: 100m
            memory: 64Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - mountPath: /etc/isthmus
          name: config
          readOnly: true
        - mountPath: /var/run/secrets/isthmus
          name: token
          readOnly: true
        - mountPath: /var/lib/isthmus
          name: data
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      securityContext:
        fsGroup: 1337
        runAsGroup: 1337
        runAsNonRoot: true
        runAsUser: 1337
        seccompProfile:
          type: RuntimeDefault
        sysctls:
        - name: net.ipv4.ip_unprivileged_port_start
          value: "0"
      serviceAccountName: istio-ingressgateway-service-account
      terminationGracePeriodSeconds: 35
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: isthmus-istio-ingressgateway
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/name: isthmus-istio-ingressgateway
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - name: config
        projected:
          sources:
          - configMap:
              name: istio-ingressgateway
          - configMap:
              name: isthmus-proxy
      - name: token
        projected:
          sources:
          - serviceAccountToken:
              audience: isthmus
              expirationSeconds: 3600
              path: token
      - emptyDir: {}
        name: data
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  labels:
    app.kubernetes.io/component: isthmus-profile
    app.kubernetes.io/managed-by: hubctl
    app.kubernetes.io/name: isthmus-istio-ingressgateway
    app.kubernetes.io/part-of: isthmus
  name: istio-ingressgateway
  namespace: istio-system
spec:
  maxReplicas: 5
  minReplicas: 1
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: istio-ingressgateway
