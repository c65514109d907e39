{{- include "isthmus.ownPodMonitor" (dict "root" $ "name" "isthmus" "namespaces" (list "isthmus-system" "isthmus-cni")) }}

{{- $meshed := dict "key" "isthmus.dev/meshed" "operator" "In" "values" (list "true") }}
{{- $spec := dict "namespaceSelector" (dict "any" true) "selector" (dict "matchExpressions" (list $meshed)) }}
{{- /* By container, because a gateway of Istio's chart does not declare the admin port. */}}
{{- $keep := dict "action" "keep" "sourceLabels" (list "__meta_kubernetes_pod_container_name") "regex" "isthmus-sidecar|isthmus-gateway" }}
{{- $port := dict "action" "replace" "sourceLabels" (list "__address__") "regex" "(.+):[0-9]+" "replacement" "${1}:15020" "targetLabel" "__address__" }}
{{- include "isthmus.podMonitor" (dict "root" $ "name" "isthmus-proxies" "spec" $spec "endpoint" (dict "relabelings" (list $keep $port))) }}
