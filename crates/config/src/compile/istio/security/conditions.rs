//! `when`: conditions of authorization rules.

use federation_crds::Parsed;
use federation_crds::istio::authorization_policy::When;
use mesh::model::{AnyNot, Condition, ConditionKey, ConditionValue, StringMatch};

use super::identities::namespace;
use super::sources::{InvalidValue, RuleReader, any_not, texts};

/// Compiles one condition.
pub(super) fn read(when: &When, path: &str, reader: &RuleReader<'_>) -> Result<Condition, InvalidValue> {
    let key = when.key.read().map_err(|why| (format!("{path}.key"), why))?;
    let values = match &key {
        ConditionKey::SourceIp | ConditionKey::RemoteIp | ConditionKey::DestinationIp => {
            any_not(&when.values, &when.not_values, |value| Parsed::new(value).read().map(ConditionValue::Block))
        }
        ConditionKey::DestinationPort => {
            any_not(&when.values, &when.not_values, |value| Parsed::new(value).read().map(ConditionValue::Port))
        }
        ConditionKey::SourceNamespace => {
            any_not(&when.values, &when.not_values, |value| namespace(value)).map(as_values)
        }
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
