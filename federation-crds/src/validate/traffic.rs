//! Rules that Istio's traffic kinds share (`pkg/config/validation` of Istio).

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

use ipnet::IpNet;
use mesh::model::{Pattern, PatternError};

use super::rules::{self, ValidationResult};
use crate::error::{FieldErrors, ValidationError};
use crate::istio::parse_duration;
use crate::istio::virtual_service::{Destination, Percent, PortSelector};
use crate::parsed::{Parsed, Syntax};

/// The maximum length of a regular expression, as in Istio.
const REGEX_MAX: usize = 1024;

/// A duration in Go's format.
impl Syntax for Duration {
    type Error = ValidationError;

    fn from_text(text: &str) -> Result<Self, ValidationError> {
        parse_duration(text).map_err(|message| {
            let unit = |unit: &str| text.strip_suffix(unit).and_then(|number| number.parse::<u32>().ok());
            let hint = match (unit(""), unit("d"), text.strip_prefix('-')) {
                (Some(seconds), _, _) => format!("use {seconds}s for seconds"),
                (_, Some(days), _) => format!("use {}h: hours are the largest unit", 24 * u64::from(days)),
                (_, _, Some(_)) => "remove the minus sign, or omit the field".to_owned(),
                _ => "use numbers and units (h, m, s, ms) without spaces, such as 1m30s".to_owned(),
            };
            ValidationError::new(message, hint)
        })
    }
}

/// A duration of at least a millisecond, in whole milliseconds.
pub(super) fn duration(field: &Parsed<Duration>) -> ValidationResult {
    let duration = field.get().map_err(Clone::clone)?;
    let millis = duration.as_millis();
    rules::ensure(millis > 0, "must be at least 1ms", "use 1ms or more, or omit the field")?;
    let is_whole = duration.subsec_nanos() % 1_000_000 == 0;
    rules::ensure(is_whole, "must be a whole number of milliseconds", format!("use {millis}ms"))
}

/// A [`duration`], or zero in whichever unit.
pub(super) fn duration_or_zero(field: &Parsed<Duration>) -> ValidationResult {
    if field.get() == Ok(&Duration::ZERO) { Ok(()) } else { duration(field) }
}

/// A count that is not negative and fits its 32 bits.
pub(super) fn count(path: impl Into<String>, value: i64, errors: &mut FieldErrors) {
    if u32::try_from(value).is_err() {
        errors.add(path, format!("{value} must be between 0 and {}", u32::MAX), "use a non-negative integer");
    }
}

/// 0 to 100.
pub(super) fn percent(value: &f64) -> ValidationResult {
    let message = format!("{value} must be a percentage from 0 to 100");
    rules::ensure((0.0..=100.0).contains(value), message, "use a number such as 50 or 0.5")
}

/// The `value` of a percentage.
pub(super) fn percentage(percentage: &Percent) -> ValidationResult {
    percent(&percentage.value)
}

/// A DNS name of letters, digits and '-', whose last label is not a number.
pub(super) fn fqdn(value: &str) -> ValidationResult {
    let wrong = |why: &str| {
        let hint = match value.contains([':', '/']) {
            true => "use only the host name, such as api.example.com, without scheme, port or path",
            false => "use a name such as reviews, reviews.shop.svc.cluster.local or api.example.com",
        };
        Err(ValidationError::new(format!("invalid host name {value:?}: {why}"), hint))
    };
    let name = value.strip_suffix('.').unwrap_or(value).to_ascii_lowercase();
    if name.is_empty() || name.len() > 253 {
        return wrong("it must have 1 to 253 characters");
    }
    if !name.split('.').all(|part| rules::label(part).is_ok()) {
        return wrong("expected labels of letters, digits and '-' separated by dots");
    }
    match name.rsplit('.').next() {
        Some(last) if last.bytes().all(|byte| byte.is_ascii_digit()) => wrong("its last label is a number"),
        _ => Ok(()),
    }
}

