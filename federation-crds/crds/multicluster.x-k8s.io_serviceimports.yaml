# Generated from federation-crds/src. To regenerate: ISTHMUS_WRITE_CRDS=1 cargo test -p isthmus-federation-crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  labels:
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
    - description: The first port
      jsonPath: .spec.ports[0].port
      name: Port
      type: string
    - description: The exporting clusters
      jsonPath: .status.clusters
      name: Clusters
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
            description: >-
              A service in the cluster set, merged from all exports with the same namespace
              and name.
            properties:
              internalTrafficPolicy:
                description: "`Cluster` or `Local`."
                nullable: true
                type: string
              ipFamilies:
                description: The IP families of the addresses, in the same order.
                items:
                  description: An IP address family.
                  enum:
                  - IPv4
                  - IPv6
                  type: string
                maxItems: 2
                type: array
              ips:
                description: >-
                  The clusterset IP addresses, one for each IP family. Set only when the type is
                  ClusterSetIP.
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
                      description: Port name. Optional if the service has only one port.
                      nullable: true
                      type: string
                    port:
                      description: Port number.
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
                description: Session affinity settings.
                nullable: true
                properties:
                  clientIP:
                    description: Settings for session affinity by client IP address.
                    nullable: true
                    properties:
                      timeoutSeconds:
                        description: Duration of the affinity in seconds, from 1 to 86400. Defaults to 10800.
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
                description: Whether the service has a clusterset IP address or is headless.
                enum:
                - ClusterSetIP
                - Headless
                type: string
            required:
            - ports
            - type
            type: object
          status:
            description: The source clusters and the conditions of an import.
            nullable: true
            properties:
              clusters:
                description: The exporting clusters.
                items:
                  description: One exporting cluster.
                  properties:
                    cluster:
                      description: Cluster name.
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
    - description: The first port
      jsonPath: .spec.ports[0].port
      name: Port
      type: string
    - description: The exporting clusters
      jsonPath: .status.clusters
      name: Clusters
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
            description: >-
              A service in the cluster set, merged from all exports with the same namespace
              and name.
            properties:
              internalTrafficPolicy:
                description: "`Cluster` or `Local`."
                nullable: true
                type: string
              ipFamilies:
                description: The IP families of the addresses, in the same order.
                items:
                  description: An IP address family.
                  enum:
                  - IPv4
                  - IPv6
                  type: string
                maxItems: 2
                type: array
              ips:
                description: >-
                  The clusterset IP addresses, one for each IP family. Set only when the type is
                  ClusterSetIP.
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
                      description: Port name. Optional if the service has only one port.
                      nullable: true
                      type: string
                    port:
                      description: Port number.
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
                description: Session affinity settings.
                nullable: true
                properties:
                  clientIP:
                    description: Settings for session affinity by client IP address.
                    nullable: true
                    properties:
                      timeoutSeconds:
                        description: Duration of the affinity in seconds, from 1 to 86400. Defaults to 10800.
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
                description: Whether the service has a clusterset IP address or is headless.
                enum:
                - ClusterSetIP
                - Headless
                type: string
            required:
            - ports
            - type
            type: object
          status:
            description: The source clusters and the conditions of an import.
            nullable: true
            properties:
              clusters:
                description: The exporting clusters.
                items:
                  description: One exporting cluster.
                  properties:
                    cluster:
                      description: Cluster name.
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
