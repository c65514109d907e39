{{/*
The templates take the objects that hubctl applies from files/objects.yaml and put the values into them. Values are set as
data. Only names, which the schema has checked, replace text.
*/}}

{{/* Prints an object. */}}
{{- define "isthmus.print" }}
---
{{ toYaml . }}
{{- end }}

{{/* "true" if Istio adds sidecars to pods in this cluster. */}}
{{- define "isthmus.besideIstio" }}
{{- $found := .Values.besideIstio }}
{{- range (lookup "admissionregistration.k8s.io/v1" "MutatingWebhookConfiguration" "" "").items }}
  {{- range .webhooks }}{{ $found = or $found (hasSuffix "sidecar-injector.istio.io" .name) }}{{ end }}
{{- end }}
{{- if $found }}true{{ end }}
{{- end }}

{{/* Changes the pods of .workload: their .image, the text of their .config, and .pods as the values `agent` are. */}}
{{- define "isthmus.setPods" }}
{{- $template := .workload.spec.template }}
{{- $container := first $template.spec.containers }}
{{- $pods := .pods | default dict }}
{{- $_ := set $container "image" .image }}
{{- $annotations := $pods.annotations | default dict | deepCopy }}
{{- $_ = set $annotations "isthmus.dev/config-hash" (sha256sum .config | trunc 16) }}
{{- $_ = set $template.metadata "annotations" $annotations }}
{{- range $key, $value := pick $pods "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
  {{- $_ = set $template.spec $key $value }}
{{- end }}
{{- with $pods.resources }}
  {{- $_ = mergeOverwrite $container.resources.requests (.requests | default dict) }}
  {{- with .limits }}{{ $_ = set $container.resources "limits" . }}{{ end }}
{{- end }}
{{- end }}
