# Generated from federation-crds/src. To regenerate: ISTHMUS_WRITE_CRDS=1 cargo test -p isthmus-federation-crds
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
        description: RateLimitPolicy limits the rate of requests that workloads and gateways accept.
        properties:
          spec:
            description: The specification of a RateLimitPolicy.
            properties:
              limits:
                description: |-
                  The rate limits. A request counts against every limit that it matches, and is rejected if any of them is
                  exceeded. Optional if `maxBodyBytes` is set.
                items:
                  description: "One rate limit: a token bucket that refills at a steady rate, for each combination of the values in `by`."
                  properties:
                    burst:
                      description: Maximum burst of requests. Defaults to `requests`.
                      format: int64
                      nullable: true
                      type: integer
                    by:
                      description: |-
                        Request attributes whose values each get a separate bucket: `path`, `method`, `host`, `identity`, `remoteIp`,
                        `{header: name}`, `{queryParameter: name}` or `{claim: name}`. If omitted, all requests share one bucket.
                      items:
                        description: "path, method, host, identity, remoteIp, {header: name}, {queryParameter: name} or {claim: name}"
                        x-kubernetes-preserve-unknown-fields: true
                      type: array
                    match:
                      description: >-
                        The limit applies to requests that match any of these conditions. Defaults to
                        all requests.
                      items:
                        description: Conditions that must all match, as in a VirtualService.
                        properties:
                          authority:
                            description: >-
                              Match on the host that the client requested, including the port if the client
                              sent one.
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
                              description: >-
                                How a string is matched. If none of `exact`, `prefix` and `regex` is set, the
                                value only has to be present.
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
                            description: Headers that must match, by name.
                            type: object
                          ignoreUriCase:
                            description: Makes `exact` and `prefix` matches on `uri` case-insensitive.
                            nullable: true
                            type: boolean
                          method:
                            description: Match on the HTTP method.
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
                              description: >-
                                How a string is matched. If none of `exact`, `prefix` and `regex` is set, the
                                value only has to be present.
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
                            description: Query parameters that must match, by name.
                            type: object
                          uri:
                            description: Match on the path.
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
                              description: >-
                                How a string is matched. If none of `exact`, `prefix` and `regex` is set, the
                                value only has to be present.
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
                      description: Name of the limit in response headers and logs. Defaults to the policy's name.
                      nullable: true
                      type: string
                    per:
                      description: Length of the interval, from `1s` to `24h`.
                      type: string
                    requests:
                      description: Number of requests allowed in each `per` interval.
                      format: int64
                      type: integer
                    scope:
                      description: |-
                        Who shares the buckets. With `proxy`, the default, each sidecar or gateway pod counts separately. With
                        `cluster`, all selected pods of the cluster count together.
                      nullable: true
                      type: string
                    timeout:
                      description: |-
                        With `scope: cluster`, how long a request waits for the agent before the proxy decides with a local bucket,
                        from `1ms` to `10s`. Defaults to `20ms`.
                      nullable: true
                      type: string
                  required:
                  - per
                  - requests
                  type: object
                type: array
              maxBodyBytes:
                description: |-
                  Maximum size of a request body in bytes, from 1 to 2^53. A larger request gets 413, immediately if it declares
                  its length. If omitted, bodies of any size are streamed in bounded memory.
                format: int64
                nullable: true
                type: integer
              selector:
                description: |-
                  Selects the workloads. If omitted, the policy applies to all workloads in the namespace, or to the whole mesh if
                  it is in the root namespace.
                nullable: true
                properties:
                  matchLabels:
                    additionalProperties:
                      type: string
                    description: >-
                      Labels that a workload must all have. If empty, selects every workload in the
                      namespace.
                    type: object
                type: object
              targetRefs:
                description: >-
                  Services, Gateways, HTTPRoutes and GRPCRoutes in the policy's namespace to
                  target instead of workloads.
                items:
                  description: An object in the policy's namespace that the policy applies to.
                  properties:
                    group:
                      description: API group of the target. Empty for the core group.
                      type: string
                    kind:
                      description: Kind of the target.
                      type: string
                    name:
                      description: Name of the target.
                      type: string
                    namespace:
                      description: "Must not be set: targets must be in the policy's namespace."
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
