# Generated file. To regenerate it, run `ISTHMUS_WRITE_DOCS=1 cargo test --workspace --lib charts`.
ServiceAccount agent:
  apiVersion: v1
  kind: ServiceAccount
  automountServiceAccountToken: false
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-agent
      app.kubernetes.io/part-of: isthmus
    name: agent
    namespace: isthmus-system
ServiceAccount gateway:
  apiVersion: v1
  kind: ServiceAccount
  automountServiceAccountToken: false
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-gateway
      app.kubernetes.io/part-of: isthmus
    name: gateway
    namespace: isthmus-system
ServiceAccount dns:
  apiVersion: v1
  kind: ServiceAccount
  automountServiceAccountToken: false
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-dns
      app.kubernetes.io/part-of: isthmus
    name: dns
    namespace: isthmus-system
ClusterRole isthmus-agent:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
ClusterRoleBinding isthmus-agent:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
Role agent:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
RoleBinding agent:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
ClusterRole isthmus-view:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
ClusterRole isthmus-edit:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
ValidatingAdmissionPolicy isthmus-agent-failover:
  apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
ValidatingAdmissionPolicyBinding isthmus-agent-failover:
  apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicyBinding
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
ValidatingAdmissionPolicy isthmus-agent:
  apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
ValidatingAdmissionPolicyBinding isthmus-agent:
  apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicyBinding
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-agent
      app.kubernetes.io/part-of: isthmus
    name: isthmus-agent
  spec:
    policyName: isthmus-agent
    validationActions:
    - Deny
Role isthmus-secret-reader:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-agent
      app.kubernetes.io/part-of: isthmus
    name: isthmus-secret-reader
    namespace: the-namespace
  rules:
  - apiGroups:
    - ""
    resources:
    - secrets
    verbs:
    - get
    - list
    - watch
RoleBinding isthmus-secret-reader:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-agent
      app.kubernetes.io/part-of: isthmus
    name: isthmus-secret-reader
    namespace: the-namespace
  roleRef:
    apiGroup: rbac.authorization.k8s.io
    kind: Role
    name: isthmus-secret-reader
  subjects:
  - kind: ServiceAccount
    name: agent
    namespace: isthmus-system
Secret join:
  apiVersion: v1
  kind: Secret
  data:
    join.json: eyJodWIiOltdLCJ0b2tlbiI6IiIsImNhX2hhc2giOiIiLCJ0cnVzdF9kb21haW4iOm51bGx9
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-agent
      app.kubernetes.io/part-of: isthmus
    name: join
    namespace: isthmus-system
ConfigMap agent:
  apiVersion: v1
  kind: ConfigMap
  data:
    agent.yaml: |
      cluster: the-cluster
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
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-agent
      app.kubernetes.io/part-of: isthmus
    name: agent
    namespace: isthmus-system
Service agent:
  apiVersion: v1
  kind: Service
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
PodDisruptionBudget agent:
  apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
Deployment agent:
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
          isthmus.dev/config-hash: 4905f0426c7dc0c3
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
          image: isthmus:0.7.0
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
Service dns:
  apiVersion: v1
  kind: Service
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
Service gateway-0:
  apiVersion: v1
  kind: Service
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
ConfigMap gateway:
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
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-gateway
      app.kubernetes.io/part-of: isthmus
    name: gateway
    namespace: isthmus-system
PodDisruptionBudget gateway:
  apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
StatefulSet gateway:
  apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-gateway
      app.kubernetes.io/part-of: isthmus
    name: gateway
    namespace: isthmus-system
  spec:
    minReadySeconds: 5
    podManagementPolicy: Parallel
    replicas: 1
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
          image: isthmus:0.7.0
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
ConfigMap dns:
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
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-dns
      app.kubernetes.io/part-of: isthmus
    name: dns
    namespace: isthmus-system
PodDisruptionBudget dns:
  apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
Deployment dns:
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
          image: isthmus:0.7.0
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
Namespace isthmus-cni:
  apiVersion: v1
  kind: Namespace
  metadata:
    labels:
      app.kubernetes.io/component: isthmus-profile
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/part-of: isthmus
      istio-injection: disabled
      pod-security.kubernetes.io/enforce: privileged
    name: isthmus-cni
