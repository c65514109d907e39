//! The size of what a ServiceExport hands to other clusters.

use crate::error::FieldErrors;
use crate::mcs::{ServiceExport, check_exported_size};

pub(super) fn check(export: &ServiceExport, errors: &mut FieldErrors) {
    let Some(spec) = &export.spec.spec else { return };
    if let Err(excess) = check_exported_size(&spec.exported_labels, &spec.exported_annotations) {
        errors.add(
            excess.field,
            excess.message,
            "export fewer or shorter labels and annotations: every importing cluster stores them",
        );
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Map, Value, json};

    use crate::{Purpose, read_manifests};

    fn refused_fields(spec: &Value) -> Vec<String> {
        let (api, metadata) = ("multicluster.x-k8s.io/v1beta1", json!({"name": "a"}));
        let text = json!({"apiVersion": api, "kind": "ServiceExport", "metadata": metadata, "spec": spec}).to_string();
        assert_eq!(read_manifests(&text, "a.yaml", Purpose::Run).errors, [], "its file stays in force");
        read_manifests(&text, "a.yaml", Purpose::Admit).errors.into_iter().map(|error| error.path).collect()
    }

    #[test]
    fn labels_and_annotations_share_one_limit() {
        let sized =
            |bytes: usize| json!({"exportedLabels": {"a": "b"}, "exportedAnnotations": {"c": "x".repeat(bytes - 3)}});
        assert!(refused_fields(&sized(16_384)).is_empty());
        assert_eq!(refused_fields(&sized(16_385)), ["spec.exportedAnnotations"]);
        let labels = |count: usize| (0..count).map(|it| (format!("l{it}"), json!(""))).collect::<Map<_, _>>();
        assert!(refused_fields(&json!({"exportedLabels": labels(64)})).is_empty());
        assert_eq!(refused_fields(&json!({"exportedLabels": labels(65)})), ["spec.exportedLabels"]);
    }
}