/// A DNS name, which may begin with a wildcard: `*.example.com`, `*-preview.example.com`.
pub(super) fn wildcard_domain(value: &str) -> ValidationResult {
    match value.strip_prefix('*') {
        Some("") => Ok(()),
        Some(rest) => fqdn(rest.strip_prefix(['.', '-']).unwrap_or(rest)),
        None => fqdn(value),
    }
}

/// Validates a host name or `outbound_.<port>_.<subset>_.<host>`, the SNI of Istio sidecars, which gateways can route
/// by.
pub(super) fn server_name(value: &str) -> ValidationResult {
    match value.split("_.").collect::<Vec<_>>()[..] {
        ["outbound", port, subset, host]
            if port.parse::<u16>().is_ok() && (subset.is_empty() || rules::label_of_any_case(subset).is_ok()) =>
        {
            fqdn(host)
        }
        _ => wildcard_domain(value),
    }
}

const SUBNET_HINT: &str =
    "use a full address, or an address with a prefix length of up to 32 (IPv6: 128): 10.0.0.1, 10.0.0.0/8, fd00::/8";

/// An address, or a range of them.
impl Syntax for IpNet {
    type Error = ValidationError;

    fn from_text(text: &str) -> Result<Self, ValidationError> {
        let range = || text.parse().ok().filter(|_| Self::is_tolerated(text));
        let wrong = || ValidationError::new(format!("{text:?} is not an IP address or a CIDR range"), SUBNET_HINT);
        text.parse::<IpAddr>().ok().map(Self::from).or_else(range).ok_or_else(wrong)
    }

    /// Prefix lengths such as `/+8` and `/008` are accepted, but have no value.
    fn is_tolerated(text: &str) -> bool {
        let Some((address, length)) = text.split_once('/') else { return false };
        matches!((address.parse(), length.parse()), (Ok(address), Ok(length)) if Self::new(address, length).is_ok())
    }
}

/// An address or a range in a traffic kind, whose error gives an example.
pub(super) fn subnet(value: &Parsed<IpNet>) -> ValidationResult {
    let message = format!("{value:?} must be an IP address or a CIDR range, such as 10.0.0.0/8");
    rules::ensure(value.validate().is_ok(), message, SUBNET_HINT)
}

impl Syntax for Pattern {
    type Error = PatternError;

    fn from_text(text: &str) -> Result<Self, PatternError> {
        Self::new(text)
    }
}

/// A regular expression in RE2 syntax.
pub(super) fn regex(value: &Parsed<Pattern>) -> ValidationResult {
    const HINT: &str = "use RE2 syntax: https://github.com/google/re2/wiki/Syntax";
    rules::ensure(!value.is_empty(), "must not be an empty expression", "use .* to match any text")?;
    let hint = "match a prefix, or split the expression into several matches";
    rules::ensure(value.len() <= REGEX_MAX, format!("is longer than {REGEX_MAX} characters"), hint)?;
    match value.get() {
        // The cost is an admission rule.
        Err(error) if !error.is_too_costly() => Err(ValidationError::new(error.to_string(), HINT)),
        _ => Ok(()),
    }
}

/// Labels of a selector.
pub(super) fn labels(path: &str, labels: &BTreeMap<String, String>, errors: &mut FieldErrors) {
    if let Some((key, _)) = labels.iter().find(|(key, value)| key.contains('*') || value.contains('*')) {
        return errors.add(
            format!("{path}[{key:?}]"),
            "wildcards are not supported in labels",
            "use the full label value",
        );
    }
    super::metadata::check_labels(labels, path, errors);
}

/// The kind of object, which decides the allowed values of `exportTo`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ExportToKind {
    /// A ServiceEntry, which may be visible to no namespace (`~`).
    ServiceEntry,
    /// A DestinationRule with a workload selector, which applies to its own namespace only.
    Selective,
    /// Anything else.
    Other,
}

