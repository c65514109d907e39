//! `spec.tracing`: each field that a rule sets replaces the inherited value.

use std::collections::BTreeMap;

use federation_crds::istio::telemetry::{TracingRule, WorkloadMode};
use mesh::CollectTree as _;
use mesh::model::{Attribute, CustomTag, Tracing, TracingProvider};

use super::rule_reader::{RuleReader, header_name};
use crate::finding::codes;
use crate::mesh_config::{MeshTelemetry, Provider, custom_tag, unsupported_operators};

/// Istio's default sampling rate, in percent.
const DEFAULT_SAMPLING: f64 = 1.0;

#[derive(PartialEq)]
pub(super) struct Rule {
    spec: TracingRule,
    /// The provider that the rule names, if it is usable.
    provider: Option<TracingProvider>,
    custom_tags: BTreeMap<String, CustomTag>,
}

pub(super) fn read(rules: &[TracingRule], reader: &mut RuleReader<'_>) -> Vec<Rule> {
    let read = |(index, spec): (usize, &TracingRule)| {
        let path = format!("spec.tracing[{index}]");
        if spec.use_request_id_for_trace_sampling == Some(true) {
            let hint = "remove the field: sampling is decided by the trace id";
            reader.without_effect(&format!("{path}.useRequestIdForTraceSampling"), hint);
        }
        if spec.providers.len() > 1 {
            reader.without_effect(&format!("{path}.providers[1]"), "only the first tracing provider is used");
        }
        let provider = spec.providers.first().and_then(|first| {
            let accept = |it: &Provider| if let Provider::Tracing(it) = it { Some(it.clone()) } else { None };
            reader.provider(&format!("{path}.providers[0].name"), &first.name, "opentelemetry or zipkin", accept)
        });
        let tags = spec.custom_tags.iter().filter_map(|(name, tag)| {
            let path = format!("{path}.customTags[{name:?}]");
            let format = tag.formatter.as_ref().map_or("", |it| &it.value);
            let tag = reader.admits_patterns(&path, format, "the tag is not set").then(|| custom_tag(tag))??;
            Some((name.clone(), permitted(tag, &path, reader)?))
        });
        Rule { spec: spec.clone(), provider, custom_tags: tags.collect_tree() }
    };
    rules.iter().enumerate().map(read).collect()
}

/// Permission to write a Telemetry must not reveal a proxy's environment, which may hold credentials. A tag that reads
/// a private variable falls back to its default value.
fn permitted(tag: CustomTag, path: &str, reader: &mut RuleReader<'_>) -> Option<CustomTag> {
    let (variables, default) = match &tag {
        CustomTag::Environment { name, default } => (vec![name], default.as_str()),
        CustomTag::Header { name, .. } if reader.reads_credentials(path, std::iter::once(name.as_str())) => {
            return None;
        }
        CustomTag::Formatter(template) => {
            if reader.reads_credentials(path, template.attributes().filter_map(header_name)) {
                return None;
            }
            if let Some((message, hint)) = unsupported_operators([template]) {
                reader.note(path, codes::WITHOUT_EFFECT, message, hint);
            }
            (template.attributes().filter_map(variable).collect(), "")
        }
        _ => return Some(tag),
    };
    let is_root = reader.origin.namespace == reader.mesh_config.root_namespace;
    let Some(private) = variables.into_iter().find(|name| !is_root && !is_public(name)) else { return Some(tag) };
    let message = format!("only the root namespace can read the environment variable {private:?}");
    let hint = "use a public variable such as POD_NAME; docs/config/telemetry.md lists them";
    reader.note(path, codes::WITHOUT_EFFECT, message, hint);
    (!default.is_empty()).then(|| CustomTag::Literal(default.to_owned()))
}

fn variable(attribute: &Attribute) -> Option<&String> {
    if let Attribute::Environment(name) = attribute { Some(name) } else { None }
}

fn is_public(variable: &str) -> bool {
    matches!(variable, "HOSTNAME" | "NODE_NAME") || variable.starts_with("POD_") || variable.starts_with("ISTIO_META_")
}

/// `None` if the workload has no usable provider.
pub(super) fn merge<'a>(
    mesh: &MeshTelemetry,
    rules: impl Iterator<Item = &'a Rule>,
    mode: WorkloadMode,
) -> Option<Tracing> {
    let mut rules: Vec<_> = rules.filter(|rule| rule.spec.r#match.mode.includes(mode)).collect();
    rules.reverse();
    let flag = |field: fn(&TracingRule) -> Option<bool>| rules.iter().find_map(|rule| field(&rule.spec));
    let with_provider = rules.iter().find(|rule| !rule.spec.providers.is_empty());
    let with_tags = rules.iter().find(|rule| !rule.spec.custom_tags.is_empty());
    let sampling = rules.iter().find_map(|rule| rule.spec.random_sampling_percentage).or(mesh.sampling);
    Some(Tracing {
        provider: with_provider.map_or(&mesh.default_tracer, |rule| &rule.provider).clone()?,
        sampled_per_million: (sampling.unwrap_or(DEFAULT_SAMPLING) * 1e4).round() as u32,
        disable_span_reporting: flag(|rule| rule.disable_span_reporting) == Some(true),
        disable_context_propagation: flag(|rule| rule.disable_context_propagation) == Some(true),
        disable_istio_tags: flag(|rule| rule.enable_istio_tags).or(mesh.istio_tags) == Some(false),
        custom_tags: with_tags.map_or(&mesh.custom_tags, |rule| &rule.custom_tags).clone(),
    })
}
