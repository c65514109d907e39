{{/* Both charts have this file. Edit it in the chart isthmus; the chart isthmus-hub has a generated copy. */}}

{{/*
Changes the pods of .workload: their .image, the text of their .config, and the settings .pods over .defaults. .root has the
values.
*/}}
{{- define "isthmus.setPods" }}
{{- $template := .workload.spec.template }}
{{- $container := first $template.spec.containers }}
{{- if .root.Values.pods.replicas }}
  {{- fail "pods.replicas: it cannot be set for all workloads\nhint: set the number for each workload" }}
{{- end }}
{{- $pods := mergeOverwrite (.defaults | default .root.Values.pods | deepCopy) (.pods | default dict | deepCopy) }}
{{- $_ := set $container "image" .image }}
{{- $annotations := mergeOverwrite $template.metadata.annotations ($pods.annotations | default dict) }}
{{- $_ = set $annotations "isthmus.dev/config-hash" (sha256sum .config | trunc 16) }}
{{- $_ = set $template.metadata "annotations" $annotations }}
{{- $_ = merge $template.metadata.labels ($pods.labels | default dict) }}
{{- $_ = mergeOverwrite $template.spec (pick $pods "nodeSelector" "tolerations" "affinity" "priorityClassName") }}
{{- with $pods.resources }}
  {{- $_ = mergeOverwrite $container.resources.requests (.requests | default dict) }}
  {{- $limits := $container.resources.limits | default dict }}
  {{- /* A default limit rises to a higher request, because the API server rejects a request above its limit. */}}
  {{- range $name, $limit := deepCopy $limits }}
    {{- $request := get $container.resources.requests $name }}
    {{- if gt (include "isthmus.amount" $request | float64) (include "isthmus.amount" $limit | float64) }}{{ $_ = set $limits $name $request }}{{ end }}
  {{- end }}
  {{- with mergeOverwrite $limits (.limits | default dict) }}{{ $_ = set $container.resources "limits" . }}{{ end }}
{{- end }}
{{- $secrets := list }}
{{- range .root.Values.imagePullSecrets }}{{ $secrets = append $secrets (dict "name" .) }}{{ end }}
{{- with $secrets }}{{ $_ = set $template.spec "imagePullSecrets" . }}{{ end }}
{{- if and .root.Values.openshift $template.spec.securityContext }}
  {{- $_ = set $template.spec "securityContext" (omit $template.spec.securityContext "runAsUser" "runAsGroup" "fsGroup") }}
{{- end }}
{{- end }}

