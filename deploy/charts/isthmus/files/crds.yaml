# Generated; `ISTHMUS_WRITE_DOCS=1 cargo test --workspace --lib charts` writes it anew.
istio:
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: virtualservices.networking.istio.io
  spec:
    group: networking.istio.io
    names:
      kind: VirtualService
      plural: virtualservices
      shortNames:
      - vs
      singular: virtualservice
    scope: Namespaced
    versions:
    - name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - name: v1beta1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
    - name: v1alpha3
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: destinationrules.networking.istio.io
  spec:
    group: networking.istio.io
    names:
      kind: DestinationRule
      plural: destinationrules
      shortNames:
      - dr
      singular: destinationrule
    scope: Namespaced
    versions:
    - name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - name: v1beta1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
    - name: v1alpha3
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: gateways.networking.istio.io
  spec:
    group: networking.istio.io
    names:
      kind: Gateway
      plural: gateways
      shortNames:
      - gw
      singular: gateway
    scope: Namespaced
    versions:
    - name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - name: v1beta1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
    - name: v1alpha3
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: serviceentries.networking.istio.io
  spec:
    group: networking.istio.io
    names:
      kind: ServiceEntry
      plural: serviceentries
      shortNames:
      - se
      singular: serviceentry
    scope: Namespaced
    versions:
    - name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - name: v1beta1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
    - name: v1alpha3
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: workloadentries.networking.istio.io
  spec:
    group: networking.istio.io
    names:
      kind: WorkloadEntry
      plural: workloadentries
      shortNames:
      - we
      singular: workloadentry
    scope: Namespaced
    versions:
    - name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - name: v1beta1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
    - name: v1alpha3
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: sidecars.networking.istio.io
  spec:
    group: networking.istio.io
    names:
      kind: Sidecar
      plural: sidecars
      singular: sidecar
    scope: Namespaced
    versions:
    - name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - name: v1beta1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
    - name: v1alpha3
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: peerauthentications.security.istio.io
  spec:
    group: security.istio.io
    names:
      kind: PeerAuthentication
      plural: peerauthentications
      shortNames:
      - pa
      singular: peerauthentication
    scope: Namespaced
    versions:
    - name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - name: v1beta1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: requestauthentications.security.istio.io
  spec:
    group: security.istio.io
    names:
      kind: RequestAuthentication
      plural: requestauthentications
      shortNames:
      - ra
      singular: requestauthentication
    scope: Namespaced
    versions:
    - name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - name: v1beta1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: authorizationpolicies.security.istio.io
  spec:
    group: security.istio.io
    names:
      kind: AuthorizationPolicy
      plural: authorizationpolicies
      shortNames:
      - ap
      singular: authorizationpolicy
    scope: Namespaced
    versions:
    - name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: true
      subresources:
        status: {}
    - name: v1beta1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
          type: object
      served: true
      storage: false
      subresources:
        status: {}
