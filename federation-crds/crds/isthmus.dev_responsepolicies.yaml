# Generated from federation-crds/src. To regenerate: ISTHMUS_WRITE_CRDS=1 cargo test -p isthmus-federation-crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: responsepolicies.isthmus.dev
spec:
  group: isthmus.dev
  names:
    kind: ResponsePolicy
    plural: responsepolicies
    singular: responsepolicy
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
        description: >-
          ResponsePolicy edits the headers of a gateway's responses, and compresses their
          bodies.
        properties:
          spec:
            description: The specification of a ResponsePolicy.
            properties:
              compression:
                description: Compresses response bodies. `{}` enables compression with the default settings.
                nullable: true
                properties:
                  contentTypes:
                    description: |-
                      The media types to compress, without parameters. Defaults to common types of text, HTML, CSS, JavaScript, JSON
                      and XML.
                    items:
                      type: string
                    type: array
                  disabled:
                    description: Turns off the compression that a less specific policy enables.
                    nullable: true
                    type: boolean
                  encodings:
                    description: >-
                      The encodings to offer, in order of preference. Defaults to `zstd`, `br` and
                      `gzip`.
                    items:
                      type: string
                    type: array
                  minBytes:
                    description: Responses that declare fewer bytes are not compressed. Defaults to 30.
                    format: int64
                    nullable: true
                    type: integer
                type: object
              headers:
                description: >-
                  Changes to the headers of every response, including the gateway's own error
                  responses.
                nullable: true
                properties:
                  add:
                    additionalProperties:
                      type: string
                    description: Headers that are sent in addition to any headers of the same name.
                    type: object
                  remove:
                    description: Names of headers to remove.
                    items:
                      type: string
                    type: array
                  set:
                    additionalProperties:
                      type: string
                    description: Headers that replace any headers of the same name.
                    type: object
                type: object
              selector:
                description: |-
                  Selects the pods of ingress and egress gateways. If omitted, the policy applies to all gateways in the namespace,
                  or in the cluster if it is in the root namespace.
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
                  Gateways in the policy's namespace, or GatewayClasses, to target instead of
                  pods.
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
        title: ResponsePolicy
        type: object
    served: true
    storage: true
    subresources:
      status: {}
