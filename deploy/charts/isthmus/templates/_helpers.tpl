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
