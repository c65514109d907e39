//! The answer to one question of the API server.

use injection::{Decision, Namespace, NamespacePolicy, Options, inject};
use k8s_openapi::api::core::v1::Pod;
use kube::core::DynamicObject;
use kube::core::admission::{AdmissionRequest, AdmissionResponse, AdmissionReview, Operation};

/// The question is none. The API server shows the text to whoever created the pod.
#[derive(Debug, thiserror::Error)]
pub(super) enum ReviewError {
    /// The body is no review.
    #[error(
        "the body is no AdmissionReview that can be read: {0}\nhint: the webhook's configuration must send admission.k8s.io/v1"
    )]
    Malformed(#[source] serde_json::Error),
    /// The review has no request.
    #[error("the AdmissionReview has no request\nhint: only API servers call this webhook")]
    NoRequest,
    /// The patch cannot be written.
    #[error("the patch cannot be written: {0}")]
    Patch(#[source] kube::core::admission::SerializePatchError),
}

/// Decides about the pod of a review. Whatever is no new pod is allowed as it is.
pub(super) fn review(
    body: &[u8],
    policy: NamespacePolicy,
    options: &Options,
) -> Result<AdmissionReview<DynamicObject>, ReviewError> {
    let review: AdmissionReview<Pod> = serde_json::from_slice(body).map_err(ReviewError::Malformed)?;
    let request: AdmissionRequest<Pod> = review.try_into().map_err(|_| ReviewError::NoRequest)?;
    let allowed = AdmissionResponse::from(&request);
    let Some(pod) = request.object.as_ref().filter(|_| request.operation == Operation::Create) else {
        return Ok(allowed.into_review());
    };
    let namespace = request.namespace.as_deref().or(pod.metadata.namespace.as_deref()).unwrap_or_default();
    let name = pod.metadata.name.as_deref().or(pod.metadata.generate_name.as_deref()).unwrap_or_default();
    let response = match inject(pod, Namespace { name: namespace, policy }, options) {
        Decision::Inject(injection) => {
            tracing::info!(namespace, pod = name, "a pod gets a sidecar");
            let mut injected = allowed.with_patch(injection.patch).map_err(ReviewError::Patch)?;
            injected.warnings = (!injection.warnings.is_empty()).then_some(injection.warnings);
            injected
        }
        Decision::Skip(reason) => {
            tracing::debug!(namespace, pod = name, %reason, "a pod gets no sidecar");
            allowed
        }
        Decision::Refuse(refusal) => {
            tracing::warn!(namespace, pod = name, %refusal, "a pod is refused");
            allowed.deny(refusal)
        }
    };
    Ok(response.into_review())
}
