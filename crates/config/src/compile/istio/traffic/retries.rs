//! `retries`.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::OptionalField as _;
use federation_crds::istio::virtual_service::HttpRetry;
use mesh::model::{ObjectRef, RetryCondition, RetryPolicy};

use super::objects::Notes;
use crate::finding::{Finding, codes};
use crate::mesh_config::ROOT_NAMESPACE;
use crate::resolve::Resolved;
use crate::resolve::stage::Stage;

/// Gives every proxy the `defaultHttpRetryPolicy` of MeshConfig.
pub(crate) fn default_retry(resolved: &Resolved<'_>) -> Option<Arc<RetryPolicy>> {
    Arc::unwrap_or_clone(resolved.memo(Stage::Merges, &(), |resolved, (), findings| read_default(resolved, findings)))
}

fn read_default(resolved: &Resolved<'_>, findings: &mut Vec<Finding>) -> Option<Arc<RetryPolicy>> {
    let written = resolved.mesh_config.default_retry.as_ref()?;
    let object =
        Arc::new(ObjectRef { kind: "ConfigMap".into(), namespace: ROOT_NAMESPACE.into(), name: "istio".into() });
    Some(Arc::new(retries(written, "data.mesh.defaultHttpRetryPolicy", &mut Notes { object, findings })))
}

/// The retry policy of a rule. Absent fields are as in the default policy; zero attempts means no retries.
pub(super) fn retries(found: &HttpRetry, path: &str, notes: &mut Notes<'_>) -> RetryPolicy {
    let default = RetryPolicy { configured: true, ..RetryPolicy::default() };
    let mut policy = RetryPolicy {
        attempts: u32::try_from(found.attempts).unwrap_or(0),
        per_try_timeout: found.per_try_timeout.value(),
        backoff: found.backoff.value().unwrap_or(default.backoff),
        avoid_previous: found.retry_ignore_previous_hosts,
        remote_localities: found.retry_remote_localities.unwrap_or(default.remote_localities),
        ..default
    };
    if !found.retry_on.is_empty() {
        (policy.on, policy.statuses) = conditions(&found.retry_on, path, notes);
    }
    policy
}

/// `retryOn`: Envoy's conditions, and status codes.
fn conditions(retry_on: &str, path: &str, notes: &mut Notes<'_>) -> (BTreeSet<RetryCondition>, BTreeSet<u16>) {
    let mut on = BTreeSet::new();
    let mut statuses = BTreeSet::new();
    for word in retry_on.split(',').map(str::trim).filter(|word| !word.is_empty()) {
        if let Ok(status) = word.parse() {
            statuses.insert(status);
            on.insert(RetryCondition::RetriableStatusCodes);
            continue;
        }
        // Istio cannot configure the headers, so the condition never holds there either.
        if word == "retriable-headers" {
            let hint = "list status codes instead, such as 503";
            notes.add(codes::WITHOUT_EFFECT, format!("{path}.retryOn"), "retriable-headers has no effect", hint);
            continue;
        }
        if word == "http3-post-connect-failure" {
            let hint = "remove it: proxies do not use HTTP/3 to reach servers";
            notes.add(codes::WITHOUT_EFFECT, format!("{path}.retryOn"), format!("{word} has no effect"), hint);
        }
        match RetryCondition::parse(word) {
            Some(condition) => {
                on.insert(condition);
            }
            None => notes.not_compiled(format!("{path}.retryOn"), format!("{word:?} is not supported")),
        }
    }
    if on.contains(&RetryCondition::RetriableStatusCodes) && statuses.is_empty() {
        let hint = "list the status codes after it, such as retriable-status-codes,503";
        notes.add(
            codes::WITHOUT_EFFECT,
            format!("{path}.retryOn"),
            "retriable-status-codes is set without any status code",
            hint,
        );
    }
    (on, statuses)
}
