//! How Istio names a workload's application and version, from the labels that the workload has.
//!
//! What it is: the order in which labels are read, for the injector, the agent, fleets and the proxies' telemetry.
//!
//! What it is not: it does not know pods or their owners. Callers pass the name of the workload.
//!
//! **Invariant:** a label that the user has set is never changed, and a label that is added has a valid value.
//!
//! Start reading at [`missing`].

mod workload_name;

use std::collections::BTreeMap;

pub use workload_name::workload_of;

type Labels = BTreeMap<String, String>;

/// The canonical revision of a workload without a version.
pub const LATEST: &str = "latest";

const CANONICAL_NAME: &str = "service.istio.io/canonical-name";
const CANONICAL_REVISION: &str = "service.istio.io/canonical-revision";
const RECOMMENDED_NAME: &str = "app.kubernetes.io/name";
const RECOMMENDED_VERSION: &str = "app.kubernetes.io/version";
const SERVICE_KEYS: [&str; 3] = [CANONICAL_NAME, RECOMMENDED_NAME, "app"];
const REVISION_KEYS: [&str; 3] = [CANONICAL_REVISION, RECOMMENDED_VERSION, "version"];
/// Kubernetes' limit for the value of a label.
const VALUE_MAX: usize = 63;

/// The canonical labels that a meshed workload lacks, with their values. A label without a valid value is left out.
pub fn missing(labels: &Labels, workload: &str) -> Labels {
    let lacking = [(SERVICE_KEYS, workload), (REVISION_KEYS, LATEST)].into_iter();
    let with_value = |(keys, default): ([&str; 3], &str)| {
        let value = values(labels, keys).chain([default]).find_map(as_label_value)?;
        Some((keys[0].to_owned(), value.to_owned()))
    };
    lacking.filter(|(keys, _)| !labels.contains_key(keys[0])).filter_map(with_value).collect()
}

/// The labels of a meshed workload as they are after an injection.
pub fn completed(labels: &Labels, workload: &str) -> Labels {
    labels.clone().into_iter().chain(missing(labels, workload)).collect()
}

/// The canonical service, unless it is the name of the workload.
pub fn service(labels: &Labels) -> Option<&str> {
    values(labels, SERVICE_KEYS).next()
}

/// The canonical revision.
pub fn revision(labels: &Labels) -> &str {
    values(labels, REVISION_KEYS).next().unwrap_or(LATEST)
}

/// The app in telemetry. Unlike for the canonical service, the label `app` comes first.
pub fn app(labels: &Labels) -> Option<&str> {
    values(labels, ["app", RECOMMENDED_NAME, CANONICAL_NAME]).next()
}

/// The version in telemetry. The canonical revision [`LATEST`] only says that there is no version.
pub fn version(labels: &Labels) -> Option<&str> {
    let canonical = values(labels, [CANONICAL_REVISION]).filter(|revision| *revision != LATEST);
    values(labels, ["version", RECOMMENDED_VERSION]).chain(canonical).next()
}

/// Returns the labels that telemetry needs to derive the app, the version and the canonical names.
pub fn for_telemetry(labels: &Labels) -> Labels {
    let present = SERVICE_KEYS.into_iter().chain(REVISION_KEYS).filter_map(|key| labels.get_key_value(key));
    present.map(|(key, value)| (key.clone(), value.clone())).collect()
}

/// Kubernetes' recommended label with the same meaning as `app` or `version`.
pub fn recommended_for(key: &str) -> Option<&'static str> {
    match key {
        "app" => Some(RECOMMENDED_NAME),
        "version" => Some(RECOMMENDED_VERSION),
        _ => None,
    }
}

/// The values of these keys that are not empty, in order.
fn values<'a, const N: usize>(labels: &'a Labels, keys: [&'a str; N]) -> impl Iterator<Item = &'a str> {
    keys.into_iter().filter_map(|key| labels.get(key)).map(String::as_str).filter(|value| !value.is_empty())
}

/// Names can be longer than label values, which must also begin and end with a letter or digit.
fn as_label_value(text: &str) -> Option<&str> {
    let is_allowed = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    let value = is_allowed.then(|| text[..text.len().min(VALUE_MAX)].trim_matches(['-', '_', '.']));
    value.filter(|value| !value.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn labels(pairs: &[(&str, &str)]) -> Labels {
        pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
    }

    #[test]
    fn canonical_labels_follow_istios_order() {
        let short = [("app", "a"), ("version", "1")];
        let all = [short[0], short[1], (RECOMMENDED_NAME, "b"), (RECOMMENDED_VERSION, "2")];
        let unusable = [short[0], (RECOMMENDED_NAME, ""), (RECOMMENDED_VERSION, "1.0+build")];
        for (given, name, revision) in
            [(&[][..], "web", LATEST), (&short, "a", "1"), (&all, "b", "2"), (&unusable, "a", LATEST)]
        {
            let expected = labels(&[(CANONICAL_NAME, name), (CANONICAL_REVISION, revision)]);
            assert_eq!(missing(&labels(given), "web"), expected);
        }
    }

    #[test]
    fn labels_of_the_user_stay() {
        let own = labels(&[(CANONICAL_NAME, "own"), (CANONICAL_REVISION, ""), ("app", "a"), ("version", "1")]);
        assert_eq!(completed(&own, "web"), own);
    }

    #[test]
    fn a_workload_name_becomes_a_valid_value_or_none() {
        let name = |workload: &str| missing(&Labels::new(), workload).remove(CANONICAL_NAME);
        assert_eq!(name(&"a".repeat(253)), Some("a".repeat(VALUE_MAX)));
        assert_eq!(name(&format!("{}.-b", "a".repeat(61))), Some("a".repeat(61)));
        for invalid in ["", "-", "{{ name }}", &"\u{e9}".repeat(40)] {
            assert_eq!(name(invalid), None, "{invalid}");
        }
    }

    #[test]
    fn app_and_version_prefer_the_short_labels() {
        let ordered = [
            [("app", "a"), ("version", "1")],
            [(RECOMMENDED_NAME, "b"), (RECOMMENDED_VERSION, "2")],
            [(CANONICAL_NAME, "c"), (CANONICAL_REVISION, "3")],
        ];
        for (first, [(_, name), (_, number)]) in ordered.into_iter().enumerate() {
            let given = labels(ordered[first..].as_flattened());
            assert_eq!((app(&given), version(&given)), (Some(name), Some(number)));
        }
        let unlabelled = completed(&Labels::new(), "web");
        assert_eq!((app(&unlabelled), version(&unlabelled)), (Some("web"), None));
    }
}
