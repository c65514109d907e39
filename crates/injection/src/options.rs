//! The injector's options.

use crate::resources::Resources;
use crate::revision::Revision;

/// User and group of the sidecar. The kernel does not capture connections of this user.
pub const PROXY_USER: i64 = 1337;

/// What the added containers are made of.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// The image with the program `isthmus-sidecar`.
    pub image: String,
    /// `Always`, `IfNotPresent` or `Never`; `None`: as Kubernetes chooses by the image's tag.
    pub image_pull_policy: Option<String>,
    /// Whether the cluster has native sidecars: Kubernetes 1.29 and later. A pod's annotation can choose otherwise.
    pub native_sidecar: bool,
    /// Default resources, for pods without resource annotations.
    pub resources: Resources,
    /// Who sets up the capture.
    pub capture: Capture,
    /// Whose agents the sidecar uses; `None`: the default ones.
    pub revision: Option<Revision>,
}

/// Who has the kernel hand a pod's connections to its sidecar.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Capture {
    /// A container of the pod, with `NET_ADMIN`.
    InitContainer,
    /// The CNI plugin of the node. The pod needs no privilege.
    Cni,
}

impl Options {
    /// Native sidecars with the default resources.
    pub fn new(image: impl Into<String>) -> Self {
        Self {
            image: image.into(),
            image_pull_policy: None,
            native_sidecar: true,
            resources: Resources::default(),
            capture: Capture::InitContainer,
            revision: None,
        }
    }
}
