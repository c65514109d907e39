//! Which pods get a sidecar.

use std::collections::BTreeMap;
use std::fmt;

use k8s_openapi::api::core::v1::{Container, Pod, PodSpec};

use crate::names::{
    CAPTURE_CONTAINER, GATEWAY_CONTAINER, INJECTION_LABEL, ISTIO_INJECT, ISTIO_INJECTION_LABEL, ISTIO_REVISION_LABEL,
    ISTIO_SIDECAR_CONTAINER, SIDECAR_CONTAINER,
};
use crate::overrides::is_placeholder;
use crate::revision::DEFAULT_REVISION;

/// Their pods never get a sidecar: Kubernetes and the mesh must start without the mesh.
pub const SYSTEM_NAMESPACES: [&str; 5] =
    ["isthmus-cni", "isthmus-system", "kube-node-lease", "kube-public", "kube-system"];

/// The namespace of a pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Namespace<'a> {
    /// The name of the namespace.
    pub name: &'a str,
    /// What its labels say.
    pub policy: NamespacePolicy,
}

/// What a namespace's labels say about its pods.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NamespacePolicy {
    /// All of them get a sidecar, except those that decline.
    Enabled,
    /// No pod gets a sidecar.
    Disabled,
    /// Only pods that request a sidecar get one.
    OnRequest,
}

impl NamespacePolicy {
    /// Reads the labels of a namespace. Our label takes precedence, so that a namespace can move from Istio to Isthmus or
    /// back while both are installed. A namespace of another revision is not for the default one.
    pub fn from_labels(labels: &BTreeMap<String, String>) -> Self {
        let value = |label| labels.get(label).map(String::as_str);
        match value(INJECTION_LABEL).or(value(ISTIO_INJECTION_LABEL)) {
            Some("enabled") => Self::Enabled,
            Some(_) => Self::Disabled,
            None if value(ISTIO_REVISION_LABEL) == Some(DEFAULT_REVISION) => Self::Enabled,
            None if labels.contains_key(ISTIO_REVISION_LABEL) => Self::Disabled,
            None => Self::OnRequest,
        }
    }
}

/// Why a pod gets no sidecar.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SkipReason {
    /// The pod already has a sidecar.
    AlreadyInjected,
    /// It has one of Istio, and only one can capture its connections.
    IstioSidecar,
    /// It shares the node's network.
    HostNetwork,
    /// It is for Windows.
    Windows,
    /// It only shows a pod that the kubelet runs from a file.
    MirrorPod,
    /// Its namespace never gets sidecars.
    SystemNamespace,
    /// A namespace label disables injection.
    NamespaceDisabled,
    /// A pod label or annotation disables injection.
    Declined,
    /// The same, with a value such as `no` that Istio would ignore.
    DeclinedByOtherValue,
    /// Neither the namespace nor the pod asks for a sidecar.
    NotRequested,
}

impl fmt::Display for SkipReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::AlreadyInjected => "it already has a sidecar",
            Self::IstioSidecar => "it has an Istio sidecar",
            Self::HostNetwork => "it uses the host's network",
            Self::Windows => "it runs on Windows",
            Self::MirrorPod => "it is the mirror of a static pod",
            Self::SystemNamespace => "pods in its namespace never get a sidecar",
            Self::NamespaceDisabled => "a label on its namespace disables injection",
            Self::Declined | Self::DeclinedByOtherValue => "sidecar.istio.io/inject disables injection",
            Self::NotRequested => "injection is not enabled on the pod or its namespace",
        })
    }
}

impl SkipReason {
    /// A warning for the pod's owner, who may expect a sidecar.
    pub fn warning(self) -> Option<&'static str> {
        match self {
            Self::DeclinedByOtherValue => Some(
                "the pod gets no sidecar because of sidecar.istio.io/inject; use \"false\" for this, because Istio \
                 ignores other values",
            ),
            _ => None,
        }
    }
}

