{{- /* Not in crds/: Helm would never upgrade them there, and may replace those of others. */}}
{{- if .Values.crds }}
  {{- $crds := .Files.Get "files/crds.yaml" | fromYaml }}
  {{- $seesCluster := lookup "v1" "Namespace" "" "kube-system" | empty | not }}
  {{- range $crd := include "isthmus.besideIstio" . | empty | ternary $crds.istio list | concat $crds.others }}
    {{- $installed := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $crd.metadata.name }}
    {{- if or (not $installed) (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $installed) $.Release.Name) }}
      {{- if hasSuffix ".istio.io" $crd.spec.group }}
        {{- $stored := first $crd.spec.versions }}
        {{- $properties := $stored.schema.openAPIV3Schema.properties }}
        {{- $strict := $seesCluster }}
        {{- if kindIs "bool" $.Values.strictCrds }}
          {{- $strict = $.Values.strictCrds }}
        {{- else if and $installed (dig "schema" "openAPIV3Schema" "properties" "spec" "x-kubernetes-preserve-unknown-fields" false (first $installed.spec.versions)) }}
          {{- range (lookup (print $crd.spec.group "/" $stored.name) $crd.spec.names.kind "" "").items }}
            {{- $strict = and $strict (include "isthmus.misfit" (list $properties.spec (.spec | default dict)) | empty) }}
          {{- end }}
        {{- end }}
        {{- if not $strict }}
          {{- $_ := set $properties "spec" (regexReplaceAll `"type":"[a-z]+"` (toJson $properties.spec) `"x-kubernetes-preserve-unknown-fields":true` | fromJson) }}
        {{- end }}
        {{- range rest $crd.spec.versions }}{{ $_ := set . "schema" $stored.schema }}{{ end }}
      {{- end }}
      {{- include "isthmus.print" (merge $crd (dict "metadata" (dict "annotations" (dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false,Delete=false")))) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* Not empty if a schema, the first of a list, would drop or refuse a part of a value, the second. */}}
{{- define "isthmus.misfit" }}
  {{- $schema := first . }}
  {{- $value := index . 1 }}
  {{- $type := get $schema "type" }}
  {{- if get $schema "x-kubernetes-preserve-unknown-fields" }}
  {{- else if and (eq $type "object") (kindIs "map" $value) }}
    {{- range $name, $member := $value }}
      {{- if not (kindIs "invalid" $member) }}
        {{- include "isthmus.misfit" (list (get ($schema.properties | default dict) $name | default $schema.additionalProperties | default dict) $member) }}
      {{- end }}
    {{- end }}
  {{- else if and (eq $type "array") (kindIs "slice" $value) }}
    {{- range $value }}{{ include "isthmus.misfit" (list $schema.items .) }}{{ end }}
  {{- else if not (has (print $type " " (kindOf $value)) (list "string string" "boolean bool" "integer int64" "number int64" "number float64")) }}x{{ end }}
{{- end }}
