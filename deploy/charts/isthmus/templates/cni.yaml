{{- with .Values.cni }}
{{- if .enabled }}
  {{- $objects := $.Files.Get "files/objects.yaml" | fromYaml }}
  {{- $directories := dict "plugins" .binDir "networks" .confDir }}
  {{- $set := get $objects "DaemonSet cni" }}
  {{- range $volume := $set.spec.template.spec.volumes }}
    {{- with get $directories $volume.name }}{{ $_ := set $volume.hostPath "path" . }}{{ end }}
  {{- end }}
  {{- $container := first $set.spec.template.spec.containers }}
  {{- $_ := set $container "args" (append (initial $container.args) .binDir) }}
  {{- /* It runs on every node, wherever the other workloads go. */}}
  {{- $defaults := pick $.Values.pods "resources" "annotations" "labels" }}
  {{- include "isthmus.setPods" (dict "root" $ "defaults" $defaults "workload" $set "image" $.Values.image "config" "" "pods" .pods) }}
  {{- range list "Namespace isthmus-cni" "ResourceQuota cni" "ServiceAccount cni" "ClusterRole isthmus-cni" "ClusterRoleBinding isthmus-cni" "DaemonSet cni" }}
    {{- include "isthmus.print" (get $objects .) }}
  {{- end }}
{{- end }}
{{- end }}
