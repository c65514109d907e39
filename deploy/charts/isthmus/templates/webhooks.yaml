{{- $objects := .Files.Get "files/objects.yaml" | fromYaml }}
{{- $suffix := include "isthmus.besideIstio" . | empty | ternary "" " beside Istio" }}
{{- $revisions := keys .Values.revisions | sortAlpha }}

{{- range $title, $selector := dict "MutatingWebhookConfiguration isthmus-sidecar-injector" "namespaceSelector" "ValidatingWebhookConfiguration isthmus-validator" "objectSelector" }}
  {{- $configuration := get $objects (print $title $suffix) }}
  {{- $webhooks := list }}

  {{- /* The default revision leaves out what belongs to the others. */}}
  {{- range $webhook := $configuration.webhooks }}
    {{- if eq $webhook.clientConfig.service.name "agent" }}
      {{- $requirements := list }}
      {{- range (get $webhook $selector).matchExpressions }}
        {{- if not (has "the-revision" (.values | default list)) }}
          {{- $requirements = append $requirements . }}
        {{- else if $revisions }}
          {{- $requirements = append $requirements (set . "values" $revisions) }}
        {{- end }}
      {{- end }}
      {{- $_ := set (get $webhook $selector) "matchExpressions" $requirements }}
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

  {{- /* AKS may have added to the selectors before it was told not to. Helm conflicts with it unless it applies the same. */}}
  {{- range $live := (lookup $configuration.apiVersion $configuration.kind "" $configuration.metadata.name).webhooks }}
    {{- range $webhook := $webhooks }}
      {{- if eq $webhook.name $live.name }}
        {{- range ($live.namespaceSelector).matchExpressions }}
          {{- if has .key (list "control-plane" "kubernetes.azure.com/managedby") }}
            {{- $namespaces := $webhook.namespaceSelector | default dict }}
            {{- $_ := set $webhook "namespaceSelector" (set $namespaces "matchExpressions" (append ($namespaces.matchExpressions | default list) .)) }}
          {{- end }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- include "isthmus.print" (set $configuration "webhooks" $webhooks) }}
{{- end }}
