{{- $namespaces := dict }}
{{- range $index, $gateway := .Values.edgeGateways }}
  {{- $json := $.Files.Get "files/objects.yaml" | fromYaml | toJson | replace "the-namespace" .namespace }}
  {{- $objects := $json | replace "role: ingress" (print "role: " .role) | fromJson }}
  {{- if not (hasKey $namespaces .namespace) }}
    {{- $_ := set $namespaces .namespace true }}
    {{- range list "Role" "RoleBinding" }}{{ include "isthmus.print" (get $objects (print . " isthmus-gateway-secret-reader")) }}{{ end }}
  {{- end }}
  {{- $own := dict }}
  {{- range $title, $object := $objects }}
    {{- if contains " the-gateway" $title }}
      {{- $_ := set $own $object.kind (toJson $object | replace "the-gateway" $gateway.name | fromJson) }}
    {{- end }}
  {{- end }}

  {{- $service := $own.Service }}
  {{- $statusPort := first $service.spec.ports }}
  {{- $_ := set $service "spec" (set (deepCopy .service) "selector" $service.spec.selector) }}
  {{- $_ = merge $service.metadata.labels .labels }}
  {{- with .serviceAnnotations }}{{ $_ = set $service.metadata "annotations" . }}{{ end }}

  {{- /* By padded numbers, which are in the order of the numbers. */}}
  {{- $ports := dict }}
  {{- range $at, $port := $service.spec.ports }}
    {{- $target := int $port.targetPort }}
    {{- $hostPort := get ($gateway.hostPorts | default dict) (toString $target) }}
    {{- /* 15020 also has the metrics, so health checks go to 15021 instead. */}}
    {{- if eq $target 15020 }}{{ $target = 15021 }}{{ $_ = set $port "targetPort" $target }}{{ end }}
    {{- if or (not $target) (eq $target 15008) }}
      {{- fail (printf "edgeGateways[%d].service.ports[%d]: it has no usable targetPort\nhint: write a number such as 8080" $index $at) }}
    {{- end }}
    {{- $port = dict "name" (printf "port-%d" $target) "containerPort" $target "protocol" "TCP" }}
    {{- with $hostPort }}{{ $_ = set $port "hostPort" . }}{{ end }}
    {{- $_ = set $ports (printf "%05d" $target) $port }}
  {{- end }}
  {{- $sorted := list }}
  {{- range $ports }}{{ $sorted = append $sorted . }}{{ end }}

  {{- /* Load balancers check the health of an ingress gateway at the status port. */}}
  {{- $needsStatusPort := eq .role "ingress" }}
  {{- range $service.spec.ports }}
    {{- if has 15021 (list (int .port) (int .targetPort)) }}{{ $needsStatusPort = false }}{{ end }}
    {{- if eq (toString .name) "status-port" }}{{ $_ = set $statusPort "name" "port-15021" }}{{ end }}
  {{- end }}
  {{- if $needsStatusPort }}
    {{- /* Kubernetes requires names as soon as a Service has two ports. */}}
    {{- range $service.spec.ports }}{{ $_ = set . "name" (.name | default (printf "port-%d" (int .port))) }}{{ end }}
    {{- $_ = set $service.spec "ports" (append ($service.spec.ports | default list) $statusPort) }}
  {{- end }}

  {{- $spec := $own.Deployment.spec }}
  {{- $container := first $spec.template.spec.containers }}
  {{- $_ = set $container "ports" (concat $sorted $container.ports) }}
  {{- $_ = merge (set $spec.template.metadata.labels "gateway.isthmus.dev/role" .role) .labels }}
  {{- /* EKS Auto Mode adds its class to a Service that has none. */}}
  {{- $admitted := merge (deepCopy $service) (dict "spec" (pick $.Values.gatewayService "loadBalancerClass")) }}
  {{- with include "isthmus.registrationSeconds" $admitted | atoi }}
    {{- $_ = set $spec "minReadySeconds" . }}
    {{- $_ = set $spec.strategy.rollingUpdate "maxSurge" "100%" }}
    {{- $hook := $container.lifecycle.preStop.exec }}
    {{- $usual := last $hook.command | atoi }}
    {{- $pod := $spec.template.spec }}
    {{- $_ = set $hook "command" (list "sleep" (max . $usual | toString)) }}
    {{- $_ = set $pod "terminationGracePeriodSeconds" (sub (add $pod.terminationGracePeriodSeconds (max . $usual)) $usual) }}
  {{- end }}
  {{- if .hostPorts }}{{ $_ = set $spec.strategy "rollingUpdate" (dict "maxSurge" 0 "maxUnavailable" 1) }}{{ end }}
  {{- include "isthmus.configureGateway" (dict "root" $ "overrides" ($.Values.config).edgeGateway "pods" .pods "configMap" $own.ConfigMap "workload" $own.Deployment) }}
  {{- include "isthmus.setPods" (dict "root" $ "workload" $own.Deployment "image" $.Values.image "config" (get $own.ConfigMap.data "gateway.yaml") "pods" .pods) }}
  {{- with .autoscaling }}
    {{- $_ = mergeOverwrite $own.HorizontalPodAutoscaler.spec . }}
  {{- else }}
    {{- $_ = unset $own "HorizontalPodAutoscaler" }}
    {{- with (.pods).replicas }}{{ $_ = set $spec "replicas" . }}{{ end }}
  {{- end }}
  {{- range $own }}{{ include "isthmus.print" . }}{{ end }}
{{- end }}