ResourceQuota cni:
  apiVersion: v1
  kind: ResourceQuota
  metadata:
    labels:
      app.kubernetes.io/component: isthmus-profile
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-cni
      app.kubernetes.io/part-of: isthmus
    name: cni
    namespace: isthmus-cni
  spec:
    hard:
      pods: 100k
    scopeSelector:
      matchExpressions:
      - operator: In
        scopeName: PriorityClass
        values:
        - system-node-critical
ServiceAccount cni:
  apiVersion: v1
  kind: ServiceAccount
  automountServiceAccountToken: false
  metadata:
    labels:
      app.kubernetes.io/component: isthmus-profile
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-cni
      app.kubernetes.io/part-of: isthmus
    name: cni
    namespace: isthmus-cni
ClusterRole isthmus-cni:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata:
    labels:
      app.kubernetes.io/component: isthmus-profile
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-cni
      app.kubernetes.io/part-of: isthmus
    name: isthmus-cni
  rules:
  - apiGroups:
    - ""
    resources:
    - pods
    verbs:
    - get
    - list
    - watch
ClusterRoleBinding isthmus-cni:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  metadata:
    labels:
      app.kubernetes.io/component: isthmus-profile
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-cni
      app.kubernetes.io/part-of: isthmus
    name: isthmus-cni
  roleRef:
    apiGroup: rbac.authorization.k8s.io
    kind: ClusterRole
    name: isthmus-cni
  subjects:
  - kind: ServiceAccount
    name: cni
    namespace: isthmus-cni
DaemonSet cni:
  apiVersion: apps/v1
  kind: DaemonSet
  metadata:
    labels:
      app.kubernetes.io/component: isthmus-profile
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-cni
      app.kubernetes.io/part-of: isthmus
    name: cni
    namespace: isthmus-cni
  spec:
    selector:
      matchLabels:
        app.kubernetes.io/name: isthmus-cni
    template:
      metadata:
        annotations:
          cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: data
          isthmus.dev/config-hash: e3b0c44298fc1c14
          prometheus.io/path: /stats/prometheus
          prometheus.io/port: "15020"
          prometheus.io/scrape: "true"
        labels:
          app.kubernetes.io/name: isthmus-cni
          app.kubernetes.io/part-of: isthmus
      spec:
        automountServiceAccountToken: true
        containers:
        - args:
          - --node
          - $(NODE_NAME)
          - --bin-dir
          - /opt/cni/bin
          command:
          - isthmus-cni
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
          - name: NODE_NAME
            valueFrom:
              fieldRef:
                fieldPath: spec.nodeName
          image: isthmus:0.7.0
          livenessProbe:
            failureThreshold: 6
            httpGet:
              path: /healthz
              port: 15020
            periodSeconds: 10
            timeoutSeconds: 2
          name: isthmus-cni
          ports:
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
            privileged: true
            readOnlyRootFilesystem: true
            runAsGroup: 0
            runAsUser: 0
          volumeMounts:
          - mountPath: /host/bin
            name: plugins
          - mountPath: /host/net.d
            name: networks
          - mountPath: /run/isthmus-cni
            name: socket
          - mountPath: /var/lib/isthmus
            name: data
        enableServiceLinks: false
        hostPID: true
        nodeSelector:
          kubernetes.io/os: linux
        priorityClassName: system-node-critical
        serviceAccountName: cni
        terminationGracePeriodSeconds: 10
        tolerations:
        - operator: Exists
        volumes:
        - hostPath:
            path: /opt/cni/bin
            type: Directory
          name: plugins
        - hostPath:
            path: /etc/cni/net.d
            type: Directory
          name: networks
        - hostPath:
            path: /run/isthmus-cni
            type: DirectoryOrCreate
          name: socket
        - emptyDir: {}
          name: data