others:
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: clustertrafficpolicies.isthmus.dev
  spec:
    group: isthmus.dev
    names:
      kind: ClusterTrafficPolicy
      plural: clustertrafficpolicies
      shortNames:
      - ctp
      singular: clustertrafficpolicy
    scope: Namespaced
    versions:
    - name: v1alpha1
      schema:
        openAPIV3Schema:
          description: ClusterTrafficPolicy divides the requests for services between clusters.
          properties:
            spec:
              description: >-
                The specification of a ClusterTrafficPolicy. It is for clients in the cluster
                where it stands.
              properties:
                cap:
                  description: How many may leave.
                  nullable: true
                  properties:
                    maxRequests:
                      description: >-
                        At most so many requests and connections of one proxy are under way to other
                        clusters.
                      format: int64
                      nullable: true
                      type: integer
                    maxSharePercent:
                      description: >-
                        At most this share of the requests spills over while a local endpoint is
                        healthy, 0 to 100.
                      format: int64
                      nullable: true
                      type: integer
                  type: object
                hysteresis:
                  description: When they return.
                  nullable: true
                  properties:
                    healthyPercent:
                      description: >-
                        From this share of healthy local endpoints on all requests return; 80 if
                        absent, at least the overflow's.
                      format: int64
                      nullable: true
                      type: integer
                    returnAfter:
                      description: >-
                        For how long the local endpoints must have been healthy, `0s` to `1h`; `5s` if
                        absent.
                      nullable: true
                      type: string
                  type: object
                importFrom:
                  description: Clusters whose exports are imported; absent = all.
                  items:
                    type: string
                  nullable: true
                  type: array
                mode:
                  description: "`local-first` (the default), `weighted` or `local-only`."
                  nullable: true
                  type: string
                overflow:
                  description: When requests spill over to other clusters.
                  nullable: true
                  properties:
                    healthyPercent:
                      description: |-
                        Below this share of healthy local endpoints requests spill over in proportion, 0 to 100; 50 if absent, 0 = only
                        when no local endpoint is healthy.
                      format: int64
                      nullable: true
                      type: integer
                  type: object
                services:
                  description: >-
                    Services of the own namespace; absent = all of the namespace, or of the mesh in
                    the root namespace.
                  items:
                    type: string
                  type: array
                tiers:
                  description: The order of clusters; those that no tier names come last, together.
                  items:
                    description: Clusters of equal preference.
                    properties:
                      clusters:
                        description: The clusters.
                        items:
                          description: A cluster of a tier.
                          properties:
                            name:
                              description: Its name.
                              type: string
                            weight:
                              description: >-
                                Its share of the tier, for all clusters of a tier or for none; without weights
                                their healthy endpoints decide.
                              format: int64
                              nullable: true
                              type: integer
                          required:
                          - name
                          type: object
                        type: array
                    required:
                    - clusters
                    type: object
                  type: array
                unmeshedClients:
                  description: |-
                    `allow`: gateways of this cluster take connections of clients without a sidecar for the services, and send them as
                    their own. `deny` if absent.
                  nullable: true
                  type: string
              type: object
            status:
              description: "`IstioStatus`, the status of all these kinds. It is the control plane's to write; in a manifest it is not looked at."
              nullable: true
              properties:
                conditions:
                  description: "`Programmed` and what else there is to say."
                  items:
                    description: >-
                      Condition contains details for one aspect of the current state of this API
                      Resource.
                    properties:
                      lastTransitionTime:
                        description: >-
                          lastTransitionTime is the last time the condition transitioned from one status
                          to another. This should be when the underlying condition changed.  If that is not
                          known, then using the time when the API field changed is acceptable.
                        format: date-time
                        type: string
                      message:
                        description: >-
                          message is a human readable message indicating details about the transition.
                          This may be an empty string.
                        type: string
                      observedGeneration:
                        description: >-
                          observedGeneration represents the .metadata.generation that the condition was
                          set based upon. For instance, if .metadata.generation is currently 12, but the
                          .status.conditions[x].observedGeneration is 9, the condition is out of date with
                          respect to the current state of the instance.
                        format: int64
                        type: integer
                      reason:
                        description: >-
                          reason contains a programmatic identifier indicating the reason for the
                          condition's last transition. Producers of specific condition types may define expected
                          values and meanings for this field, and whether the values are considered a
                          guaranteed API. The value should be a CamelCase string. This field may not be empty.
                        type: string
                      status:
                        description: status of the condition, one of True, False, Unknown.
                        type: string
                      type:
                        description: type of condition in CamelCase or in foo.example.com/CamelCase.
                        type: string
                    required:
                    - lastTransitionTime
                    - message
                    - reason
                    - status
                    - type
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - type
                  x-kubernetes-list-type: map
                observedGeneration:
                  description: The generation that this reflects.
                  format: int64
                  nullable: true
                  type: integer
              type: object
          required:
          - spec
          title: ClusterTrafficPolicy
          type: object
      served: true
      storage: true
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
    name: ratelimitpolicies.isthmus.dev
  spec:
    group: isthmus.dev
    names:
      kind: RateLimitPolicy
      plural: ratelimitpolicies
      shortNames:
      - rlp
      singular: ratelimitpolicy
    scope: Namespaced
    versions:
    - name: v1alpha1
      schema:
        openAPIV3Schema:
          description: RateLimitPolicy limits how many requests workloads and gateways take.
          properties:
            spec:
              description: The specification of a RateLimitPolicy.
              properties:
                limits:
                  description: |-
                    The limits. Every one that a request matches counts it; one that is exceeded refuses it. They may be absent where
                    `maxBodyBytes` is there.
                  items:
                    description: "One limit: a bucket of tokens that fills at a steady rate, for each combination of `by`."
                    properties:
                      burst:
                        description: The requests that may come at once; `requests` if absent.
                        format: int64
                        nullable: true
                        type: integer
                      by:
                        description: |-
                          What has a bucket of its own: `path`, `method`, `host`, `identity`, `remoteIp`, `{header: name}`,
                          `{queryParameter: name}` or `{claim: name}`; absent = one bucket for all.
                        items:
                          description: "path, method, host, identity, remoteIp, {header: name}, {queryParameter: name} or {claim: name}"
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                      match:
                        description: The requests that it is about, any of these; absent = all.
                        items:
                          description: Conditions of which all must hold, as in a VirtualService.
                          properties:
                            authority:
                              description: The host that the client named, with its port if it wrote one.
                              nullable: true
                              properties:
                                exact:
                                  nullable: true
                                  type: string
                                prefix:
                                  nullable: true
                                  type: string
                                regex:
                                  nullable: true
                                  type: string
                              type: object
                            headers:
                              additionalProperties:
                                description: How a text is compared; none of the three means that it is present.
                                properties:
                                  exact:
                                    nullable: true
                                    type: string
                                  prefix:
                                    nullable: true
                                    type: string
                                  regex:
                                    nullable: true
                                    type: string
                                type: object
                              description: Headers by name.
                              type: object
                            ignoreUriCase:
                              description: "`exact` and `prefix` of `uri` ignore case."
                              nullable: true
                              type: boolean
                            method:
                              description: The method.
                              nullable: true
                              properties:
                                exact:
                                  nullable: true
                                  type: string
                                prefix:
                                  nullable: true
                                  type: string
                                regex:
                                  nullable: true
                                  type: string
                              type: object
                            queryParams:
                              additionalProperties:
                                description: How a text is compared; none of the three means that it is present.
                                properties:
                                  exact:
                                    nullable: true
                                    type: string
                                  prefix:
                                    nullable: true
                                    type: string
                                  regex:
                                    nullable: true
                                    type: string
                                type: object
                              description: Query parameters by name.
                              type: object
                            uri:
                              description: The path.
                              nullable: true
                              properties:
                                exact:
                                  nullable: true
                                  type: string
                                prefix:
                                  nullable: true
                                  type: string
                                regex:
                                  nullable: true
                                  type: string
                              type: object
                            withoutHeaders:
                              additionalProperties:
                                description: How a text is compared; none of the three means that it is present.
                                properties:
                                  exact:
                                    nullable: true
                                    type: string
                                  prefix:
                                    nullable: true
                                    type: string
                                  regex:
                                    nullable: true
                                    type: string
                                type: object
                              description: Headers that must not match.
                              type: object
                          type: object
                        type: array
                      name:
                        description: >-
                          Its name in the header fields of answers and in logs; the policy's name if
                          absent.
                        nullable: true
                        type: string
                      per:
                        description: The time in which so many requests may come, `1s` to `24h`.
                        type: string
                      requests:
                        description: Requests in `per`.
                        format: int64
                        type: integer
                    required:
                    - per
                    - requests
                    type: object
                  type: array
                maxBodyBytes:
                  description: |-
                    The most bytes that the body of a request may have, 1 to 2^53. A larger one is answered with 413, at once if its
                    length is declared. Absent = bodies have no limit: they are passed on as they come, in bounded memory.
                  format: int64
                  nullable: true
                  type: integer
                selector:
                  description: >-
                    The workloads; absent = all of the namespace, or of the mesh in the root
                    namespace.
                  nullable: true
                  properties:
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: >-
                        Labels of which the workload must have all; empty selects every workload of the
                        namespace.
                      type: object
                  type: object
                targetRefs:
                  description: Services and Gateways of the own namespace instead of workloads.
                  items:
                    description: An object of the policy's own namespace that the policy is for.
                    properties:
                      group:
                        description: Its API group; empty for the core group.
                        type: string
                      kind:
                        description: Its kind.
                        type: string
                      name:
                        description: Its name.
                        type: string
                      namespace:
                        description: "Must be absent: targets are in the policy's own namespace."
                        nullable: true
                        type: string
                    required:
                    - kind
                    - name
                    type: object
                  type: array
              type: object
            status:
              description: "`IstioStatus`, the status of all these kinds. It is the control plane's to write; in a manifest it is not looked at."
              nullable: true
              properties:
                conditions:
                  description: "`Programmed` and what else there is to say."
                  items:
                    description: >-
                      Condition contains details for one aspect of the current state of this API
                      Resource.
                    properties:
                      lastTransitionTime:
                        description: >-
                          lastTransitionTime is the last time the condition transitioned from one status
                          to another. This should be when the underlying condition changed.  If that is not
                          known, then using the time when the API field changed is acceptable.
                        format: date-time
                        type: string
                      message:
                        description: >-
                          message is a human readable message indicating details about the transition.
                          This may be an empty string.
                        type: string
                      observedGeneration:
                        description: >-
                          observedGeneration represents the .metadata.generation that the condition was
                          set based upon. For instance, if .metadata.generation is currently 12, but the
                          .status.conditions[x].observedGeneration is 9, the condition is out of date with
                          respect to the current state of the instance.
                        format: int64
                        type: integer
                      reason:
                        description: >-
                          reason contains a programmatic identifier indicating the reason for the
                          condition's last transition. Producers of specific condition types may define expected
                          values and meanings for this field, and whether the values are considered a
                          guaranteed API. The value should be a CamelCase string. This field may not be empty.
                        type: string
                      status:
                        description: status of the condition, one of True, False, Unknown.
                        type: string
                      type:
                        description: type of condition in CamelCase or in foo.example.com/CamelCase.
                        type: string
                    required:
                    - lastTransitionTime
                    - message
                    - reason
                    - status
                    - type
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - type
                  x-kubernetes-list-type: map
                observedGeneration:
                  description: The generation that this reflects.
                  format: int64
                  nullable: true
                  type: integer
              type: object
          required:
          - spec
          title: RateLimitPolicy
          type: object
      served: true
      storage: true
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      multicluster.x-k8s.io/crd-schema-revision: "0"
      multicluster.x-k8s.io/release-version: v0.5.2
    name: serviceexports.multicluster.x-k8s.io
  spec:
    group: multicluster.x-k8s.io
    names:
      kind: ServiceExport
      plural: serviceexports
      shortNames:
      - svcex
      - svcexport
      singular: serviceexport
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1alpha1
      schema:
        openAPIV3Schema:
          description: >-
            ServiceExport declares that the Service with the same name and namespace as
            this export should be consumable from other clusters.
          properties:
            spec:
              description: Labels and annotations to export.
              nullable: true
              properties:
                exportedAnnotations:
                  additionalProperties:
                    type: string
                  description: Annotations of the imported service.
                  type: object
                exportedLabels:
                  additionalProperties:
                    type: string
                  description: Labels of the imported service.
                  type: object
              type: object
            status:
              description: What became of an export.
              nullable: true
              properties:
                conditions:
                  description: "`Valid`, `Ready` and `Conflict`."
                  items:
                    description: >-
                      Condition contains details for one aspect of the current state of this API
                      Resource.
                    properties:
                      lastTransitionTime:
                        description: >-
                          lastTransitionTime is the last time the condition transitioned from one status
                          to another. This should be when the underlying condition changed.  If that is not
                          known, then using the time when the API field changed is acceptable.
                        format: date-time
                        type: string
                      message:
                        description: >-
                          message is a human readable message indicating details about the transition.
                          This may be an empty string.
                        type: string
                      observedGeneration:
                        description: >-
                          observedGeneration represents the .metadata.generation that the condition was
                          set based upon. For instance, if .metadata.generation is currently 12, but the
                          .status.conditions[x].observedGeneration is 9, the condition is out of date with
                          respect to the current state of the instance.
                        format: int64
                        type: integer
                      reason:
                        description: >-
                          reason contains a programmatic identifier indicating the reason for the
                          condition's last transition. Producers of specific condition types may define expected
                          values and meanings for this field, and whether the values are considered a
                          guaranteed API. The value should be a CamelCase string. This field may not be empty.
                        type: string
                      status:
                        description: status of the condition, one of True, False, Unknown.
                        type: string
                      type:
                        description: type of condition in CamelCase or in foo.example.com/CamelCase.
                        type: string
                    required:
                    - lastTransitionTime
                    - message
                    - reason
                    - status
                    - type
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - type
                  x-kubernetes-list-type: map
              type: object
          title: ServiceExport
          type: object
      served: true
      storage: false
      subresources:
        status: {}
    - additionalPrinterColumns:
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      schema:
        openAPIV3Schema:
          description: >-
            ServiceExport declares that the Service with the same name and namespace as
            this export should be consumable from other clusters.
          properties:
            spec:
              description: Labels and annotations to export.
              nullable: true
              properties:
                exportedAnnotations:
                  additionalProperties:
                    type: string
                  description: Annotations of the imported service.
                  type: object
                exportedLabels:
                  additionalProperties:
                    type: string
                  description: Labels of the imported service.
                  type: object
              type: object
            status:
              description: What became of an export.
              nullable: true
              properties:
                conditions:
                  description: "`Valid`, `Ready` and `Conflict`."
                  items:
                    description: >-
                      Condition contains details for one aspect of the current state of this API
                      Resource.
                    properties:
                      lastTransitionTime:
                        description: >-
                          lastTransitionTime is the last time the condition transitioned from one status
                          to another. This should be when the underlying condition changed.  If that is not
                          known, then using the time when the API field changed is acceptable.
                        format: date-time
                        type: string
                      message:
                        description: >-
                          message is a human readable message indicating details about the transition.
                          This may be an empty string.
                        type: string
                      observedGeneration:
                        description: >-
                          observedGeneration represents the .metadata.generation that the condition was
                          set based upon. For instance, if .metadata.generation is currently 12, but the
                          .status.conditions[x].observedGeneration is 9, the condition is out of date with
                          respect to the current state of the instance.
                        format: int64
                        type: integer
                      reason:
                        description: >-
                          reason contains a programmatic identifier indicating the reason for the
                          condition's last transition. Producers of specific condition types may define expected
                          values and meanings for this field, and whether the values are considered a
                          guaranteed API. The value should be a CamelCase string. This field may not be empty.
                        type: string
                      status:
                        description: status of the condition, one of True, False, Unknown.
                        type: string
                      type:
                        description: type of condition in CamelCase or in foo.example.com/CamelCase.
                        type: string
                    required:
                    - lastTransitionTime
                    - message
                    - reason
                    - status
                    - type
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - type
                  x-kubernetes-list-type: map
              type: object
          title: ServiceExport
          type: object
      served: true
      storage: true
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    labels:
      app.kubernetes.io/managed-by: Helm
      multicluster.x-k8s.io/crd-schema-revision: "0"
      multicluster.x-k8s.io/release-version: v0.5.2
    name: serviceimports.multicluster.x-k8s.io
  spec:
    group: multicluster.x-k8s.io
    names:
      kind: ServiceImport
      plural: serviceimports
      shortNames:
      - svcim
      - svcimport
      singular: serviceimport
    scope: Namespaced
    versions:
    - additionalPrinterColumns:
      - description: The type of this ServiceImport
        jsonPath: .spec.type
        name: Type
        type: string
      - description: The VIP for this ServiceImport
        jsonPath: .spec.ips
        name: IP
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1alpha1
      schema:
        openAPIV3Schema:
          description: ServiceImport describes a service imported from clusters in a ClusterSet.
          properties:
            spec:
              description: "A service of the cluster set: what all exports of one namespace and name amount to."
              properties:
                internalTrafficPolicy:
                  description: "`Cluster` or `Local`."
                  nullable: true
                  type: string
                ipFamilies:
                  description: The families of the addresses, in their order.
                  items:
                    description: A family of addresses.
                    enum:
                    - IPv4
                    - IPv6
                    type: string
                  maxItems: 2
                  type: array
                ips:
                  description: The clusterset addresses; only of type ClusterSetIP, one for each family.
                  items:
                    type: string
                  maxItems: 2
                  type: array
                ports:
                  description: The ports of the service.
                  items:
                    description: A port of an import.
                    properties:
                      appProtocol:
                        description: The application protocol, such as `http` or `kubernetes.io/h2c`.
                        nullable: true
                        type: string
                      name:
                        description: Its name; optional if it is the only one.
                        nullable: true
                        type: string
                      port:
                        description: Its number.
                        format: int32
                        type: integer
                      protocol:
                        description: "`TCP` (the default), `UDP` or `SCTP`."
                        nullable: true
                        type: string
                    required:
                    - port
                    type: object
                  type: array
                  x-kubernetes-list-type: atomic
                sessionAffinity:
                  description: "`ClientIP` or `None`; ignored when the type is Headless."
                  nullable: true
                  type: string
                sessionAffinityConfig:
                  description: How long an affinity lasts.
                  nullable: true
                  properties:
                    clientIP:
                      description: For affinity by client address.
                      nullable: true
                      properties:
                        timeoutSeconds:
                          description: 1 to 86400; 10800 if absent.
                          format: int32
                          nullable: true
                          type: integer
                      type: object
                  type: object
                trafficDistribution:
                  description: Which endpoints to prefer, such as `PreferClose`.
                  nullable: true
                  type: string
                type:
                  description: Whether it has an address of its own.
                  enum:
                  - ClusterSetIP
                  - Headless
                  type: string
              required:
              - ports
              - type
              type: object
            status:
              description: Where an import comes from and whether it works.
              nullable: true
              properties:
                clusters:
                  description: The exporting clusters.
                  items:
                    description: One exporting cluster.
                    properties:
                      cluster:
                        description: Its name.
                        type: string
                    required:
                    - cluster
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - cluster
                  x-kubernetes-list-type: map
                conditions:
                  description: "`Ready`."
                  items:
                    description: >-
                      Condition contains details for one aspect of the current state of this API
                      Resource.
                    properties:
                      lastTransitionTime:
                        description: >-
                          lastTransitionTime is the last time the condition transitioned from one status
                          to another. This should be when the underlying condition changed.  If that is not
                          known, then using the time when the API field changed is acceptable.
                        format: date-time
                        type: string
                      message:
                        description: >-
                          message is a human readable message indicating details about the transition.
                          This may be an empty string.
                        type: string
                      observedGeneration:
                        description: >-
                          observedGeneration represents the .metadata.generation that the condition was
                          set based upon. For instance, if .metadata.generation is currently 12, but the
                          .status.conditions[x].observedGeneration is 9, the condition is out of date with
                          respect to the current state of the instance.
                        format: int64
                        type: integer
                      reason:
                        description: >-
                          reason contains a programmatic identifier indicating the reason for the
                          condition's last transition. Producers of specific condition types may define expected
                          values and meanings for this field, and whether the values are considered a
                          guaranteed API. The value should be a CamelCase string. This field may not be empty.
                        type: string
                      status:
                        description: status of the condition, one of True, False, Unknown.
                        type: string
                      type:
                        description: type of condition in CamelCase or in foo.example.com/CamelCase.
                        type: string
                    required:
                    - lastTransitionTime
                    - message
                    - reason
                    - status
                    - type
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - type
                  x-kubernetes-list-type: map
                endpointSliceObjects:
                  description: Whether an import has EndpointSlices.
                  enum:
                  - Present
                  - Absent
                  nullable: true
                  type: string
              type: object
          required:
          - spec
          title: ServiceImport
          type: object
      served: true
      storage: false
      subresources:
        status: {}
    - additionalPrinterColumns:
      - description: The type of this ServiceImport
        jsonPath: .spec.type
        name: Type
        type: string
      - description: The VIP for this ServiceImport
        jsonPath: .spec.ips
        name: IP
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      schema:
        openAPIV3Schema:
          description: ServiceImport describes a service imported from clusters in a ClusterSet.
          properties:
            spec:
              description: "A service of the cluster set: what all exports of one namespace and name amount to."
              properties:
                internalTrafficPolicy:
                  description: "`Cluster` or `Local`."
                  nullable: true
                  type: string
                ipFamilies:
                  description: The families of the addresses, in their order.
                  items:
                    description: A family of addresses.
                    enum:
                    - IPv4
                    - IPv6
                    type: string
                  maxItems: 2
                  type: array
                ips:
                  description: The clusterset addresses; only of type ClusterSetIP, one for each family.
                  items:
                    type: string
                  maxItems: 2
                  type: array
                ports:
                  description: The ports of the service.
                  items:
                    description: A port of an import.
                    properties:
                      appProtocol:
                        description: The application protocol, such as `http` or `kubernetes.io/h2c`.
                        nullable: true
                        type: string
                      name:
                        description: Its name; optional if it is the only one.
                        nullable: true
                        type: string
                      port:
                        description: Its number.
                        format: int32
                        type: integer
                      protocol:
                        description: "`TCP` (the default), `UDP` or `SCTP`."
                        nullable: true
                        type: string
                    required:
                    - port
                    type: object
                  type: array
                  x-kubernetes-list-type: atomic
                sessionAffinity:
                  description: "`ClientIP` or `None`; ignored when the type is Headless."
                  nullable: true
                  type: string
                sessionAffinityConfig:
                  description: How long an affinity lasts.
                  nullable: true
                  properties:
                    clientIP:
                      description: For affinity by client address.
                      nullable: true
                      properties:
                        timeoutSeconds:
                          description: 1 to 86400; 10800 if absent.
                          format: int32
                          nullable: true
                          type: integer
                      type: object
                  type: object
                trafficDistribution:
                  description: Which endpoints to prefer, such as `PreferClose`.
                  nullable: true
                  type: string
                type:
                  description: Whether it has an address of its own.
                  enum:
                  - ClusterSetIP
                  - Headless
                  type: string
              required:
              - ports
              - type
              type: object
            status:
              description: Where an import comes from and whether it works.
              nullable: true
              properties:
                clusters:
                  description: The exporting clusters.
                  items:
                    description: One exporting cluster.
                    properties:
                      cluster:
                        description: Its name.
                        type: string
                    required:
                    - cluster
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - cluster
                  x-kubernetes-list-type: map
                conditions:
                  description: "`Ready`."
                  items:
                    description: >-
                      Condition contains details for one aspect of the current state of this API
                      Resource.
                    properties:
                      lastTransitionTime:
                        description: >-
                          lastTransitionTime is the last time the condition transitioned from one status
                          to another. This should be when the underlying condition changed.  If that is not
                          known, then using the time when the API field changed is acceptable.
                        format: date-time
                        type: string
                      message:
                        description: >-
                          message is a human readable message indicating details about the transition.
                          This may be an empty string.
                        type: string
                      observedGeneration:
                        description: >-
                          observedGeneration represents the .metadata.generation that the condition was
                          set based upon. For instance, if .metadata.generation is currently 12, but the
                          .status.conditions[x].observedGeneration is 9, the condition is out of date with
                          respect to the current state of the instance.
                        format: int64
                        type: integer
                      reason:
                        description: >-
                          reason contains a programmatic identifier indicating the reason for the
                          condition's last transition. Producers of specific condition types may define expected
                          values and meanings for this field, and whether the values are considered a
                          guaranteed API. The value should be a CamelCase string. This field may not be empty.
                        type: string
                      status:
                        description: status of the condition, one of True, False, Unknown.
                        type: string
                      type:
                        description: type of condition in CamelCase or in foo.example.com/CamelCase.
                        type: string
                    required:
                    - lastTransitionTime
                    - message
                    - reason
                    - status
                    - type
                    type: object
                  type: array
                  x-kubernetes-list-map-keys:
                  - type
                  x-kubernetes-list-type: map
                endpointSliceObjects:
                  description: Whether an import has EndpointSlices.
                  enum:
                  - Present
                  - Absent
                  nullable: true
                  type: string
              type: object
          required:
          - spec
          title: ServiceImport
          type: object
      served: true
      storage: true
      subresources:
        status: {}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    annotations:
      api-approved.kubernetes.io: https://github.com/kubernetes/enhancements/pull/3084
    labels:
      app.kubernetes.io/managed-by: Helm
    name: clusterproperties.about.k8s.io
  spec:
    group: about.k8s.io
    names:
      categories:
      - multicluster
      kind: ClusterProperty
      plural: clusterproperties
      singular: clusterproperty
    scope: Cluster
    versions:
    - additionalPrinterColumns:
      - jsonPath: .spec.value
        name: Value
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1alpha1
      schema:
        openAPIV3Schema:
          description: >-
            ClusterProperty is one fact about this cluster, such as its name in a
            ClusterSet.
          properties:
            spec:
              description: One fact about the cluster; the name of the object says which.
              properties:
                value:
                  description: The fact.
                  minLength: 1
                  type: string
              required:
              - value
              type: object
          required:
          - spec
          title: ClusterProperty
          type: object
      served: true
      storage: false
    - additionalPrinterColumns:
      - jsonPath: .spec.value
        name: Value
        type: string
      - jsonPath: .metadata.creationTimestamp
        name: Age
        type: date
      name: v1beta1
      schema:
        openAPIV3Schema:
          description: >-
            ClusterProperty is one fact about this cluster, such as its name in a
            ClusterSet.
          properties:
            spec:
              description: One fact about the cluster; the name of the object says which.
              properties:
                value:
                  description: The fact.
                  minLength: 1
                  type: string
              required:
              - value
              type: object
          required:
          - spec
          title: ClusterProperty
          type: object
      served: true
      storage: true
