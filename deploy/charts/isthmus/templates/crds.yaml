{{- /* Not in crds/: Helm would never upgrade them there, and may replace those of others. */}}
{{- if .Values.crds }}
  {{- $crds := .Files.Get "files/crds.yaml" | fromYaml }}
  {{- range $crd := include "isthmus.besideIstio" . | empty | ternary $crds.istio list | concat $crds.others }}
    {{- $installed := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $crd.metadata.name }}
    {{- if or (not $installed) (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $installed) $.Release.Name) }}
      {{- include "isthmus.print" (merge $crd (dict "metadata" (dict "annotations" (dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false,Delete=false")))) }}
    {{- end }}
  {{- end }}
{{- end }}