ConfigMap istio:
  apiVersion: v1
  kind: ConfigMap
  data:
    mesh: |
      key: value
  metadata:
    labels:
      app.kubernetes.io/component: isthmus-profile
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-agent
      app.kubernetes.io/part-of: isthmus
    name: istio
    namespace: istio-system
Role isthmus-gateway-secret-reader:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    labels:
      app.kubernetes.io/component: isthmus-profile
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-agent
      app.kubernetes.io/part-of: isthmus
    name: isthmus-gateway-secret-reader
    namespace: the-namespace
  rules:
  - apiGroups:
    - ""
    resources:
    - secrets
    verbs:
    - get
    - list
    - watch
RoleBinding isthmus-gateway-secret-reader:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata:
    labels:
      app.kubernetes.io/component: isthmus-profile
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-agent
      app.kubernetes.io/part-of: isthmus
    name: isthmus-gateway-secret-reader
    namespace: the-namespace
  roleRef:
    apiGroup: rbac.authorization.k8s.io
    kind: Role
    name: isthmus-gateway-secret-reader
  subjects:
  - kind: ServiceAccount
    name: agent
    namespace: isthmus-system
ServiceAccount the-gateway-service-account:
  apiVersion: v1
  kind: ServiceAccount
  automountServiceAccountToken: false
  metadata:
    labels:
      app.kubernetes.io/component: isthmus-profile
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-the-gateway
      app.kubernetes.io/part-of: isthmus
    name: the-gateway-service-account
    namespace: the-namespace
ConfigMap the-gateway:
  apiVersion: v1
  kind: ConfigMap
  data:
    gateway.yaml: |
      name: 'the-gateway'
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
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-the-gateway
      app.kubernetes.io/part-of: isthmus
    name: the-gateway
    namespace: the-namespace
Service the-gateway:
  apiVersion: v1
  kind: Service
  metadata:
    labels:
      app.kubernetes.io/component: isthmus-profile
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-the-gateway
      app.kubernetes.io/part-of: isthmus
    name: the-gateway
    namespace: the-namespace
  spec:
    ports:
    - name: status-port
      port: 15021
      protocol: TCP
      targetPort: 15021
    selector:
      app.kubernetes.io/name: isthmus-the-gateway
PodDisruptionBudget the-gateway:
  apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    labels:
      app.kubernetes.io/component: isthmus-profile
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-the-gateway
      app.kubernetes.io/part-of: isthmus
    name: the-gateway
    namespace: the-namespace
  spec:
    maxUnavailable: 1
    selector:
      matchLabels:
        app.kubernetes.io/name: isthmus-the-gateway
    unhealthyPodEvictionPolicy: AlwaysAllow
Deployment the-gateway:
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    labels:
      app.kubernetes.io/component: isthmus-profile
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-the-gateway
      app.kubernetes.io/part-of: isthmus
    name: the-gateway
    namespace: the-namespace
  spec:
    selector:
      matchLabels:
        app.kubernetes.io/name: isthmus-the-gateway
    strategy:
      rollingUpdate:
        maxSurge: 1
        maxUnavailable: 0
      type: RollingUpdate
    template:
      metadata:
        annotations:
          cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: data
          isthmus.dev/config-hash: b39b1423eba44442
          prometheus.io/path: /stats/prometheus
          prometheus.io/port: "15020"
          prometheus.io/scrape: "true"
        labels:
          app.kubernetes.io/name: isthmus-the-gateway
          app.kubernetes.io/part-of: isthmus
          gateway.isthmus.dev/role: ingress
          isthmus.dev/meshed: "true"
          sidecar.istio.io/inject: "false"
      spec:
        affinity:
          podAntiAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: isthmus-the-gateway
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
          image: isthmus:0.7.0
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
        serviceAccountName: the-gateway-service-account
        terminationGracePeriodSeconds: 35
        topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: isthmus-the-gateway
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: isthmus-the-gateway
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
        volumes:
        - name: config
          projected:
            sources:
            - configMap:
                name: the-gateway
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
HorizontalPodAutoscaler the-gateway:
  apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  metadata:
    labels:
      app.kubernetes.io/component: isthmus-profile
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-the-gateway
      app.kubernetes.io/part-of: isthmus
    name: the-gateway
    namespace: the-namespace
  spec:
    maxReplicas: 1
    minReplicas: 1
    scaleTargetRef:
      apiVersion: apps/v1
      kind: Deployment
      name: the-gateway
