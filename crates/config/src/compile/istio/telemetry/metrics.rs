//! `spec.metrics`: overrides are applied in order, and the last change to a metric or label wins.

use std::collections::BTreeMap;

use federation_crds::istio::telemetry::{IstioMetric, MetricsOverride, MetricsRule, TagOperation, WorkloadMode};
use mesh::CollectTree as _;
use mesh::model::{Expression, MetricLabel, MetricOverride, StandardMetric};

use super::rule_reader::{RuleReader, header_name};
use crate::finding::codes;
use crate::mesh_config::Provider;

/// Maximum number of labels that one object sets. Proxies evaluate each of them for every request.
const UPSERTS_MAX: usize = 32;

/// One override.
#[derive(PartialEq)]
pub(super) struct Rule {
    mode: WorkloadMode,
    /// `None`: all metrics.
    metric: Option<StandardMetric>,
    disabled: Option<bool>,
    /// By name; a label without an expression is removed.
    labels: BTreeMap<String, Option<Expression>>,
}

pub(super) fn read(rules: &[MetricsRule], reader: &mut RuleReader<'_>) -> Vec<Rule> {
    let mut read = Vec::new();
    let mut upserts = 0;
    for (index, rule) in rules.iter().enumerate() {
        let path = format!("spec.metrics[{index}]");
        if rule.reporting_interval.is_some() {
            let hint = "remove the field: open connections report their bytes every 10 seconds";
            reader.without_effect(&format!("{path}.reportingInterval"), hint);
        }
        let usable = rule.providers.iter().enumerate().filter_map(|(index, provider)| {
            let accept = |it: &Provider| (*it == Provider::Prometheus).then_some(());
            reader.provider(&format!("{path}.providers[{index}].name"), &provider.name, "prometheus", accept)
        });
        if usable.count() == 0 && !rule.providers.is_empty() {
            continue;
        }
        for (index, change) in rule.overrides.iter().enumerate() {
            read.extend(read_override(change, &format!("{path}.overrides[{index}]"), &mut upserts, reader));
        }
    }
    read
}

/// `upserts` counts the labels that the object sets.
fn read_override(
    change: &MetricsOverride,
    path: &str,
    upserts: &mut usize,
    reader: &mut RuleReader<'_>,
) -> Option<Rule> {
    if change.r#match.custom_metric.is_some() {
        reader.without_effect(&format!("{path}.match.customMetric"), "select a standard metric with match.metric");
        return None;
    }
    let mut labels = BTreeMap::new();
    for (name, tag) in &change.tag_overrides {
        let path = format!("{path}.tagOverrides[{name:?}]");
        let name = label_name(name);
        if tag.operation == TagOperation::Remove {
            labels.insert(name, None);
        } else if name == "le" || name.starts_with("__") {
            let message = format!("Prometheus reserves the label name {name:?}");
            reader.note(&path, codes::WITHOUT_EFFECT, message, "use another name");
        } else if *upserts == UPSERTS_MAX {
            let message = format!("an object can set at most {UPSERTS_MAX} labels");
            reader.note(&path, codes::WITHOUT_EFFECT, message, "set shared labels once, with metric: ALL_METRICS");
        } else {
            *upserts += 1;
            let value =
                reader.expression(&format!("{path}.value"), &tag.value, Expression::new, "the label is not set");
            let value = value
                .filter(|it| !reader.reads_credentials(&path, it.attributes().into_iter().filter_map(header_name)));
            labels.extend(value.map(|value| (name, Some(value))));
        }
    }
    let metric = change.r#match.metric.and_then(standard_metric);
    Some(Rule { mode: change.r#match.mode, metric, disabled: change.disabled, labels })
}

/// Replaces what Prometheus does not allow in a label name, as Envoy does.
fn label_name(name: &str) -> String {
    let prefix = if name.starts_with(|c: char| c.is_ascii_digit()) { "_" } else { "" };
    format!("{prefix}{}", name.replace(|c: char| !c.is_ascii_alphanumeric(), "_"))
}

fn standard_metric(metric: IstioMetric) -> Option<StandardMetric> {
    Some(match metric {
        IstioMetric::AllMetrics => return None,
        IstioMetric::RequestCount => StandardMetric::RequestCount,
        IstioMetric::RequestDuration => StandardMetric::RequestDuration,
        IstioMetric::RequestSize => StandardMetric::RequestSize,
        IstioMetric::ResponseSize => StandardMetric::ResponseSize,
        IstioMetric::TcpOpenedConnections => StandardMetric::TcpOpenedConnections,
        IstioMetric::TcpClosedConnections => StandardMetric::TcpClosedConnections,
        IstioMetric::TcpSentBytes => StandardMetric::TcpSentBytes,
        IstioMetric::TcpReceivedBytes => StandardMetric::TcpReceivedBytes,
        IstioMetric::GrpcRequestMessages => StandardMetric::GrpcRequestMessages,
        IstioMetric::GrpcResponseMessages => StandardMetric::GrpcResponseMessages,
    })
}

pub(super) fn merge<'a>(rules: impl Iterator<Item = &'a Rule>, mode: WorkloadMode) -> Vec<MetricOverride> {
    let rules: Vec<_> = rules.filter(|rule| rule.mode.includes(mode)).collect();
    let of_metric = |metric| {
        let rules = rules.iter().filter(move |rule| rule.metric.is_none_or(|own| own == metric));
        let disabled = rules.clone().rev().find_map(|rule| rule.disabled) == Some(true);
        let labels: BTreeMap<_, _> = rules.filter(|_| !disabled).flat_map(|rule| &rule.labels).collect_tree();
        let removed = labels.iter().filter(|(_, value)| value.is_none());
        let upsert = |(name, value): (&&String, &&Option<Expression>)| {
            Some(MetricLabel { name: (*name).clone(), value: (*value).clone()? })
        };
        (disabled || !labels.is_empty()).then(|| MetricOverride {
            metric,
            disabled,
            remove: removed.map(|(name, _)| (*name).clone()).collect_tree(),
            upsert: labels.iter().filter_map(upsert).collect(),
        })
    };
    StandardMetric::ALL.into_iter().filter_map(of_metric).collect()
}
