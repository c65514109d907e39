# Generated from federation-crds/src. To regenerate: ISTHMUS_WRITE_CRDS=1 cargo test -p isthmus-federation-crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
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
  - additionalPrinterColumns:
    - jsonPath: .spec.mode
      name: Mode
      type: string
    - jsonPath: .status.conditions[?(@.type=='Programmed')].status
      name: Programmed
      type: string
    - jsonPath: .status.conditions[?(@.type=='Findings')].status
      name: Findings
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: ClusterTrafficPolicy distributes the requests for services between clusters.
        properties:
          spec:
            description: |-
              The specification of a ClusterTrafficPolicy. The policy applies to clients in the cluster where it is created.
              It inherits the fields that it omits from the policy of its namespace or of the whole mesh, but never inherits a
              permission for clients without a sidecar.
            properties:
              cap:
                description: Limits on the requests that are sent to other clusters.
                nullable: true
                properties:
                  maxRequests:
                    description: >-
                      Maximum number of concurrent requests and connections from each proxy to other
                      clusters.
                    format: int64
                    nullable: true
                    type: integer
                  maxSharePercent:
                    description: >-
                      Maximum percentage of requests (0 to 100) that spill over while any local
                      endpoint is healthy.
                    format: int64
                    nullable: true
                    type: integer
                type: object
              hostNames:
                description: |-
                  DNS names that resolve to imported services in this cluster, such as the real name of a managed database. Only
                  policies in the root namespace can set them.
                items:
                  description: An additional DNS name of an imported service.
                  properties:
                    name:
                      description: The full name, such as `db.example.com`. Wildcards are not supported.
                      type: string
                    service:
                      description: The service, as `<namespace>/<name>`.
                      type: string
                  required:
                  - name
                  - service
                  type: object
                type: array
              hysteresis:
                description: When requests fail back to the local cluster.
                nullable: true
                properties:
                  healthyPercent:
                    description: |-
                      Percentage of healthy local endpoints at which all requests fail back. Defaults to 80, and is never lower than
                      `overflow.healthyPercent`.
                    format: int64
                    nullable: true
                    type: integer
                  returnAfter:
                    description: >-
                      How long the local endpoints must be healthy before requests fail back, from
                      `0s` to `1h`. Defaults to `5s`.
                    nullable: true
                    type: string
                type: object
              importFrom:
                description: Clusters to import from. Defaults to all clusters.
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
                      Percentage of healthy local endpoints (0 to 100) below which requests spill over proportionally. Defaults to 50.
                      With 0, requests spill over only when no local endpoint is healthy.
                    format: int64
                    nullable: true
                    type: integer
                  onLoad:
                    description: >-
                      Whether HTTP and gRPC requests also spill over while ready pods are overloaded,
                      slow or failing. Defaults to false.
                    nullable: true
                    type: boolean
                type: object
              services:
                description: |-
                  Services in the policy's namespace. If omitted, the policy applies to all services in the namespace, or to the
                  whole mesh if it is in the root namespace.
                items:
                  type: string
                type: array
              tiers:
                description: |-
                  Clusters in order of preference. Clusters that are not listed form one last tier. An empty list
                  replaces inherited tiers.
                items:
                  description: Clusters of equal preference.
                  properties:
                    clusters:
                      description: The clusters in the tier.
                      items:
                        description: A cluster of a tier.
                        properties:
                          name:
                            description: Cluster name.
                            type: string
                          weight:
                            description: |-
                              Relative weight within the tier. Set it for all clusters in the tier or for none. Without weights, traffic is
                              distributed by the number of healthy endpoints.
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
                nullable: true
                type: array
              unmeshedClients:
                description: |-
                  With `allow`, this cluster's gateways accept connections to the services from clients without a sidecar, and
                  forward them under the gateway's own identity. Defaults to `deny`.
                nullable: true
                type: string
              unmeshedClientsFrom:
                description: |-
                  The only clients without a sidecar that the gateways accept: namespaces such as `shop`, service accounts such as
                  `billing/worker`, or `*` for every pod that a gateway can identify. Implies `unmeshedClients: allow`.
                items:
                  type: string
                nullable: true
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
        title: ClusterTrafficPolicy
        type: object
    served: true
    storage: true
    subresources:
      status: {}
