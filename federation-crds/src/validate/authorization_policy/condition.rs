//! Conditions of an AuthorizationPolicy.

use ipnet::IpNet;
use mesh::model::ConditionKey;

use super::values::account;
use crate::error::{FieldErrors, ValidationError};
use crate::istio::authorization_policy::When;
use crate::parsed::{Parsed, Syntax};
use crate::suggest;
use crate::validate::target::no_empty;
use crate::validate::traffic::header_name;

/// Keys without a parameter.
const KEYS: [(&str, ConditionKey); 12] = [
    ("source.ip", ConditionKey::SourceIp),
    ("remote.ip", ConditionKey::RemoteIp),
    ("source.namespace", ConditionKey::SourceNamespace),
    ("source.principal", ConditionKey::SourcePrincipal),
    ("source.serviceAccount", ConditionKey::SourceServiceAccount),
    ("source.trustDomain", ConditionKey::SourceTrustDomain),
    ("request.auth.principal", ConditionKey::RequestPrincipal),
    ("request.auth.audiences", ConditionKey::Audiences),
    ("request.auth.presenter", ConditionKey::Presenter),
    ("destination.ip", ConditionKey::DestinationIp),
    ("destination.port", ConditionKey::DestinationPort),
    ("connection.sni", ConditionKey::Sni),
];

pub(super) fn check(when: &When, path: &str, errors: &mut FieldErrors) {
    let Ok(key) = when.key.get() else {
        return errors.check(format!("{path}.key"), when.key.validate());
    };
    if when.values.is_empty() && when.not_values.is_empty() {
        errors.add(
            path,
            format!("at least one of values and notValues is required for the key {}", &*when.key),
            "add values: […]",
        );
    }
    for (field, values) in [("values", &when.values), ("notValues", &when.not_values)] {
        let path = format!("{path}.{field}");
        match key {
            ConditionKey::SourceIp | ConditionKey::RemoteIp | ConditionKey::DestinationIp => {
                errors.check_each(&path, values, |text: &str| Parsed::<IpNet>::new(text).validate());
            }
            ConditionKey::DestinationPort => errors.check_each(&path, values, u16::from_text),
            ConditionKey::SourceServiceAccount => errors.check_each(&path, values, account),
            _ => no_empty(values, &path, errors),
        }
    }
}

impl Syntax for ConditionKey {
    type Error = ValidationError;

    fn from_text(key: &str) -> Result<Self, ValidationError> {
        if let Some((_, known)) = KEYS.into_iter().find(|(name, _)| *name == key) {
            return Ok(known);
        }
        let wrong = |message: &str, hint: &str| Err(ValidationError::new(format!("{key:?} {message}"), hint));
        if key.starts_with("experimental.envoy.filters.") {
            return wrong("reads Envoy filter metadata, which Isthmus does not support", "use a header or a claim");
        }
        match key.strip_suffix(']').and_then(|rest| rest.split_once('[')) {
            Some(("request.headers", name)) if !name.is_empty() => {
                let lower = name.to_ascii_lowercase();
                if !matches!(lower.as_str(), ":authority" | ":method" | ":path" | ":scheme") {
                    header_name(name)?;
                }
                Ok(Self::Header(lower))
            }
            Some(("request.auth.claims", names)) => {
                let names: Vec<String> = names.split("][").map(str::to_owned).collect();
                if names.iter().all(|name| !name.is_empty() && !name.contains(['[', ']'])) {
                    Ok(Self::Claim(names))
                } else {
                    wrong("must be request.auth.claims[name], nested as [a][b]", "put a name in each pair of brackets")
                }
            }
            _ => match key {
                "request.headers" | "request.auth.claims" => {
                    wrong("must have a name in brackets, such as [x-user]", &format!("use {key}[name]"))
                }
                "destination.namespace" => {
                    wrong("is replaced by metadata.namespace", "create the policy in that namespace")
                }
                _ if key.starts_with("destination.labels") => {
                    wrong("is replaced by spec.selector", "put the labels in spec.selector.matchLabels")
                }
                _ => wrong("is not a supported condition key", &suggest::hint(key, KEYS.map(|(name, _)| name))),
            },
        }
    }
}
