//! `spec.accessLogging`: an object that names providers replaces the inherited ones, and each rule switches its
//! providers on or off.

use std::collections::BTreeMap;

use federation_crds::istio::telemetry::{AccessLoggingRule, WorkloadMode};
use mesh::CollectTree as _;
use mesh::model::{AccessLogSettings, Expression, LogFormat, LogOutput};

use super::rule_reader::RuleReader;
use crate::mesh_config::{DEFAULT_LOG_PROVIDER, LogFile, MeshTelemetry, Provider};

#[derive(PartialEq)]
pub(super) struct Rule {
    mode: WorkloadMode,
    /// The usable providers that it names. Empty: it applies to all providers in scope.
    providers: Vec<String>,
    disabled: bool,
    /// Whether it has a filter. An unsupported filter still replaces an inherited one.
    sets_filter: bool,
    filter: Option<Expression>,
}

/// The state of one provider while rules are applied.
#[derive(Default)]
struct Log<'a> {
    enabled: bool,
    filter: Option<&'a Expression>,
}

/// A rule that names only unusable providers is left out, so that the inherited logs continue.
pub(super) fn read(rules: &[AccessLoggingRule], reader: &mut RuleReader<'_>) -> Vec<Rule> {
    let read = |(index, spec): (usize, &AccessLoggingRule)| {
        let path = format!("spec.accessLogging[{index}]");
        let usable = spec.providers.iter().enumerate().filter_map(|(index, provider)| {
            let accept = |it: &Provider| matches!(it, Provider::AccessLog(_)).then(|| provider.name.clone());
            let path = format!("{path}.providers[{index}].name");
            reader.provider(&path, &provider.name, "envoyFileAccessLog or envoyOtelAls", accept)
        });
        let providers: Vec<_> = usable.collect();
        let source = spec.filter.as_ref().map(|filter| filter.expression.as_str()).filter(|it| !it.is_empty());
        let filter = source.and_then(|source| {
            let path = format!("{path}.filter.expression");
            reader.expression(&path, source, Expression::condition, "everything is logged")
        });
        let mode = spec.r#match.mode;
        let disabled = spec.disabled == Some(true);
        let is_usable = spec.providers.is_empty() || !providers.is_empty();
        is_usable.then_some(Rule { mode, providers, disabled, sets_filter: source.is_some(), filter })
    };
    rules.iter().enumerate().filter_map(read).collect()
}

/// `layers` has the rules of each object, the most general first. `None` if the result is the default access log.
pub(super) fn merge(mesh: &MeshTelemetry, layers: &[&[Rule]], mode: WorkloadMode) -> Option<Vec<AccessLogSettings>> {
    let mut logs = defaults(mesh, layers);
    for layer in layers {
        let rules = layer.iter().filter(|rule| rule.mode.includes(mode));
        if rules.clone().any(|rule| !rule.providers.is_empty()) {
            logs = rules
                .clone()
                .flat_map(|rule| &rule.providers)
                .map(|name| (name.as_str(), Log::default()))
                .collect_tree();
        }
        for rule in rules {
            for (name, log) in &mut logs {
                if rule.providers.is_empty() || rule.providers.iter().any(|own| own == name) {
                    log.enabled = !rule.disabled;
                    log.filter = if rule.sets_filter { rule.filter.as_ref() } else { log.filter };
                }
            }
        }
    }
    let enabled = logs.into_iter().filter(|(_, log)| log.enabled);
    let logs: Vec<_> = enabled.filter_map(|(name, log)| settings(mesh, name, log.filter)).collect();
    let is_default = matches!(
        logs.as_slice(),
        [AccessLogSettings { output: LogOutput::Stdout, format: LogFormat::Default, filter: None, .. }]
    );
    (!is_default).then_some(logs)
}

/// Istio logs nothing by default, so its users enable a provider for one mode to log only that mode. The log that
/// nobody asked for therefore ends in both modes when a rule enables a provider by name.
fn defaults<'a>(mesh: &'a MeshTelemetry, layers: &[&[Rule]]) -> BTreeMap<&'a str, Log<'a>> {
    if !mesh.default_logs.is_empty() {
        return mesh
            .default_logs
            .iter()
            .map(|name| (name.as_str(), Log { enabled: true, filter: None }))
            .collect_tree();
    }
    let enabled = match mesh.log_file {
        LogFile::Enabled(_) => true,
        LogFile::Disabled => false,
        LogFile::Unset => layers.iter().copied().flatten().all(|rule| rule.disabled || rule.providers.is_empty()),
    };
    [(DEFAULT_LOG_PROVIDER, Log { enabled, filter: None })].into()
}

fn settings(mesh: &MeshTelemetry, name: &str, filter: Option<&Expression>) -> Option<AccessLogSettings> {
    let Provider::AccessLog(provider) = mesh.provider(name)? else { return None };
    Some(AccessLogSettings {
        output: provider.output,
        format: provider.format.unwrap_or_else(|| mesh.log_format.clone()),
        omit_empty_values: provider.omit_empty_values,
        filter: filter.cloned(),
    })
}
