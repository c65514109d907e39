{{- if ne .Release.Namespace "isthmus-system" }}
  {{- fail "Isthmus runs in the namespace isthmus-system\nhint: --namespace isthmus-system --create-namespace" }}
{{- end }}
{{- $objects := .Files.Get "files/objects.yaml" | fromYaml }}
{{- with (lookup "v1" "ConfigMap" "isthmus-system" "agent").data }}
  {{- if not (hasPrefix (printf "cluster: %s\n" $.Values.cluster) (get . "agent.yaml")) }}
    {{- fail "cluster: this cluster is a member under another name\nhint: is the context the right one?" }}
  {{- end }}
{{- end }}

{{- $managed := include "isthmus.managedGateways" . | fromJson }}
{{- range $namespace := uniq $managed.namespaces }}
  {{- if has $namespace (list "isthmus-system" "isthmus-hub" "isthmus-cni") }}
    {{- fail (printf "managedGatewaysIn: gateways cannot be deployed in %s\nhint: use another namespace" $namespace) }}
  {{- end }}
  {{- range list "Role" "RoleBinding" }}
    {{- $object := get $objects (print . " isthmus-gateway-manager") }}
    {{- $_ := set $object.metadata "namespace" $namespace }}
    {{- include "isthmus.print" $object }}
  {{- end }}
{{- end }}

{{- $variant := $managed.everywhere | empty | ternary "" " with managed gateways" }}
{{- range list "ServiceAccount agent" (print "ClusterRole isthmus-agent" $variant) "ClusterRoleBinding isthmus-agent" "Role agent" "RoleBinding agent" }}
  {{- include "isthmus.print" (get $objects .) }}
{{- end }}

{{- range list "ClusterRole isthmus-view" "ClusterRole isthmus-edit" }}
  {{- include "isthmus.print" (get $objects (print . (include "isthmus.besideIstio" $ | empty | ternary "" " beside Istio"))) }}
{{- end }}

{{- if semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version }}
  {{- range list "ValidatingAdmissionPolicy" "ValidatingAdmissionPolicyBinding" }}
    {{- include "isthmus.print" (get $objects (print . " isthmus-agent-failover")) }}
  {{- end }}
  {{- $policy := get $objects "ValidatingAdmissionPolicy isthmus-agent" }}
  {{- if or $managed.everywhere $managed.namespaces }}
    {{- $policy = get $objects "ValidatingAdmissionPolicy isthmus-agent with managed gateways" }}
    {{- $_ := set (index $policy.spec.variables 0) "expression" (toJson .Values.image) }}
    {{- $_ = set (index $policy.spec.variables 1) "expression" (toJson $managed.namespaces | printf "dyn(%s)") }}
  {{- end }}
  {{- include "isthmus.print" $policy }}
  {{- include "isthmus.print" (get $objects "ValidatingAdmissionPolicyBinding isthmus-agent") }}
{{- end }}

{{- range $namespace := uniq .Values.secretsIn }}
  {{- range list "Role" "RoleBinding" }}
    {{- $object := get $objects (print . " isthmus-secret-reader") }}
    {{- $_ := set $object.metadata "namespace" $namespace }}
    {{- include "isthmus.print" $object }}
  {{- end }}
{{- end }}

{{- with .Values.join }}
  {{- $json := printf `{"hub":%s,"token":%s,"ca_hash":%s,"trust_domain":%s}` (toJson .hub) (toJson .token) (toJson .caHash) (toJson .trustDomain) }}
  {{- if .credential }}
    {{- if or .hub .token .caHash .trustDomain }}
      {{- fail "join.credential: it replaces the other values of join\nhint: remove them" }}
    {{- end }}
    {{- $credential := fromJson .credential }}
    {{- if not $credential.key_pem }}
      {{- fail "join.credential: this is not the text of a credential\nhint: use --set-file join.credential=FILE" }}
    {{- end }}
    {{- $json = toJson (dict "credential" $credential) }}
  {{- else if not (and .hub .caHash) }}
    {{- fail "join: hub and caHash are required\nhint: `hubctl hub joins` shows both" }}
  {{- end }}
  {{- include "isthmus.print" (set (get $objects "Secret join") "data" (dict "join.json" (b64enc $json))) }}
{{- end }}

