//! Telemetry. Providers and CEL expressions are checked when the object is compiled.

use super::rules::{ValidationResult, ensure};
use super::target;
use super::traffic::header_name;
use crate::error::FieldErrors;
use crate::istio::Telemetry;
use crate::istio::telemetry::{CustomTag, MetricsOverride, ProviderRef, TagOperation, TracingRule};
use crate::parsed::Parsed;

/// Maximum number of elements in any list or map. Every proxy in scope receives and evaluates them.
const ELEMENTS_MAX: usize = 64;
/// Maximum length in bytes of a tag's name or text.
const TEXT_MAX: usize = 1024;

pub(super) fn check(object: &Telemetry, errors: &mut FieldErrors) {
    let spec = &object.spec;
    target::check(&[], spec.selector.as_ref(), spec.target_ref.as_ref(), &spec.target_refs, errors);
    each(&spec.tracing, "spec.tracing", errors, check_tracing);
    each(&spec.metrics, "spec.metrics", errors, |rule, path, errors| {
        check_providers(&rule.providers, path, errors);
        each(&rule.overrides, &format!("{path}.overrides"), errors, check_override);
        errors.check_some(&format!("{path}.reportingInterval"), &rule.reporting_interval, Parsed::validate);
    });
    each(&spec.access_logging, "spec.accessLogging", errors, |rule, path, errors| {
        check_providers(&rule.providers, path, errors);
    });
}

fn each<T>(list: &[T], path: &str, errors: &mut FieldErrors, check: impl Fn(&T, &str, &mut FieldErrors)) {
    errors.check(path, count(list.len()));
    for (index, element) in list.iter().enumerate() {
        check(element, &format!("{path}[{index}]"), errors);
    }
}

fn count(elements: usize) -> ValidationResult {
    let message = format!("has {elements} items, at most {ELEMENTS_MAX} are allowed");
    ensure(elements <= ELEMENTS_MAX, message, "remove or combine some of them")
}

fn short(text: &str) -> ValidationResult {
    ensure(text.len() <= TEXT_MAX, format!("is longer than {TEXT_MAX} bytes"), "use a shorter text")
}

fn required(text: &str, hint: &str) -> ValidationResult {
    ensure(!text.is_empty(), "must not be empty", hint).and_then(|()| short(text))
}

fn check_providers(providers: &[ProviderRef], path: &str, errors: &mut FieldErrors) {
    each(providers, &format!("{path}.providers"), errors, |provider, path, errors| {
        let hint = "use the name of a provider in MeshConfig's extensionProviders";
        errors.check(format!("{path}.name"), required(&provider.name, hint));
    });
}

fn check_tracing(rule: &TracingRule, path: &str, errors: &mut FieldErrors) {
    check_providers(&rule.providers, path, errors);
    if let Some(percentage) = rule.random_sampling_percentage.filter(|it| !(0.0..=100.0).contains(it)) {
        let message = format!("{percentage} must be a percentage from 0 to 100");
        errors.add(format!("{path}.randomSamplingPercentage"), message, "use 100 to trace every request");
    }
    errors.check(format!("{path}.customTags"), count(rule.custom_tags.len()));
    for (name, tag) in &rule.custom_tags {
        let path = format!("{path}.customTags[{name:?}]");
        errors.check(&path, required(name, "give the tag a name"));
        check_tag(tag, &path, errors);
    }
}

fn check_tag(tag: &CustomTag, path: &str, errors: &mut FieldErrors) {
    let CustomTag { literal, environment, header, formatter } = tag;
    let set = [literal.is_some(), environment.is_some(), header.is_some(), formatter.is_some()];
    if set.into_iter().filter(|is_set| *is_set).count() != 1 {
        let message = "exactly one of literal, environment, header and formatter must be set";
        errors.add(path, message, "for example, use {literal: {value: production}}");
    }
    for (field, text) in [("literal", literal), ("formatter", formatter)] {
        let Some(text) = text else { continue };
        errors.check(format!("{path}.{field}.value"), required(&text.value, "set the tag's value"));
    }
    if let Some(header) = header {
        // Envoy also reads pseudo-headers, such as `:authority`.
        errors.check(format!("{path}.header.name"), header_name(header.name.strip_prefix(':').unwrap_or(&header.name)));
    }
    for (field, source) in [("environment", environment), ("header", header)] {
        let Some(source) = source else { continue };
        errors.check(format!("{path}.{field}.defaultValue"), short(&source.default_value));
    }
    if let Some(variable) = environment {
        errors.check(format!("{path}.environment.name"), required(&variable.name, "use a name such as POD_NAME"));
    }
}

fn check_override(change: &MetricsOverride, path: &str, errors: &mut FieldErrors) {
    if change.r#match.metric.is_some() && change.r#match.custom_metric.is_some() {
        errors.add(format!("{path}.match"), "only one of metric and customMetric can be set", "remove customMetric");
    }
    errors.check(format!("{path}.tagOverrides"), count(change.tag_overrides.len()));
    for (name, tag) in &change.tag_overrides {
        let path = format!("{path}.tagOverrides[{name:?}]");
        errors.check(&path, required(name, "give the label a name"));
        match (tag.operation, tag.value.is_empty()) {
            (TagOperation::Upsert, true) => errors.add(
                format!("{path}.value"),
                "is required when the operation is UPSERT",
                "set a CEL expression such as request.method, or set operation: REMOVE",
            ),
            (TagOperation::Remove, false) => {
                errors.add(format!("{path}.value"), "must not be set when the operation is REMOVE", "remove the value");
            }
            _ => {}
        }
    }
}
