//! Why a pod that should get a sidecar cannot.

use capture_options::AnnotationError;

use crate::names::ISTIO_PROXY_CONFIG;

/// A field of the pod that prevents the injection.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The application has the sidecar's user, so the kernel could not tell their connections apart.
    #[error(
        "{field}: {id} is the sidecar's user, and connections of that user bypass the mesh\nhint: run the application as another user, or label the pod sidecar.istio.io/inject: \"false\""
    )]
    ProxyUser {
        /// The field that sets the user.
        field: String,
        /// The sidecar's user.
        id: i64,
    },
    /// The application has the sidecar's group, by which the kernel knows a sidecar that runs as root.
    #[error(
        "{field}: {id} is the sidecar's group, and with {annotation} connections of that group bypass the mesh\nhint: run the application with another group"
    )]
    ProxyGroup {
        /// The field that sets the group.
        field: String,
        /// The sidecar's group.
        id: i64,
        /// The annotation for which the sidecar runs as root.
        annotation: &'static str,
    },
    /// An annotation for traffic capture is unknown or has an invalid value.
    #[error("metadata.annotations: {0}")]
    Capture(AnnotationError),
    /// Istio's ProxyConfig cannot be read.
    #[error(
        "metadata.annotations[{ISTIO_PROXY_CONFIG}]: {why}\nhint: use a value such as \
         'holdApplicationUntilProxyStarts: true'"
    )]
    ProxyConfig {
        /// What is wrong with it.
        why: String,
    },
    /// An annotation is not a valid quantity.
    #[error(
        "metadata.annotations[{annotation}]: invalid value {value:?}: expected a quantity\nhint: use a value such \
         as 100m for CPU or 64Mi for memory"
    )]
    Quantity {
        /// The annotation's name.
        annotation: &'static str,
        /// The annotation's value.
        value: String,
    },
    /// An annotation is neither true nor false.
    #[error(
        "metadata.annotations[{annotation}]: invalid value {value:?}: expected a boolean\nhint: use \"true\" or \
         \"false\""
    )]
    Boolean {
        /// The annotation's name.
        annotation: &'static str,
        /// The annotation's value.
        value: String,
    },
}
