# Generated from federation-crds/src; ISTHMUS_WRITE_CRDS=1 cargo test -p isthmus-federation-crds writes it anew.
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