{{/* The number that a quantity of Kubernetes stands for. */}}
{{- define "isthmus.amount" }}
{{- $text := toString . | trim }}
{{- $suffix := regexFind "[A-Za-z]+$" $text }}
{{- $decimal := dict "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 }}
{{- $binary := dict "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 }}
{{- mulf (trimSuffix $suffix $text | float64) (get (merge $decimal $binary) $suffix | default 1) }}
{{- end }}

{{/* Changes .service, a NodePort Service of the pod with this .index, to its .type and .options. Its own annotations stay. */}}
{{- define "isthmus.setService" }}
{{- $spec := .service.spec }}
{{- $metadata := .service.metadata }}
{{- $ofPod := dict }}
{{- if lt .index (len .options.perPod) }}{{ $ofPod = index .options.perPod .index }}{{ end }}
{{- $annotations := mergeOverwrite (deepCopy .options.annotations) ($metadata.annotations | default dict) ($ofPod.annotations | default dict) }}
{{- $_ := unset $metadata "annotations" }}
{{- with $annotations }}{{ $_ = set $metadata "annotations" . }}{{ end }}
{{- $_ = merge $metadata.labels .options.labels }}
{{- if eq .type "load-balancer" }}
  {{- $_ = set (unset $spec "ipFamilyPolicy") "type" "LoadBalancer" }}
  {{- range $spec.ports }}{{ $_ = unset . "nodePort" }}{{ end }}
  {{- with .options.loadBalancerClass }}{{ $_ = set $spec "loadBalancerClass" . }}{{ end }}
  {{- with .options.loadBalancerSourceRanges }}{{ $_ = set $spec "loadBalancerSourceRanges" . }}{{ end }}
  {{- with $ofPod.loadBalancerIP }}{{ $_ = set $spec "loadBalancerIP" . }}{{ end }}
{{- end }}
{{- $_ = mergeOverwrite $spec (pick .options "externalTrafficPolicy" "ipFamilyPolicy") }}
{{- end }}

{{/* The seconds that the load balancer of this Service needs to notice that a pod has come or gone. */}}
{{- define "isthmus.registrationSeconds" }}
{{- $annotations := .metadata.annotations | default dict }}
{{- $targets := get $annotations "service.beta.kubernetes.io/aws-load-balancer-nlb-target-type" }}
{{- $hasPodTargets := or (eq $targets "ip") (eq (get $annotations "service.beta.kubernetes.io/aws-load-balancer-type") "nlb-ip") }}
{{- if eq (toString .spec.loadBalancerClass) "eks.amazonaws.com/nlb" }}{{ $hasPodTargets = ne $targets "instance" }}{{ end }}
{{- $neg := get $annotations "cloud.google.com/neg" | default "{}" | fromJson | default dict }}
{{- $hasEndpointGroups := or (eq (toJson $neg.ingress) "true") (and (kindIs "map" $neg.exposed_ports) $neg.exposed_ports) }}
{{- $isLoadBalancer := eq (toString .spec.type) "LoadBalancer" }}
{{- if hasKey $annotations "rollout.isthmus.dev/registration-seconds" }}
  {{- $text := get $annotations "rollout.isthmus.dev/registration-seconds" }}
  {{- if or (not (regexMatch "^[0-9]{1,3}$" $text)) (gt (atoi $text) 300) }}
    {{- fail (printf "Service %s: the annotation rollout.isthmus.dev/registration-seconds has the invalid value %q\nhint: use a number from 0 to 300" .metadata.name $text) }}
  {{- end }}
  {{- $text }}
{{- else if and $isLoadBalancer $hasPodTargets }}180
{{- else if $hasEndpointGroups }}60
{{- else if and $isLoadBalancer (eq (toString .spec.externalTrafficPolicy) "Local") }}30
{{- else }}0
{{- end }}
{{- end }}

{{/* Prints a PodMonitor with this .name, if they are enabled. .spec selects the pods, and .endpoint their port. */}}
{{- define "isthmus.podMonitor" }}
{{- $values := .root.Values.podMonitor | default dict }}
{{- if $values.enabled }}
  {{- $endpoint := merge (dict "path" "/stats/prometheus") .endpoint (pick $values "interval") }}
  {{- $labels := merge (dict "app.kubernetes.io/part-of" "isthmus") ($values.labels | default dict) }}
  {{- $metadata := dict "name" .name "namespace" .root.Release.Namespace "labels" $labels }}
  {{- $spec := set .spec "podMetricsEndpoints" (list $endpoint) }}
---
{{ toYaml (dict "apiVersion" "monitoring.coreos.com/v1" "kind" "PodMonitor" "metadata" $metadata "spec" $spec) }}
{{- end }}
{{- end }}

{{/* The same for the pods of Isthmus in these .namespaces, except ingress and egress gateways. */}}
{{- define "isthmus.ownPodMonitor" }}
{{- $own := dict "key" "app.kubernetes.io/part-of" "operator" "In" "values" (list "isthmus") }}
{{- $selector := dict "matchExpressions" (list $own (dict "key" "isthmus.dev/meshed" "operator" "DoesNotExist")) }}
{{- $spec := dict "namespaceSelector" (dict "matchNames" .namespaces) "selector" $selector }}
{{- include "isthmus.podMonitor" (dict "root" .root "name" .name "spec" $spec "endpoint" (dict "port" "admin")) }}
{{- end }}

{{/* Prints the configuration file .text with these .overrides. Sections are merged, and other values replaced. */}}
{{- define "isthmus.override" }}
{{- $file := fromYaml .text }}
{{- $text := .text }}
{{- range $key, $value := .overrides }}
  {{- $section := get $file $key }}
  {{- if and (kindIs "map" $section) (kindIs "map" $value) }}
    {{- range $name, $member := $value }}{{ $_ := set $section $name $member }}{{ end }}
    {{- $value = $section }}
  {{- end }}
  {{- if not (kindIs "invalid" $value) }}
    {{- $text = printf "%s%s: %s\n" (regexReplaceAll (printf "(?m)^%s:.*\n" $key) $text "") $key (toJson $value) }}
  {{- end }}
{{- end }}
{{- $text }}
{{- end }}
