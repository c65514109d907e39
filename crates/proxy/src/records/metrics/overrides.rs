//! Applies the `tagOverrides` of Telemetry objects to the labels of a series. Pure.

use std::borrow::Cow;
use std::hash::{BuildHasher, Hash, Hasher, RandomState};
use std::sync::{Arc, LazyLock};

use mesh::model::{MetricLabel, MetricOverride, StandardMetric, TelemetrySettings};
use mesh::request::AttributeValue;

use super::labels::{Detail, Pairs, UNKNOWN};
use crate::records::access::record::{Record, cut};

/// Maximum length in characters of a computed value.
const VALUE_MAX: usize = 256;

/// Clients may control the values, so their hash has a secret key.
static HASHER: LazyLock<RandomState> = LazyLock::new(RandomState::new);

/// The changes to a metric that apply to a record.
pub(super) fn changes_to(metric: StandardMetric, record: &Record) -> Option<&MetricOverride> {
    record.telemetry.as_ref()?.settings.metric(metric)
}

/// The text between the braces of a sample.
pub(super) fn label_text(
    standard: Pairs<'_>,
    changes: Option<&MetricOverride>,
    record: &Record,
    detail: Detail,
) -> String {
    let mut labels: Vec<(&str, Cow<'_, str>)> =
        standard.into_iter().map(|(name, value)| (name, value.into())).collect();
    if let Some(changes) = changes {
        labels.retain(|(name, _)| !changes.remove.contains(*name));
        for label in &changes.upsert {
            // Computed values may be the cause of an overflow.
            let value = (detail == Detail::Full).then(|| value_of(label, record));
            match (labels.iter_mut().find(|(name, _)| *name == label.name), value) {
                (Some((_, standard)), Some(value)) => *standard = value,
                (Some(_), None) => {}
                (None, value) => labels.push((&label.name, value.unwrap_or(UNKNOWN.into()))),
            }
        }
    }
    let mut text = String::with_capacity(1024);
    for (name, value) in labels {
        text.extend([if text.is_empty() { "" } else { "," }, name, "=\""]);
        for character in value.chars() {
            match character {
                '\n' => text.push_str("\\n"),
                '"' | '\\' => text.extend(['\\', character]),
                _ => text.push(character),
            }
        }
        text.push('"');
    }
    text
}

fn value_of<'a>(label: &'a MetricLabel, record: &'a Record) -> Cow<'a, str> {
    match label.value.evaluate(record).map_or(UNKNOWN.into(), AttributeValue::into_text) {
        Cow::Borrowed(text) => cut(text, VALUE_MAX).into(),
        Cow::Owned(text) => cut(&text, VALUE_MAX).to_owned().into(),
    }
}

/// Equal for records whose overrides give the same labels.
pub(super) struct OverridesKey {
    /// Compared by address. Holding the settings keeps the address from being used again.
    settings: Arc<TelemetrySettings>,
    values_hash: u64,
}

impl OverridesKey {
    /// `None` if none of the metrics is changed.
    pub(super) fn of(metrics: &[StandardMetric], record: &Record) -> Option<Self> {
        let settings = &record.telemetry.as_ref()?.settings;
        let mut changes = settings.metrics.iter().filter(|changes| metrics.contains(&changes.metric)).peekable();
        changes.peek()?;
        let mut hasher = HASHER.build_hasher();
        changes.flat_map(|changes| &changes.upsert).for_each(|label| value_of(label, record).hash(&mut hasher));
        Some(Self { settings: Arc::clone(settings), values_hash: hasher.finish() })
    }
}

impl PartialEq for OverridesKey {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.settings, &other.settings) && self.values_hash == other.values_hash
    }
}

impl Eq for OverridesKey {}

impl Hash for OverridesKey {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.values_hash.hash(state);
    }
}
