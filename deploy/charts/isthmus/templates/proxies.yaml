{{- $objects := .Files.Get "files/objects.yaml" | fromYaml }}
{{- $gateways := .Values.gateways }}
{{- $count := int $gateways.replicas }}
{{- if and $gateways.addresses (ne (len (uniq $gateways.addresses)) $count) }}
  {{- fail (printf "gateways.addresses: %d gateways need as many different addresses\nhint: write host:port for each, or none" $count) }}
{{- end }}

{{- range $ordinal := until $count }}
  {{- $service := get $objects "Service gateway-0" | toJson | replace "gateway-0" (printf "gateway-%d" $ordinal) | fromJson }}
  {{- range $port := $service.spec.ports }}{{ $_ := set $port "nodePort" (add $port.nodePort $ordinal) }}{{ end }}
  {{- if eq $gateways.serviceType "load-balancer" }}
    {{- $_ := set (unset $service.spec "ipFamilyPolicy") "type" "LoadBalancer" }}
    {{- range $service.spec.ports }}{{ $_ = unset . "nodePort" }}{{ end }}
  {{- end }}
  {{- $annotations := deepCopy $gateways.annotations }}
  {{- with $gateways.addresses }}{{ $_ := set $annotations "gateway.isthmus.dev/address" (index . $ordinal) }}{{ end }}
  {{- with $annotations }}{{ $_ := set $service.metadata "annotations" . }}{{ end }}
  {{- include "isthmus.print" $service }}
{{- end }}

{{- $_ := set (get $objects "StatefulSet gateway").spec "replicas" $count }}
{{- with $gateways.idleTimeoutSeconds }}
  {{- $data := (get $objects "ConfigMap gateway").data }}
  {{- $_ := set $data "gateway.yaml" (printf "%stunnel: {idle_timeout_seconds: %d}\n" (get $data "gateway.yaml") (int .)) }}
{{- end }}
{{- range $name, $kind := dict "gateway" "StatefulSet" "dns" "Deployment" }}
  {{- $config := get (get $objects (print "ConfigMap " $name)).data (print $name ".yaml") }}
  {{- include "isthmus.setPods" (dict "workload" (get $objects (print $kind " " $name)) "image" $.Values.image "config" $config) }}
  {{- range list "ServiceAccount" "ConfigMap" "PodDisruptionBudget" $kind }}
    {{- include "isthmus.print" (get $objects (print . " " $name)) }}
  {{- end }}
{{- end }}
{{- include "isthmus.print" (get $objects "Service dns") }}
