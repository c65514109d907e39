//! `when`: conditions of authorization rules.

use federation_crds::istio::authorization_policy::When;
use mesh::model::{AnyNot, Condition, ConditionKey, ConditionValue, StringMatch};

use super::identities::namespace;
use super::sources::InvalidValue;
use super::sources::{RuleReader, any_not, block, port, texts};

/// Compiles one condition.
pub(super) fn read(when: &When, path: &str, reader: &RuleReader<'_>) -> Result<Condition, InvalidValue> {
    let Some(key) = key(&when.key) else {
        return Err((format!("{path}.key"), format!("unknown condition key {:?}", when.key)));
    };
    let values = match &key {
        ConditionKey::SourceIp | ConditionKey::RemoteIp | ConditionKey::DestinationIp => {
            any_not(&when.values, &when.not_values, |value| block(value).map(ConditionValue::Block))
        }
        ConditionKey::DestinationPort => {
            any_not(&when.values, &when.not_values, |value| port(value).map(ConditionValue::Port))
        }
        ConditionKey::SourceNamespace => any_not(&when.values, &when.not_values, namespace).map(as_values),
        ConditionKey::SourcePrincipal => Ok(as_values(reader.principals(&when.values, &when.not_values))),
        ConditionKey::SourceTrustDomain => Ok(as_values(reader.domains(&when.values, &when.not_values))),
        ConditionKey::SourceServiceAccount => Ok(as_values(reader.accounts(&when.values, &when.not_values))),
        _ => Ok(as_values(texts(&when.values, &when.not_values))),
    };
    Ok(Condition { key, values: values.map_err(|why| (format!("{path}.values"), why))? })
}

fn as_values(lists: AnyNot<StringMatch>) -> AnyNot<ConditionValue> {
    let [any, not] = [lists.any, lists.not].map(|list| list.into_iter().map(ConditionValue::Text).collect());
    AnyNot { any, not }
}

fn key(text: &str) -> Option<ConditionKey> {
    if let Some(rest) = text.strip_prefix("request.headers") {
        let name = rest.strip_prefix('[')?.strip_suffix(']')?;
        return (!name.is_empty()).then(|| ConditionKey::Header(name.to_ascii_lowercase()));
    }
    if let Some(rest) = text.strip_prefix("request.auth.claims") {
        let names = rest.strip_prefix('[')?.strip_suffix(']')?;
        let names: Vec<String> = names.split("][").map(str::to_owned).collect();
        return names.iter().all(|name| !name.is_empty()).then_some(ConditionKey::Claim(names));
    }
    Some(match text {
        "source.ip" => ConditionKey::SourceIp,
        "remote.ip" => ConditionKey::RemoteIp,
        "source.namespace" => ConditionKey::SourceNamespace,
        "source.principal" => ConditionKey::SourcePrincipal,
        "source.serviceAccount" => ConditionKey::SourceServiceAccount,
        "source.trustDomain" => ConditionKey::SourceTrustDomain,
        "request.auth.principal" => ConditionKey::RequestPrincipal,
        "request.auth.audiences" => ConditionKey::Audiences,
        "request.auth.presenter" => ConditionKey::Presenter,
        "destination.ip" => ConditionKey::DestinationIp,
        "destination.port" => ConditionKey::DestinationPort,
        "connection.sni" => ConditionKey::Sni,
        _ => return None,
    })
}