/// Why the pod stays as it is; `None` if it gets a sidecar.
pub(crate) fn skip_reason(pod: &Pod, namespace: Namespace<'_>) -> Option<SkipReason> {
    if SYSTEM_NAMESPACES.contains(&namespace.name) {
        return Some(SkipReason::SystemNamespace);
    }
    unsuitable(pod).or(match (namespace.policy, request(pod)) {
        (NamespacePolicy::Disabled, _) => Some(SkipReason::NamespaceDisabled),
        (_, Request::Decline(reason)) => Some(reason),
        (NamespacePolicy::OnRequest, Request::None | Request::Invalid(_)) => Some(SkipReason::NotRequested),
        (_, Request::Sidecar) | (NamespacePolicy::Enabled, _) => None,
    })
}

/// Whether a pod has our sidecar. A label cannot tell: `kubectl debug --copy-to` copies the containers without the labels.
pub fn has_sidecar(pod: &Pod) -> bool {
    sidecar_of(pod).is_some()
}

/// The value of an environment variable of the pod's sidecar.
pub fn sidecar_variable<'a>(pod: &'a Pod, name: &str) -> Option<&'a str> {
    sidecar_of(pod)?.env.as_ref()?.iter().rfind(|variable| variable.name == name)?.value.as_deref()
}

fn sidecar_of(pod: &Pod) -> Option<&Container> {
    let mut containers = pod.spec.iter().flat_map(|spec| spec.init_containers.iter().flatten().chain(&spec.containers));
    containers.find(|container| container.name == SIDECAR_CONTAINER)
}

/// Pods in which a sidecar cannot work, even if one is requested.
fn unsuitable(pod: &Pod) -> Option<SkipReason> {
    let spec = pod.spec.as_ref()?;
    let containers = spec.init_containers.iter().flatten().chain(&spec.containers);
    let names: Vec<&str> =
        containers.filter(|container| !is_placeholder(container)).map(|container| container.name.as_str()).collect();
    if [SIDECAR_CONTAINER, CAPTURE_CONTAINER, GATEWAY_CONTAINER].iter().any(|own| names.contains(own)) {
        return Some(SkipReason::AlreadyInjected);
    }
    if names.contains(&ISTIO_SIDECAR_CONTAINER) {
        return Some(SkipReason::IstioSidecar);
    }
    if spec.host_network == Some(true) {
        return Some(SkipReason::HostNetwork);
    }
    if is_for_windows(spec) {
        return Some(SkipReason::Windows);
    }
    let annotations = pod.metadata.annotations.as_ref();
    annotations.is_some_and(|all| all.contains_key("kubernetes.io/config.mirror")).then_some(SkipReason::MirrorPod)
}

/// Most Windows pods select their nodes and do not set `spec.os`.
fn is_for_windows(spec: &PodSpec) -> bool {
    let selected = |label: &str| spec.node_selector.as_ref()?.get(label);
    let named = [spec.os.as_ref().map(|os| &os.name), selected("kubernetes.io/os"), selected("beta.kubernetes.io/os")];
    named.into_iter().flatten().any(|os| os == "windows")
}

/// What the pod itself says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Request<'a> {
    None,
    Sidecar,
    Decline(SkipReason),
    /// The value has no meaning, so the namespace decides.
    Invalid(&'a str),
}

/// What the label of a pod must say for a sidecar.
pub(crate) const AFFIRMATIONS: [&str; 4] = ["true", "yes", "y", "on"];

/// Values that clearly decline a sidecar, in any case. Istio knows only `false`, but released versions honoured these too.
const NEGATIONS: [&str; 7] = ["false", "f", "no", "n", "off", "0", "disabled"];

/// As in Istio, the label overrides the annotation.
fn request(pod: &Pod) -> Request<'_> {
    let maps = [&pod.metadata.labels, &pod.metadata.annotations];
    match maps.into_iter().flatten().find_map(|members| members.get(ISTIO_INJECT)).map(String::as_str) {
        None | Some("") => Request::None,
        Some("false") => Request::Decline(SkipReason::Declined),
        Some(value) if AFFIRMATIONS.contains(&value) => Request::Sidecar,
        Some(value) if NEGATIONS.iter().any(|negation| value.eq_ignore_ascii_case(negation)) => {
            Request::Decline(SkipReason::DeclinedByOtherValue)
        }
        Some(value) => Request::Invalid(value),
    }
}

