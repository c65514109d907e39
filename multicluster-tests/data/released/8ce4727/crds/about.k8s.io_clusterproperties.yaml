apiVersion: apiextensions.k8s.io/v1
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
