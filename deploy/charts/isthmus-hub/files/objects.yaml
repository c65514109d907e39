# Generated file. To regenerate it, run `ISTHMUS_WRITE_DOCS=1 cargo test --workspace --lib charts`.
ServiceAccount hub:
  apiVersion: v1
  kind: ServiceAccount
  automountServiceAccountToken: false
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-hub
      app.kubernetes.io/part-of: isthmus
    name: hub
    namespace: isthmus-hub
Role hub:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-hub
      app.kubernetes.io/part-of: isthmus
    name: hub
    namespace: isthmus-hub
  rules:
  - apiGroups:
    - multicluster.x-k8s.io
    resources:
    - clusterprofiles
    - clusterprofiles/status
    verbs:
    - get
    - list
    - watch
    - create
    - patch
    - update
    - delete
RoleBinding hub:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-hub
      app.kubernetes.io/part-of: isthmus
    name: hub
    namespace: isthmus-hub
  roleRef:
    apiGroup: rbac.authorization.k8s.io
    kind: Role
    name: hub
  subjects:
  - kind: ServiceAccount
    name: hub
    namespace: isthmus-hub
Service hub-1:
  apiVersion: v1
  kind: Service
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-hub
      app.kubernetes.io/part-of: isthmus
    name: hub-1
    namespace: isthmus-hub
  spec:
    ipFamilyPolicy: PreferDualStack
    ports:
    - name: api
      nodePort: 30443
      port: 7443
      protocol: TCP
      targetPort: 7443
    - name: join
      nodePort: 30444
      port: 7444
      protocol: TCP
      targetPort: 7444
    publishNotReadyAddresses: true
    selector:
      statefulset.kubernetes.io/pod-name: hub-1
    type: NodePort
StatefulSet hub:
  apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-hub
      app.kubernetes.io/part-of: isthmus
    name: hub
    namespace: isthmus-hub
  spec:
    ordinals:
      start: 1
    podManagementPolicy: Parallel
    replicas: 1
    selector:
      matchLabels:
        app.kubernetes.io/name: isthmus-hub
    serviceName: hub
    template:
      metadata:
        annotations:
          isthmus.dev/config-hash: e0625c37f701de99
          prometheus.io/path: /stats/prometheus
          prometheus.io/port: "15020"
          prometheus.io/scrape: "true"
        labels:
          app.kubernetes.io/name: isthmus-hub
          app.kubernetes.io/part-of: isthmus
      spec:
        affinity:
          podAntiAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: isthmus-hub
                topologyKey: kubernetes.io/hostname
              weight: 100
        automountServiceAccountToken: true
        containers:
        - args:
          - --config
          - /etc/isthmus/$(POD_NAME).yaml
          command:
          - isthmus-hub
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
          - name: ISTHMUS_CLUSTER_PROFILES
            value: isthmus-hub
          image: isthmus:0.7.0
          livenessProbe:
            failureThreshold: 6
            httpGet:
              path: /healthz
              port: 15020
            periodSeconds: 10
            timeoutSeconds: 2
          name: isthmus-hub
          ports:
          - containerPort: 7443
            name: api
            protocol: TCP
          - containerPort: 7444
            name: join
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
          - mountPath: /var/lib/isthmus
            name: data
          - mountPath: /etc/isthmus
            name: config
            readOnly: true
          - mountPath: /var/lib/isthmus/tls/node.crt
            name: tls
            readOnly: true
            subPathExpr: $(POD_NAME)/node.crt
          - mountPath: /var/lib/isthmus/tls/node.key
            name: tls
            readOnly: true
            subPathExpr: $(POD_NAME)/node.key
          - mountPath: /var/lib/isthmus/tls/hub-ca.crt
            name: tls
            readOnly: true
            subPathExpr: $(POD_NAME)/hub-ca.crt
          - mountPath: /var/lib/isthmus/tls/root
            name: root-key
            readOnly: true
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
        serviceAccountName: hub
        terminationGracePeriodSeconds: 30
        topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: isthmus-hub
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: isthmus-hub
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
        volumes:
        - configMap:
            name: hub
          name: config
        - name: tls
          projected:
            defaultMode: 288
            sources:
            - secret:
                items:
                - key: node.crt
                  path: hub-1/node.crt
                - key: node.key
                  path: hub-1/node.key
                - key: hub-ca.crt
                  path: hub-1/hub-ca.crt
                name: hub-1-tls
                optional: true
            - secret:
                items:
                - key: node.crt
                  path: hub-2/node.crt
                - key: node.key
                  path: hub-2/node.key
                - key: hub-ca.crt
                  path: hub-2/hub-ca.crt
                name: hub-2-tls
                optional: true
            - secret:
                items:
                - key: node.crt
                  path: hub-3/node.crt
                - key: node.key
                  path: hub-3/node.key
                - key: hub-ca.crt
                  path: hub-3/hub-ca.crt
                name: hub-3-tls
                optional: true
            - secret:
                items:
                - key: node.crt
                  path: hub-4/node.crt
                - key: node.key
                  path: hub-4/node.key
                - key: hub-ca.crt
                  path: hub-4/hub-ca.crt
                name: hub-4-tls
                optional: true
            - secret:
                items:
                - key: node.crt
                  path: hub-5/node.crt
                - key: node.key
                  path: hub-5/node.key
                - key: hub-ca.crt
                  path: hub-5/hub-ca.crt
                name: hub-5-tls
                optional: true
            - secret:
                items:
                - key: node.crt
                  path: hub-6/node.crt
                - key: node.key
                  path: hub-6/node.key
                - key: hub-ca.crt
                  path: hub-6/hub-ca.crt
                name: hub-6-tls
                optional: true
            - secret:
                items:
                - key: node.crt
                  path: hub-7/node.crt
                - key: node.key
                  path: hub-7/node.key
                - key: hub-ca.crt
                  path: hub-7/hub-ca.crt
                name: hub-7-tls
                optional: true
        - name: root-key
          secret:
            defaultMode: 288
            optional: true
            secretName: hub-root-key
    volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes:
        - ReadWriteOnce
        resources:
          requests:
            storage: 2Gi
ConfigMap hub:
  apiVersion: v1
  kind: ConfigMap
  data:
    hub-1.yaml: |
      node_id: 1
      mesh_id: the-mesh
      data_dir: /var/lib/isthmus
      listen:
        api: '[::]:7443'
        join: '[::]:7444'
        admin: '[::]:15020'
      members:
      - id: 1
        api: hub-1.hub.isthmus-hub.svc:7443
        join: hub-1.hub.isthmus-hub.svc:7444
        advertised:
          api: '172.18.0.2:30443'
          join: '172.18.0.2:30444'
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-hub
      app.kubernetes.io/part-of: isthmus
    name: hub
    namespace: isthmus-hub
Service hub:
  apiVersion: v1
  kind: Service
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-hub
      app.kubernetes.io/part-of: isthmus
    name: hub
    namespace: isthmus-hub
  spec:
    clusterIP: None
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
      app.kubernetes.io/name: isthmus-hub
PodDisruptionBudget hub:
  apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      app.kubernetes.io/name: isthmus-hub
      app.kubernetes.io/part-of: isthmus
    name: hub
    namespace: isthmus-hub
  spec:
    maxUnavailable: 1
    selector:
      matchLabels:
        app.kubernetes.io/name: isthmus-hub
    unhealthyPodEvictionPolicy: AlwaysAllow