/// A warning if the pod's `sidecar.istio.io/inject` has no meaning.
pub(crate) fn invalid_request(pod: &Pod) -> Option<String> {
    let Request::Invalid(value) = request(pod) else { return None };
    Some(format!("{ISTIO_INJECT}: ignored invalid value {value:?}: expected \"true\" or \"false\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decide(namespace: &str, labels: &str, pod: &str) -> Option<SkipReason> {
        let labels: BTreeMap<String, String> = serde_saphyr::from_str(labels).unwrap();
        let pod: Pod = serde_saphyr::from_str(pod).unwrap();
        skip_reason(&pod, Namespace { name: namespace, policy: NamespacePolicy::from_labels(&labels) })
    }

    #[test]
    fn labels_of_namespace_and_pod_decide() {
        use SkipReason::{Declined, NamespaceDisabled, NotRequested};
        const NONE: &str = "{}";
        const FOR: &str = "{metadata: {labels: {sidecar.istio.io/inject: 'true'}}}";
        const AGAINST: &str = "{metadata: {labels: {sidecar.istio.io/inject: 'false'}}}";
        const ANNOTATED: &str = "{metadata: {annotations: {sidecar.istio.io/inject: 'false'}}}";
        const BOTH: &str =
            "{metadata: {labels: {sidecar.istio.io/inject: 'on'}, annotations: {sidecar.istio.io/inject: 'no'}}}";
        let cases = [
            ("{}", NONE, Some(NotRequested)),
            ("{}", FOR, None),
            ("{}", AGAINST, Some(Declined)),
            ("{}", BOTH, None),
            ("{istio-injection: enabled}", NONE, None),
            ("{istio-injection: enabled}", AGAINST, Some(Declined)),
            ("{istio-injection: enabled}", ANNOTATED, Some(Declined)),
            ("{istio-injection: disabled}", FOR, Some(NamespaceDisabled)),
            ("{isthmus.dev/injection: enabled}", NONE, None),
            ("{isthmus.dev/injection: enabled, istio-injection: disabled}", NONE, None),
            ("{isthmus.dev/injection: disabled, istio-injection: enabled}", NONE, Some(NamespaceDisabled)),
            ("{istio.io/rev: canary}", FOR, Some(NamespaceDisabled)),
        ];
        for (labels, pod, expected) in cases {
            assert_eq!(decide("shop", labels, pod), expected, "{labels} {pod}");
            assert_eq!(decide("kube-system", labels, pod), Some(SkipReason::SystemNamespace));
        }
    }

    #[test]
    fn pods_for_which_a_sidecar_cannot_work_never_get_one() {
        let cases = [
            ("{spec: {hostNetwork: true, containers: []}}", SkipReason::HostNetwork),
            ("{spec: {os: {name: windows}, containers: []}}", SkipReason::Windows),
            ("{spec: {nodeSelector: {kubernetes.io/os: windows}, containers: []}}", SkipReason::Windows),
            ("{spec: {containers: [{name: istio-proxy}]}}", SkipReason::IstioSidecar),
            ("{spec: {containers: [{name: isthmus-sidecar}]}}", SkipReason::AlreadyInjected),
            ("{spec: {initContainers: [{name: isthmus-capture}], containers: []}}", SkipReason::AlreadyInjected),
            (
                "{metadata: {annotations: {kubernetes.io/config.mirror: x}}, spec: {containers: []}}",
                SkipReason::MirrorPod,
            ),
        ];
        for (pod, expected) in cases {
            assert_eq!(decide("shop", "{istio-injection: enabled}", pod), Some(expected), "{pod}");
        }
    }
}
