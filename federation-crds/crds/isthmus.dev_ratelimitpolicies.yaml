# Generated from federation-crds/src; ISTHMUS_WRITE_CRDS=1 cargo test -p isthmus-federation-crds writes it anew.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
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
  - additionalPrinterColumns:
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