/// `exportTo`: `*`, `.`, or namespaces.
pub(super) fn export_to(namespace: &str, values: &[String], exporter: ExportToKind, errors: &mut FieldErrors) {
    let mut seen = BTreeSet::new();
    for (index, value) in values.iter().enumerate() {
        let path = format!("spec.exportTo[{index}]");
        let own = if value == "." { namespace } else { value };
        if !seen.insert(own) {
            errors.add(&path, format!("{value:?} is listed twice"), "remove one of the two");
        }
        match value.as_str() {
            "." | "*" => {}
            "~" if exporter == ExportToKind::ServiceEntry => {}
            "~" => errors.add(
                &path,
                "~ is allowed only in ServiceEntries",
                "use . to export only to the object's own namespace",
            ),
            other => errors.check(&path, rules::label(other)),
        }
    }
    if values.len() > 1
        && let Some(index) = values.iter().position(|value| value == "*" || value == "~")
    {
        let hint = "* means all namespaces and ~ means none; neither can be combined with other values";
        let path = format!("spec.exportTo[{index}]");
        errors.add(path, format!("{:?} cannot be combined with other values", values[index]), hint);
    }
    if exporter == ExportToKind::Selective && !values.is_empty() && seen != BTreeSet::from([namespace]) {
        let message = "a rule with a workloadSelector can be exported only to its own namespace";
        errors.add("spec.exportTo", message, "set exportTo: [\".\"], or omit the field");
    }
}

/// A destination's host, subset and port.
pub(super) fn destination(path: &str, destination: &Destination, errors: &mut FieldErrors) {
    if destination.host == "*" {
        errors.add(
            format!("{path}.host"),
            "\"*\" is not allowed as a destination",
            "specify one host; other services are reachable without a dedicated rule",
        );
    } else {
        errors.check(format!("{path}.host"), wildcard_domain(&destination.host));
    }
    if !destination.subset.is_empty() {
        errors.check(format!("{path}.subset"), rules::label_of_any_case(&destination.subset));
    }
    if let Some(PortSelector { number }) = &destination.port {
        errors.check(format!("{path}.port.number"), rules::port(*number));
    }
}

/// The `destination` of the route or mirror at `path`.
pub(super) fn required_destination(path: &str, field: &Option<Destination>, errors: &mut FieldErrors) {
    let path = format!("{path}.destination");
    match field {
        Some(found) => destination(&path, found, errors),
        None => errors.add(path, "is required", "add destination: {host: …}"),
    }
}

/// Names of gateways: `mesh`, `<name>`, `<namespace>/<name>`.
pub(super) fn gateways(path: &str, names: &[String], errors: &mut FieldErrors) {
    for (index, name) in names.iter().enumerate() {
        let path = format!("{path}[{index}]");
        match name.split_once('/') {
            None => errors.check(path, fqdn(name)),
            Some((".", gateway)) => errors.check(path, rules::label(gateway)),
            Some((namespace, gateway)) => {
                errors.check(&path, rules::label(namespace));
                errors.check(&path, rules::label(gateway));
            }
        }
    }
}

/// Istio's name of a protocol; if absent it is detected.
pub(super) fn protocol(path: impl Into<String>, value: &str, errors: &mut FieldErrors) {
    const KNOWN: [&str; 14] = [
        "TCP",
        "UDP",
        "GRPC",
        "GRPC-WEB",
        "GRPC-WEB-NO-TLS",
        "HTTP",
        "HTTP_PROXY",
        "HTTP2",
        "HTTPS",
        "TLS",
        "MONGO",
        "REDIS",
        "MYSQL",
        "HBONE",
    ];
    if !value.is_empty() && !KNOWN.contains(&value.to_ascii_uppercase().as_str()) {
        errors.add(path, format!("unknown protocol {value:?}"), format!("use one of {}", KNOWN.join(", ")));
    }
}

/// Whether a header name refers to the authority.
pub(super) fn is_authority(name: &str) -> bool {
    name.eq_ignore_ascii_case(":authority") || name.eq_ignore_ascii_case("host")
}

/// A header name (RFC 9110, 5.1).
pub(super) fn header_name(name: &str) -> ValidationResult {
    let token = |byte: u8| byte.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&byte);
    let hint = "use only the name, such as x-request-id, without a colon or spaces";
    rules::ensure(!name.is_empty() && name.bytes().all(token), format!("invalid header name {name:?}"), hint)
}
