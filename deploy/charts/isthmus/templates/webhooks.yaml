{{- $objects := .Files.Get "files/objects.yaml" | fromYaml }}
{{- $configuration := get $objects (include "isthmus.besideIstio" . | empty | ternary "webhooks" "webhooks beside Istio") }}
{{- $revisions := keys .Values.revisions | sortAlpha }}
{{- $webhooks := list }}

{{- /* The default revision leaves out the namespaces of the others. */}}
{{- range $webhook := $configuration.webhooks }}
  {{- if eq $webhook.clientConfig.service.name "agent" }}
    {{- $requirements := list }}
    {{- range $webhook.namespaceSelector.matchExpressions }}
      {{- if not (has "the-revision" (.values | default list)) }}
        {{- $requirements = append $requirements . }}
      {{- else if $revisions }}
        {{- $requirements = append $requirements (set . "values" $revisions) }}
      {{- end }}
    {{- end }}
    {{- $_ := set $webhook.namespaceSelector "matchExpressions" $requirements }}
    {{- $webhooks = append $webhooks $webhook }}
  {{- end }}
{{- end }}

{{- range $revision := $revisions }}
  {{- range $configuration.webhooks }}
    {{- if ne .clientConfig.service.name "agent" }}
      {{- $webhooks = append $webhooks (toJson . | replace "the-revision" $revision | fromJson) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- include "isthmus.print" (set $configuration "webhooks" $webhooks) }}
