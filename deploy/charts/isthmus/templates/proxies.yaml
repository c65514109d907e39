{{- $objects := .Files.Get "files/objects.yaml" | fromYaml }}
{{- $gateways := .Values.gateways }}
{{- $count := int $gateways.replicas }}
{{- if and $gateways.addresses (ne (len (uniq $gateways.addresses)) $count) }}
  {{- fail (printf "gateways.addresses: %d gateways need as many different addresses\nhint: write host:port for each, or none" $count) }}
{{- end }}

{{- if $gateways.outboundOnly }}
  {{- if or $gateways.addresses $gateways.port $gateways.spliceWith .Values.relayFor }}
    {{- fail "gateways.outboundOnly: the cluster accepts no connections\nhint: remove gateways.addresses, gateways.port, gateways.spliceWith and relayFor" }}
  {{- end }}
  {{- $template := (get $objects "StatefulSet gateway").spec.template }}
  {{- $_ := set $template.metadata.annotations "gateway.isthmus.dev/outbound-only" "true" }}
  {{- include "isthmus.setHttpProxy" (dict "root" $ "container" (first $template.spec.containers)) }}
{{- else if .Values.relays }}
  {{- fail "relays: only an outbound-only cluster uses relays\nhint: set gateways.outboundOnly, or remove the relays" }}
{{- end }}

{{- range $ordinal := $gateways.outboundOnly | empty | ternary $count 0 | until }}
  {{- $service := get $objects "Service gateway-0" | toJson | replace "gateway-0" (printf "gateway-%d" $ordinal) | fromJson }}
  {{- range $port := $service.spec.ports }}{{ $_ := set $port "nodePort" (add $port.nodePort $ordinal) }}{{ end }}
  {{- range $port := $service.spec.ports }}{{ $_ := set $port "port" ($gateways.port | default $port.port) }}{{ end }}
  {{- $annotations := deepCopy $gateways.annotations }}
  {{- with $gateways.addresses }}{{ $_ := set $annotations "gateway.isthmus.dev/address" (index . $ordinal) }}{{ end }}
  {{- $_ := set $service.metadata "annotations" $annotations }}
  {{- include "isthmus.setService" (dict "service" $service "index" $ordinal "type" $gateways.serviceType "options" $.Values.gatewayService) }}
  {{- if and $.Values.separateTcpService (eq $gateways.serviceType "load-balancer") }}
    {{- $tcp := deepCopy $service }}
    {{- $_ = set $tcp.metadata "name" (print $service.metadata.name "-tcp") }}
    {{- $_ = set $tcp.spec "ports" (rest $tcp.spec.ports) }}
    {{- $_ = set $service.spec "ports" (initial $service.spec.ports) }}
    {{- include "isthmus.print" $tcp }}
  {{- end }}
  {{- include "isthmus.print" $service }}
{{- end }}

{{- if .Values.gatewayPods.replicas }}{{ fail "gatewayPods.replicas: it cannot be set here\nhint: set gateways.replicas" }}{{ end }}
{{- with .Values.dnsPods.replicas }}{{ $_ := set (get $objects "Deployment dns").spec "replicas" . }}{{ end }}
{{- $_ := set (get $objects "StatefulSet gateway").spec "replicas" $count }}
{{- $tunnel := list }}
{{- if $gateways.outboundOnly }}{{ $tunnel = append $tunnel "outbound_only: true, connections: 1" }}{{ end }}
{{- with $gateways.idleTimeoutSeconds }}{{ $tunnel = append $tunnel (printf "idle_timeout_seconds: %d" (int .)) }}{{ end }}
{{- if eq (toString $gateways.sidecarLanes) "false" }}{{ $tunnel = append $tunnel "sidecar_lanes: false" }}{{ end }}
{{- with $gateways.spliceWith }}{{ $tunnel = append $tunnel (print "splice_with: " (toJson .)) }}{{ end }}
{{- with $tunnel }}
  {{- $data := (get $objects "ConfigMap gateway").data }}
  {{- $_ := set $data "gateway.yaml" (printf "%stunnel: {%s}\n" (get $data "gateway.yaml") (join ", " .)) }}
{{- end }}
{{- $gateway := dict "configMap" (get $objects "ConfigMap gateway") "workload" (get $objects "StatefulSet gateway") }}
{{- include "isthmus.configureGateway" (dict "root" $ "overrides" (.Values.config).gateway "pods" .Values.gatewayPods "configMap" $gateway.configMap "workload" $gateway.workload) }}
{{- $dns := (get $objects "ConfigMap dns").data }}
{{- $_ = set $dns "dns.yaml" (include "isthmus.override" (dict "text" (get $dns "dns.yaml") "overrides" (.Values.config).dns)) }}
{{- range $name, $kind := dict "gateway" "StatefulSet" "dns" "Deployment" }}
  {{- $config := get (get $objects (print "ConfigMap " $name)).data (print $name ".yaml") }}
  {{- include "isthmus.setPods" (dict "root" $ "pods" (get $.Values (print $name "Pods")) "workload" (get $objects (print $kind " " $name)) "image" $.Values.image "config" $config) }}
  {{- range list "ServiceAccount" "ConfigMap" "PodDisruptionBudget" $kind }}
    {{- include "isthmus.print" (get $objects (print . " " $name)) }}
  {{- end }}
{{- end }}
{{- with include "isthmus.dnsAddress" . }}{{ $_ = set (get $objects "Service dns").spec "clusterIP" . }}{{ end }}
{{- include "isthmus.print" (get $objects "Service dns") }}