MutatingWebhookConfiguration isthmus-sidecar-injector:
  apiVersion: admissionregistration.k8s.io/v1
  kind: MutatingWebhookConfiguration
  metadata:
    annotations:
      admissions.enforcer/disabled: "true"
    labels:
      app.kubernetes.io/managed-by: Helm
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
      - key: istio.io/rev
        operator: NotIn
        values:
        - the-revision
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
  - admissionReviewVersions:
    - v1
    clientConfig:
      service:
        name: agent-the-revision
        namespace: isthmus-system
        path: /inject/enabled
        port: 443
    failurePolicy: Fail
    matchPolicy: Equivalent
    name: namespace.the-revision.sidecar.isthmus.dev
    namespaceSelector:
      matchExpressions:
      - key: isthmus.dev/injection
        operator: In
        values:
        - enabled
      - key: istio.io/rev
        operator: In
        values:
        - the-revision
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
        name: agent-the-revision
        namespace: isthmus-system
        path: /inject/enabled
        port: 443
    failurePolicy: Fail
    matchPolicy: Equivalent
    name: rev-namespace.the-revision.sidecar.isthmus.dev
    namespaceSelector:
      matchExpressions:
      - key: isthmus.dev/injection
        operator: DoesNotExist
      - key: istio-injection
        operator: DoesNotExist
      - key: istio.io/rev
        operator: In
        values:
        - the-revision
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
        name: agent-the-revision
        namespace: isthmus-system
        path: /inject/enabled
        port: 443
    failurePolicy: Fail
    matchPolicy: Equivalent
    name: rev-pod.the-revision.sidecar.isthmus.dev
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
        - the-revision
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
ValidatingWebhookConfiguration isthmus-validator:
  apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingWebhookConfiguration
  metadata:
    annotations:
      admissions.enforcer/disabled: "true"
    labels:
      app.kubernetes.io/managed-by: Helm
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
      - key: istio.io/rev
        operator: NotIn
        values:
        - the-revision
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
      - key: istio.io/rev
        operator: NotIn
        values:
        - the-revision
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
      - key: istio.io/rev
        operator: NotIn
        values:
        - the-revision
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
      - key: istio.io/rev
        operator: NotIn
        values:
        - the-revision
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
  - admissionReviewVersions:
    - v1
    clientConfig:
      service:
        name: agent-the-revision
        namespace: isthmus-system
        path: /validate
        port: 443
    failurePolicy: Ignore
    matchPolicy: Equivalent
    name: istio.the-revision.validation.isthmus.dev
    objectSelector:
      matchExpressions:
      - key: app.kubernetes.io/managed-by
        operator: NotIn
        values:
        - isthmus-agent
      - key: istio.io/rev
        operator: In
        values:
        - the-revision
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
        name: agent-the-revision
        namespace: isthmus-system
        path: /validate
        port: 443
    failurePolicy: Ignore
    matchPolicy: Equivalent
    name: multicluster.the-revision.validation.isthmus.dev
    objectSelector:
      matchExpressions:
      - key: app.kubernetes.io/managed-by
        operator: NotIn
        values:
        - isthmus-agent
      - key: istio.io/rev
        operator: In
        values:
        - the-revision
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
        name: agent-the-revision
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
    name: service.the-revision.validation.isthmus.dev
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
      - key: istio.io/rev
        operator: In
        values:
        - the-revision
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
        name: agent-the-revision
        namespace: isthmus-system
        path: /validate
        port: 443
    failurePolicy: Ignore
    matchConditions:
    - expression: object.metadata.name == 'istio'
      name: mesh-config
    matchPolicy: Equivalent
    name: mesh-config.the-revision.validation.isthmus.dev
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
      - key: istio.io/rev
        operator: In
        values:
        - the-revision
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
MutatingWebhookConfiguration isthmus-sidecar-injector beside Istio:
  apiVersion: admissionregistration.k8s.io/v1
  kind: MutatingWebhookConfiguration
  metadata:
    annotations:
      admissions.enforcer/disabled: "true"
    labels:
      app.kubernetes.io/managed-by: Helm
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
      - key: istio.io/rev
        operator: NotIn
        values:
        - the-revision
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
        name: agent-the-revision
        namespace: isthmus-system
        path: /inject/enabled
        port: 443
    failurePolicy: Fail
    matchPolicy: Equivalent
    name: namespace.the-revision.sidecar.isthmus.dev
    namespaceSelector:
      matchExpressions:
      - key: isthmus.dev/injection
        operator: In
        values:
        - enabled
      - key: istio.io/rev
        operator: In
        values:
        - the-revision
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
ValidatingWebhookConfiguration isthmus-validator beside Istio:
  apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingWebhookConfiguration
  metadata:
    annotations:
      admissions.enforcer/disabled: "true"
    labels:
      app.kubernetes.io/managed-by: Helm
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
    namespaceSelector:
      matchExpressions:
      - key: isthmus.dev/injection
        operator: In
        values:
        - enabled
    objectSelector:
      matchExpressions:
      - key: app.kubernetes.io/managed-by
        operator: NotIn
        values:
        - isthmus-agent
      - key: istio.io/rev
        operator: NotIn
        values:
        - the-revision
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
      - key: istio.io/rev
        operator: NotIn
        values:
        - the-revision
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
      - key: app.kubernetes.io/managed-by
        operator: NotIn
        values:
        - isthmus-agent
      - key: istio.io/rev
        operator: NotIn
        values:
        - the-revision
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
      - key: isthmus.dev/injection
        operator: In
        values:
        - enabled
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
      - key: istio.io/rev
        operator: NotIn
        values:
        - the-revision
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
  - admissionReviewVersions:
    - v1
    clientConfig:
      service:
        name: agent-the-revision
        namespace: isthmus-system
        path: /validate
        port: 443
    failurePolicy: Ignore
    matchPolicy: Equivalent
    name: istio.the-revision.validation.isthmus.dev
    namespaceSelector:
      matchExpressions:
      - key: isthmus.dev/injection
        operator: In
        values:
        - enabled
    objectSelector:
      matchExpressions:
      - key: app.kubernetes.io/managed-by
        operator: NotIn
        values:
        - isthmus-agent
      - key: istio.io/rev
        operator: In
        values:
        - the-revision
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
        name: agent-the-revision
        namespace: isthmus-system
        path: /validate
        port: 443
    failurePolicy: Ignore
    matchPolicy: Equivalent
    name: multicluster.the-revision.validation.isthmus.dev
    objectSelector:
      matchExpressions:
      - key: app.kubernetes.io/managed-by
        operator: NotIn
        values:
        - isthmus-agent
      - key: istio.io/rev
        operator: In
        values:
        - the-revision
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
        name: agent-the-revision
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
    name: service.the-revision.validation.isthmus.dev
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
      - key: app.kubernetes.io/managed-by
        operator: NotIn
        values:
        - isthmus-agent
      - key: istio.io/rev
        operator: In
        values:
        - the-revision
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
        name: agent-the-revision
        namespace: isthmus-system
        path: /validate
        port: 443
    failurePolicy: Ignore
    matchConditions:
    - expression: object.metadata.name == 'istio'
      name: mesh-config
    matchPolicy: Equivalent
    name: mesh-config.the-revision.validation.isthmus.dev
    namespaceSelector:
      matchExpressions:
      - key: isthmus.dev/injection
        operator: In
        values:
        - enabled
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
      - key: istio.io/rev
        operator: In
        values:
        - the-revision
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
ClusterRole isthmus-view beside Istio:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
ClusterRole isthmus-edit beside Istio:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
Role isthmus-gateway-manager:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-agent
      app.kubernetes.io/part-of: isthmus
    name: isthmus-gateway-manager
    namespace: the-namespace
  rules:
  - apiGroups:
    - apps
    resources:
    - deployments
    verbs:
    - get
    - list
    - watch
    - create
    - patch
    - delete
  - apiGroups:
    - ""
    resources:
    - serviceaccounts
    verbs:
    - get
    - list
    - watch
    - create
    - patch
    - delete
  - apiGroups:
    - ""
    resources:
    - configmaps
    - secrets
    verbs:
    - get
    - list
    - watch
  - apiGroups:
    - autoscaling
    resources:
    - horizontalpodautoscalers
    verbs:
    - get
    - list
    - watch
    - create
    - patch
    - delete
  - apiGroups:
    - policy
    resources:
    - poddisruptionbudgets
    verbs:
    - get
    - list
    - watch
    - create
    - patch
    - delete
