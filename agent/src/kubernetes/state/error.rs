//! How reading and writing the Secrets fails.

use std::time::Duration;

use identity::files::FileError;
use mesh::model::SYSTEM_NAMESPACE;

/// Timeout for one API server request.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Why a file and its Secret are not in sync.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SecretsError {
    #[error("the API server did not respond within {} s", TIMEOUT.as_secs())]
    TimedOut,
    #[error(
        "the agent is not allowed to {0} Secrets in {SYSTEM_NAMESPACE}\nhint: `hubctl join-cluster` grants the \
         required role to the agent's service account"
    )]
    Forbidden(&'static str),
    #[error("the API server failed to {0} a Secret")]
    Api(&'static str, #[source] Box<kube::Error>),
    #[error(
        "the Secret {SYSTEM_NAMESPACE}/{secret} is damaged: {why}\nhint: restore it from a backup; if you delete it, \
         the agent can accept announcements that are older than those it has already seen"
    )]
    Damaged { secret: String, why: String },
    #[error("another agent of this cluster has written the file")]
    Superseded,
    #[error("the file is too large ({0} bytes)")]
    TooLarge(usize),
    #[error("cannot access the agent's files")]
    File(#[from] FileError),
}

impl SecretsError {
    /// Whether it is about the API server and not about what is stored.
    pub(super) fn may_pass(&self) -> bool {
        matches!(self, Self::TimedOut | Self::Forbidden(_) | Self::Api(..))
    }

    /// Whether the Secret is not as it was last seen.
    pub(super) fn is_conflict(&self) -> bool {
        let Self::Api(_, error) = self else { return false };
        let kube::Error::Api(status) = error.as_ref() else { return false };
        status.is_conflict() || status.is_already_exists() || status.is_not_found()
    }
}

/// The answer to a request, if it comes in time.
pub(super) async fn within<T>(
    request: impl Future<Output = kube::Result<T>>,
    action: &'static str,
) -> Result<T, SecretsError> {
    match tokio::time::timeout(TIMEOUT, request).await {
        Ok(Ok(answer)) => Ok(answer),
        Ok(Err(kube::Error::Api(status))) if status.is_forbidden() => Err(SecretsError::Forbidden(action)),
        Ok(Err(error)) => Err(SecretsError::Api(action, Box::new(error))),
        Err(_) => Err(SecretsError::TimedOut),
    }
}
