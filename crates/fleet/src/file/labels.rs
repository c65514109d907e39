//! Validates the Kubernetes labels and the names of workloads and gateways.

use std::collections::BTreeMap;

use mesh::model::Namespace;
use wan::Problem;

use super::read::{Reader, name, report};

pub(super) fn check_labels(reader: &Reader<'_>, labels: &BTreeMap<String, String>, problems: &mut Vec<Problem>) {
    let plain = |text: &str| text.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_./".contains(&b));
    for (key, value) in labels {
        let wrong = match (plain(key), plain(value) && !value.contains('/')) {
            (false, _) => format!("label key {key:?} is not valid"),
            (true, false) => format!("label value {value:?} is not valid"),
            (true, true) => continue,
        };
        let hint = "Kubernetes allows letters, digits, '-', '_' and '.'".to_owned();
        report(problems, &reader.at(&format!("labels.{key}")), wrong, hint);
    }
}

/// An RFC 1123 label, by the rules for namespaces.
pub(super) fn label(reader: &Reader<'_>, field: &str, problems: &mut Vec<Problem>) -> Option<String> {
    let value = reader.text(field, problems)?;
    let parsed = Namespace::new(value).map_err(|mut error| {
        error.what = "name";
        error
    });
    name(&reader.at(field), parsed, problems).map(String::from)
}