RoleBinding isthmus-gateway-manager:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-agent
      app.kubernetes.io/part-of: isthmus
    name: isthmus-gateway-manager
    namespace: the-namespace
  roleRef:
    apiGroup: rbac.authorization.k8s.io
    kind: Role
    name: isthmus-gateway-manager
  subjects:
  - kind: ServiceAccount
    name: agent
    namespace: isthmus-system
ClusterRole isthmus-agent with managed gateways:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
  - apiGroups:
    - apps
    resources:
    - deployments
    verbs:
    - get
    - list
    - watch
    - create
    - patch
    - delete
  - apiGroups:
    - ""
    resources:
    - serviceaccounts
    verbs:
    - get
    - list
    - watch
    - create
    - patch
    - delete
  - apiGroups:
    - ""
    resources:
    - configmaps
    - secrets
    verbs:
    - get
    - list
    - watch
  - apiGroups:
    - autoscaling
    resources:
    - horizontalpodautoscalers
    verbs:
    - get
    - list
    - watch
    - create
    - patch
    - delete
  - apiGroups:
    - policy
    resources:
    - poddisruptionbudgets
    verbs:
    - get
    - list
    - watch
    - create
    - patch
    - delete
ValidatingAdmissionPolicy isthmus-agent with managed gateways:
  apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingAdmissionPolicy
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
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
      - apiGroups:
        - apps
        apiVersions:
        - "*"
        operations:
        - CREATE
        - UPDATE
        - DELETE
        resources:
        - deployments
      - apiGroups:
        - ""
        apiVersions:
        - "*"
        operations:
        - CREATE
        - UPDATE
        - DELETE
        resources:
        - serviceaccounts
      - apiGroups:
        - autoscaling
        apiVersions:
        - "*"
        operations:
        - CREATE
        - UPDATE
        - DELETE
        resources:
        - horizontalpodautoscalers
      - apiGroups:
        - policy
        apiVersions:
        - "*"
        operations:
        - CREATE
        - UPDATE
        - DELETE
        resources:
        - poddisruptionbudgets
    validations:
    - expression: "(request.resource.resource in ['services', 'endpointslices'] && (oldObject == null || oldObject.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'isthmus-agent') && (object == null || object.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'isthmus-agent') && (object == null || (request.resource.resource == 'services' ? object.metadata.name.startsWith('derived-') && size(object.spec.?externalIPs.orValue([])) == 0 : object.metadata.?labels[?'multicluster.kubernetes.io/source-cluster'].hasValue() ? object.metadata.name.startsWith('derived-') && object.metadata.?labels[?'kubernetes.io/service-name'].orValue('derived-').startsWith('derived-') : object.metadata.name.startsWith('derived-') || object.metadata.name.startsWith(object.metadata.?labels[?'kubernetes.io/service-name'].orValue('derived-') + '.isthmus-failover-')))) || (request.resource.resource != 'endpointslices' && (oldObject == null || (oldObject.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'isthmus-gateway-controller' && dyn(oldObject).metadata.?ownerReferences.orValue([]).exists(it, it.kind == 'Gateway'))) && (object == null || (object.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'isthmus-gateway-controller' && dyn(object).metadata.?ownerReferences.orValue([]).exists(it, it.kind == 'Gateway'))) && !(request.namespace in [\"isthmus-system\",\"isthmus-hub\",\"isthmus-cni\"]) && (size(variables.namespaces) == 0 || request.namespace in variables.namespaces) && (object == null || request.resource.resource != 'services' || (size(dyn(object).spec.?externalIPs.orValue([])) == 0 && dyn(object).spec.type != 'ExternalName' && dyn(object).spec.?selector[?'gateway.isthmus.dev/managed'].hasValue())))"
      message: "the agent may write only the objects of imports, and unprivileged objects of Gateways: it does not belong to a Gateway of an allowed namespace"
      reason: Forbidden
    - expression: >-
        object == null || request.resource.resource != 'deployments' ||
        (variables.pod.containers.all(container, container in variables.oldContainers ||
        (container.image == variables.image || container.image.startsWith(variables.image + '@') ||
        container.image == variables.oldContainer.?image.orValue(''))))
      message: "the agent may write only the objects of imports, and unprivileged objects of Gateways: its image is not the installed image"
      reason: Forbidden
    - expression: "object == null || request.resource.resource != 'deployments' || (variables.pod.containers.all(container, container in variables.oldContainers || (has(container.command) && has(container.securityContext) && container.all(key, [container[key]].all(value, key in [\"imagePullPolicy\",\"resources\",\"terminationMessagePolicy\",\"image\"] || (key in variables.oldContainer && variables.oldContainer[key] == value) || (key == 'name' && (value == \"isthmus-gateway\")) || (key == 'command' && (value == [\"isthmus-gateway\"])) || (key == 'args' && (value == [\"--config\",\"/etc/isthmus/injected-gateway.yaml\"])) || (key == 'lifecycle' && (size(value) == 1 && size(value.preStop) == 1 && size(value.preStop.exec.command) == 2 && value.preStop.exec.command[0] == 'sleep' && value.preStop.exec.command[1].matches('^[0-9]{1,3}$'))) || (key == 'securityContext' && (value == {'allowPrivilegeEscalation': dyn(false), 'capabilities': dyn({'drop': dyn([\"ALL\"])}), 'privileged': dyn(false), 'readOnlyRootFilesystem': dyn(true), 'runAsNonRoot': dyn(true), 'seccompProfile': dyn({'type': dyn(\"RuntimeDefault\")})})) || (key == 'terminationMessagePath' && (value == '/dev/termination-log')) || (key == 'readinessProbe' && (has(value.httpGet) && !has(value.httpGet.host))) || (key == 'env' && (value.all(it, (it.name in [\"POD_NAME\",\"POD_NAMESPACE\",\"POD_IP\",\"ISTHMUS_EXPLICIT_PROXY_PORT\",\"ISTHMUS_DRAIN_SECONDS\"] && (!has(it.valueFrom) || has(it.valueFrom.fieldRef))) || it in variables.oldContainer.?env.orValue([])))) || (key == 'volumeMounts' && (value.all(it, (it.mountPath in [\"/etc/isthmus\",\"/var/run/secrets/isthmus\",\"/var/lib/isthmus\"]) || it in variables.oldContainer.?volumeMounts.orValue([])))) || (key == 'ports' && (value.all(it, (!has(it.hostPort)) || it in variables.oldContainer.?ports.orValue([])))))))))"
      message: "the agent may write only the objects of imports, and unprivileged objects of Gateways: its container differs from a gateway's"
      reason: Forbidden
    - expression: >-
        object == null || request.resource.resource != 'deployments' ||
        (variables.pod.?serviceAccountName.orValue('') == object.metadata.name &&
        variables.pod.?automountServiceAccountToken.orValue(true) == false && variables.pod.all(key,
        [variables.pod[key]].all(value, key in
        ["affinity","dnsConfig","dnsPolicy","enableServiceLinks","imagePullSecrets","nodeSelector","restartPolicy","schedulerName","serviceAccount","terminationGracePeriodSeconds","tolerations","topologySpreadConstraints","automountServiceAccountToken","containers","serviceAccountName"] || (key in variables.oldPod && variables.oldPod[key] == value) || (key == 'volumes' && (value.all(it, it in variables.oldPod.?volumes.orValue([]) || (it.name in ["isthmus-proxy","isthmus-token","isthmus-state"] && (has(it.emptyDir) || (has(it.projected) && it.projected.sources.all(source, has(source.downwardAPI) || source.?configMap.name.orValue('') == 'isthmus-proxy' || source.?serviceAccountToken.?audience.orValue('') == 'isthmus'))))))) || (key == 'securityContext' && (variables.pod.securityContext.all(key, [variables.pod.securityContext[key]].all(value, key in ["fsGroup","runAsNonRoot"] || (key in dyn({}) && dyn({})[key] == value) || (key == 'sysctls' && (value.all(it, it.name == 'net.ipv4.ip_unprivileged_port_start'))) || (key == 'seccompProfile' && (value.type == 'RuntimeDefault')))))))))
      message: "the agent may write only the objects of imports, and unprivileged objects of Gateways: its pod differs from a gateway's"
      reason: Forbidden
    - expression: >-
        object == null || request.resource.resource != 'deployments' ||
        (dyn(object).spec.template.metadata.labels[?'sidecar.istio.io/inject'].orValue('') == 'false' &&
        [dyn(object).spec.template.metadata.?annotations.orValue({})].all(added,
        added.all(key, !key.contains('/') || key.split('/')[0] in
        ["prometheus.io","proxy.istio.io","cluster-autoscaler.kubernetes.io","karpenter.sh","gateway.isthmus.dev"] ||
        added[?key] == variables.old.?spec.template.metadata.?annotations[?key])))
      message: "the agent may write only the objects of imports, and unprivileged objects of Gateways: its pod has other metadata than a gateway's"
      reason: Forbidden
    - expression: >-
        object == null || request.resource.resource != 'serviceaccounts' ||
        (dyn(object).all(key, [dyn(object)[key]].all(value, key in ["apiVersion","kind","metadata"]
        || (key in variables.old && variables.old[key] == value) || (key ==
        'automountServiceAccountToken' && (value == false)))) &&
        [dyn(object).metadata.?annotations.orValue({})].all(added, added.all(key, !key.contains('/') || key.split('/')[0] in
        ["prometheus.io","proxy.istio.io","cluster-autoscaler.kubernetes.io","karpenter.sh","gateway.isthmus.dev"] || added[?key] == variables.old.?metadata.?annotations[?key])))
      message: "the agent may write only the objects of imports, and unprivileged objects of Gateways: it differs from a gateway's service account"
      reason: Forbidden
    - expression: >-
        object == null || request.resource.resource != 'horizontalpodautoscalers' ||
        ([dyn(object).spec.scaleTargetRef].all(it, it.kind == 'Deployment' && it.name ==
        object.metadata.name))
      message: "the agent may write only the objects of imports, and unprivileged objects of Gateways: it scales another workload"
      reason: Forbidden
    - expression: >-
        object == null || request.resource.resource != 'deployments' ||
        (dyn(object).spec.?selector.matchLabels[?'gateway.isthmus.dev/managed'].hasValue())
      message: "the agent may write only the objects of imports, and unprivileged objects of Gateways: it selects other pods"
      reason: Forbidden
    - expression: >-
        object == null || request.resource.resource != 'poddisruptionbudgets' ||
        (dyn(object).spec.?selector.matchLabels[?'gateway.isthmus.dev/managed'].hasValue())
      message: "the agent may write only the objects of imports, and unprivileged objects of Gateways: it protects other pods"
      reason: Forbidden
    variables:
    - expression: "\"isthmus:0.7.0\""
      name: image
    - expression: dyn([])
      name: namespaces
    - expression: "oldObject == null ? dyn({}) : dyn(oldObject)"
      name: old
    - expression: dyn(object).spec.template.spec
      name: pod
    - expression: dyn(variables.old.?spec.template.spec.orValue({}))
      name: oldPod
    - expression: dyn(variables.oldPod.?containers.orValue([]))
      name: oldContainers
    - expression: >-
        dyn(variables.oldContainers.filter(it, it.name ==
        'isthmus-gateway')[?0].orValue({}))
      name: oldContainer
