//! `defaultHttpRetryPolicy`.

use federation_crds::istio::virtual_service::HttpRetry;
use mesh::model::RetryCondition;
use serde_json::{Map, Value};

use super::field_reader::{FieldReader, InvalidField};

const FIELDS: [&str; 6] =
    ["attempts", "perTryTimeout", "retryOn", "retryRemoteLocalities", "retryIgnorePreviousHosts", "backoff"];

/// A misspelled `attempts` would turn all retries off, so an unknown field keeps the default.
pub(super) fn read(value: &Value, path: &str, reader: &mut FieldReader) -> Option<HttpRetry> {
    if value.as_object().into_iter().flat_map(Map::keys).any(|name| !FIELDS.contains(&name.as_str())) {
        reader.only_members(path, value, &FIELDS);
        return None;
    }

    let retry: HttpRetry = reader.typed(path, value)?;
    reader.checked(path, check(&retry)).map(|()| retry)
}

fn check(retry: &HttpRetry) -> Result<(), InvalidField> {
    if u32::try_from(retry.attempts).is_err() {
        return Err(("attempts", format!("invalid number of retries {}", retry.attempts), "use 0 or more"));
    }

    for (field, duration) in [("perTryTimeout", &retry.per_try_timeout), ("backoff", &retry.backoff)] {
        if let Some(why) = duration.as_ref().filter(|text| !text.is_empty()).and_then(|it| it.get().err()) {
            return Err((field, why.to_string(), "use a number with a unit, such as 2s"));
        }
    }

    let is_known = |word: &&str| {
        ["", "retriable-headers"].contains(word) || word.parse::<u16>().is_ok() || RetryCondition::parse(word).is_some()
    };
    match retry.retry_on.split(',').map(str::trim).find(|word| !is_known(word)) {
        Some(word) => {
            Err(("retryOn", format!("{word:?} is not supported"), "use a condition such as 5xx, or a status"))
        }
        None => Ok(()),
    }
}
