//! The injector's options.

use std::collections::BTreeMap;

use crate::resources::Resources;
use crate::revision::Revision;

/// The default user and group of the sidecar.
pub const PROXY_USER: i64 = 1337;
/// OpenShift's annotation of a namespace with the users that its pods may have: `<first>/<count>` or `<first>-<last>`.
const USER_RANGE: &str = "openshift.io/sa.scc.uid-range";

/// The sidecar's user in a namespace with these annotations, if OpenShift assigns its users. Applications get the first
/// user of the range, so the sidecar takes the last, as in Istio.
pub fn assigned_proxy_user(annotations: &BTreeMap<String, String>) -> Option<i64> {
    let range = annotations.get(USER_RANGE)?;
    let (first, second) = range.split_once(['/', '-'])?;
    let (first, second) = (i64::from(first.parse::<i32>().ok()?), i64::from(second.parse::<i32>().ok()?));
    let last = if range.contains('/') { first + second - 1 } else { second };
    (first < last && last <= i64::from(i32::MAX)).then_some(last)
}

/// What the added containers are made of.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// The image with the program `isthmus-sidecar`.
    pub image: String,
    /// `Always`, `IfNotPresent` or `Never`; `None`: as Kubernetes chooses by the image's tag.
    pub image_pull_policy: Option<String>,
    /// Names of Secrets with which to pull the image.
    pub image_pull_secrets: Vec<String>,
    /// User and group of the sidecar. The kernel does not capture connections of this user.
    pub proxy_user: i64,
    /// Whether the cluster has native sidecars: Kubernetes 1.29 and later. A pod's annotation can choose otherwise.
    pub native_sidecar: bool,
    /// Default resources, for pods without resource annotations.
    pub resources: Resources,
    /// Who sets up the capture.
    pub capture: Capture,
    /// Whose agents the sidecar uses; `None`: the default ones.
    pub revision: Option<Revision>,
    /// MeshConfig's `enablePrometheusMerge`. A pod's annotation can choose otherwise.
    pub merge_metrics: bool,
    /// MeshConfig's `defaultConfig.terminationDrainDuration`. A pod's annotation can choose otherwise.
    pub drain: Option<std::time::Duration>,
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
            image_pull_secrets: Vec::new(),
            proxy_user: PROXY_USER,
            native_sidecar: true,
            resources: Resources::default(),
            capture: Capture::InitContainer,
            revision: None,
            merge_metrics: true,
            drain: None,
        }
    }
}