{{- $shared := get (get $objects "ConfigMap agent").data "agent.yaml" | replace "the-cluster" .Values.cluster }}

{{- $webhookPort := .Values.webhookPort | default 10250 | int }}
{{- if has $webhookPort (list 15010 15012 15020) }}{{ fail "webhookPort: the agent uses this port for something else\nhint: use a port such as 9443" }}{{ end }}
{{- $shared = replace ":10250'" (printf ":%d'" $webhookPort) $shared }}
{{- $shared = include "isthmus.override" (dict "text" $shared "overrides" (.Values.config).agent) }}
{{- with .Values.sidecarResources }}
  {{- $shared = printf "%ssidecar_resources: {\"requests\":%s,\"limits\":%s}\n" $shared (.requests | default dict | toJson) (.limits | default dict | toJson) }}
{{- end }}
{{- if .Values.cni.enabled }}{{ $shared = print $shared "cni: true\n" }}{{ end }}
{{- if .Values.gateways.outboundOnly }}{{ $shared = print $shared "outbound_only: true\n" }}{{ end }}
{{- with .Values.imagePullSecrets }}{{ $shared = printf "%ssidecar_pull_secrets: %s\n" $shared (toJson .) }}{{ end }}
{{- with .Values.hubAddresses }}{{ $shared = printf "%shub_addresses: %s\n" $shared (toJson .) }}{{ end }}
{{- with .Values.relays }}{{ $shared = printf "%srelays: %s\n" $shared (toJson .) }}{{ end }}

{{- /* The default revision has no name. */}}
{{- range $revision, $image := set (deepCopy .Values.revisions) "" .Values.image }}
  {{- $name := list "agent" $revision | compact | join "-" }}
  {{- $config := $shared }}
  {{- if and $managed.namespaces (not $revision) }}{{ $config = printf "%smanaged_gateways_in: %s\n" $config (toJson $managed.namespaces) }}{{ end }}
  {{- if and $managed.everywhere (not $revision) }}{{ $config = print $config "managed_gateways: true\n" }}{{ end }}
  {{- if and $.Values.relayFor (not $revision) }}{{ $config = printf "%srelay_for: %s\n" $config (toJson $.Values.relayFor) }}{{ end }}
  {{- if $revision }}{{ $config = printf "%srevision: '%s'\n" $config $revision }}{{ end }}
  {{- range $kind := list "ConfigMap" "Service" "PodDisruptionBudget" "Deployment" }}
    {{- $label := printf `"app.kubernetes.io/name":"isthmus-%s"` $name }}
    {{- $object := get $objects (print $kind " agent") | toJson | replace `"app.kubernetes.io/name":"isthmus-agent"` $label }}
    {{- $object = $object | replace `"name":"agent"` (printf `"name":"%s"` $name) | fromJson }}
    {{- if eq $kind "ConfigMap" }}
      {{- $_ := set $object.data "agent.yaml" $config }}
    {{- else if eq $kind "Deployment" }}
      {{- with $.Values.agent.replicas }}{{ $_ := set $object.spec "replicas" . }}{{ end }}
      {{- $container := first $object.spec.template.spec.containers }}
      {{- include "isthmus.setHttpProxy" (dict "root" $ "container" $container) }}
      {{- if $.Values.gatewayPolicies }}
        {{- $_ := set $container "env" (append $container.env (dict "name" "ISTHMUS_GATEWAY_POLICIES" "value" "istio")) }}
      {{- end }}
      {{- range $container.ports }}{{ if eq .name "webhook" }}{{ $_ := set . "containerPort" $webhookPort }}{{ end }}{{ end }}
      {{- include "isthmus.setPods" (dict "root" $ "workload" $object "image" $image "config" $config "pods" $.Values.agent) }}
    {{- end }}
    {{- include "isthmus.print" $object }}
  {{- end }}
{{- end }}

{{- with .Values.meshConfig }}
  {{- include "isthmus.print" (set (get $objects "ConfigMap istio") "data" (dict "mesh" (toYaml .))) }}
{{- end }}
