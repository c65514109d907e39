//! The answer to one question of the API server.

use injection::{Decision, Namespace, NamespacePolicy, Options, inject};
use k8s_openapi::api::core::v1::Pod;
use kube::core::DynamicObject;
use kube::core::admission::{AdmissionRequest, AdmissionResponse, AdmissionReview, Operation};

/// The request is not a valid review. The API server shows the message to the user who created the pod.
#[derive(Debug, thiserror::Error)]
pub(super) enum ReviewError {
    /// The body is not a review.
    #[error(
        "the request body is not a valid AdmissionReview: {0}\nhint: the webhook configuration must use \
         admission.k8s.io/v1"
    )]
    Malformed(#[source] serde_json::Error),
    /// The review has no request.
    #[error("the AdmissionReview has no request\nhint: this webhook is meant to be called only by the API server")]
    NoRequest,
    /// The patch cannot be written.
    #[error("cannot encode the patch: {0}")]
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
    let mut allowed = AdmissionResponse::from(&request);
    let Some(pod) = request.object.as_ref().filter(|_| request.operation == Operation::Create) else {
        return Ok(allowed.into_review());
    };
    let namespace = request.namespace.as_deref().or(pod.metadata.namespace.as_deref()).unwrap_or_default();
    let name = pod.metadata.name.as_deref().or(pod.metadata.generate_name.as_deref()).unwrap_or_default();
    let response = match inject(pod, Namespace { name: namespace, policy }, options) {
        Decision::Inject(injection) => {
            tracing::info!(namespace, pod = name, "injecting a sidecar into a pod");
            let mut injected = allowed.with_patch(injection.patch).map_err(ReviewError::Patch)?;
            injected.warnings = (!injection.warnings.is_empty()).then_some(injection.warnings);
            injected
        }
        Decision::Skip(reason) => {
            tracing::debug!(namespace, pod = name, %reason, "skipping sidecar injection for a pod");
            allowed.warnings = reason.warning().map(|warning| vec![warning.to_owned()]);
            allowed
        }
        Decision::Refuse(refusal) => {
            tracing::warn!(namespace, pod = name, %refusal, "rejected a pod");
            allowed.deny(refusal)
        }
    };
    Ok(response.into_review())
}
