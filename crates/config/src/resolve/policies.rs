//! Policy to pods. A policy applies only to workloads of its own namespace, unless it is in the root namespace.

use std::collections::BTreeSet;

use federation_crds::Manifest;
use federation_crds::istio::{PolicyTargetReference, WorkloadSelector};
use federation_crds::rate_limit_policy::ROUTE_TARGETS;
use mesh::model::{Labels, ObjectRef, Workload};

use super::addresses::own_workload_key;
use super::gateway_api::GATEWAY_NAME_LABEL;
use super::gateway_labels::is_labelled_as_gateway;
use super::gateways::Gateways;
use super::store::Store;
use crate::finding::{Finding, codes};
use crate::object::{self, IMPLIED_LABEL, namespace_of_key};

/// The workloads that a policy applies to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Selection {
    /// Workloads with all these labels, in one namespace or (`None`) in all.
    Labels { namespace: Option<String>, labels: Labels },
    /// These workloads, by `<namespace>/<pod>`.
    Pods(BTreeSet<String>),
}

/// How specific a selection is. Of the kinds that apply only one object to a workload, the most specific one wins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Level {
    Workload,
    Namespace,
    Mesh,
}

/// The selector and targets of a policy, as they are written.
#[derive(Default)]
pub(crate) struct Targets<'a> {
    pub(crate) labels: Option<&'a Labels>,
    pub(crate) target_ref: Option<&'a PolicyTargetReference>,
    pub(crate) target_refs: &'a [PolicyTargetReference],
    /// Whether a selector in the root namespace selects workloads of other namespaces.
    pub(crate) root_selector: RootSelector,
}

/// What a selector means in the root namespace. Istio's kinds differ.
#[derive(Default, Clone, Copy)]
pub(crate) enum RootSelector {
    #[default]
    AllNamespaces,
    OwnNamespace,
    Nothing,
}

impl Selection {
    /// Whether a workload (`key` is `<namespace>/<pod>`) is selected.
    pub(crate) fn selects(&self, key: &str, workload: &Workload) -> bool {
        match self {
            Self::Labels { labels, .. } => {
                self.may_be_in(workload) && labels.iter().all(|(key, value)| has_label(workload, key, value))
            }
            Self::Pods(pods) => pods.contains(key),
        }
    }

    /// Whether a workload is in a namespace in which labels select.
    pub(crate) fn may_be_in(&self, workload: &Workload) -> bool {
        let Self::Labels { namespace, .. } = self else { return false };
        namespace.as_deref().is_none_or(|namespace| namespace == workload.namespace.as_str())
    }

    pub(crate) fn level(&self) -> Level {
        match self {
            Self::Labels { namespace: None, labels } if labels.is_empty() => Level::Mesh,
            Self::Labels { labels, .. } if labels.is_empty() => Level::Namespace,
            _ => Level::Workload,
        }
    }
}

pub(super) fn has_label(workload: &Workload, key: &str, value: &str) -> bool {
    match workload.labels.get(key) {
        Some(own) => own == value,
        None => (key, value) == IMPLIED_LABEL && !is_labelled_as_gateway(&workload.labels),
    }
}

impl<'a> Targets<'a> {
    /// `None` if the kind configures no workloads.
    pub(super) fn of(manifest: &'a Manifest) -> Option<Self> {
        let labels = |selector: &'a Option<WorkloadSelector>| selector.as_ref().map(|it| &it.match_labels);
        let of_policy = |selector, target_ref: Option<&'a _>, target_refs| Self {
            labels: labels(selector),
            target_ref,
            target_refs,
            root_selector: RootSelector::AllNamespaces,
        };
        Some(match manifest {
            Manifest::AuthorizationPolicy(it) => {
                of_policy(&it.spec.selector, it.spec.target_ref.as_ref(), &it.spec.target_refs)
            }
            Manifest::RequestAuthentication(it) => {
                of_policy(&it.spec.selector, it.spec.target_ref.as_ref(), &it.spec.target_refs)
            }
            Manifest::RateLimitPolicy(it) => of_policy(&it.spec.selector, None, &it.spec.target_refs),
            Manifest::ResponsePolicy(it) => of_policy(&it.spec.selector, None, &it.spec.target_refs),
            Manifest::Telemetry(it) => Self {
                root_selector: RootSelector::OwnNamespace,
                ..of_policy(&it.spec.selector, it.spec.target_ref.as_ref(), &it.spec.target_refs)
            },
            Manifest::PeerAuthentication(it) => {
                Self { labels: labels(&it.spec.selector), root_selector: RootSelector::Nothing, ..Self::default() }
            }
            Manifest::Sidecar(it) => {
                let labels = it.spec.workload_selector.as_ref().map(|selector| &selector.labels);
                Self { labels, root_selector: RootSelector::OwnNamespace, ..Self::default() }
            }
            _ => return None,
        })
    }
}

impl Store {
    /// The workloads of a policy. A missing target selects nothing and is a finding.
    pub(crate) fn selection(
        &self,
        targets: &Targets<'_>,
        origin: &ObjectRef,
        findings: &mut Vec<Finding>,
    ) -> Selection {
        let single = targets.target_ref.map(|target| ("spec.targetRef".to_owned(), target));
        let several = targets.target_refs.iter().enumerate();
        let several = several.map(|(index, target)| (format!("spec.targetRefs[{index}]"), target));
        let named: Vec<_> = single.into_iter().chain(several).collect();
        let own = origin.namespace.as_str();
        if named.is_empty() {
            let labels = targets.labels.cloned().unwrap_or_default();
            return match targets.root_selector {
                RootSelector::Nothing if own == self.mesh_config.root_namespace && !labels.is_empty() => {
                    Selection::Pods(BTreeSet::new())
                }
                RootSelector::OwnNamespace if !labels.is_empty() => {
                    Selection::Labels { namespace: Some(own.to_owned()), labels }
                }
                _ => Selection::Labels {
                    namespace: (own != self.mesh_config.root_namespace).then(|| own.to_owned()),
                    labels,
                },
            };
        }
        let mut pods = BTreeSet::new();
        for (path, target) in named {
            let mut note = |code, message: String, hint: &str| {
                findings.push(object::finding(origin, path.as_str(), code, message).hint(hint));
            };
            let found = self.pods_of(own, target).unwrap_or_else(|(code, message, hint)| {
                note(code, message, hint);
                Vec::new()
            });
            let (near, far): (Vec<_>, Vec<_>) = found
                .into_iter()
                .partition(|pod| own == self.mesh_config.root_namespace || namespace_of_key(pod) == own);
            if let Some(other) = far.first().map(|pod| namespace_of_key(pod)) {
                let message = format!("the policy does not apply to the pods of {} in namespace {other}", target.name);
                let hint = format!("create the policy in namespace {other}, with a selector for the gateway's pods");
                note(codes::TARGET_IN_OTHER_NAMESPACE, message, &hint);
            }
            pods.extend(near);
        }
        Selection::Pods(pods)
    }

    /// The pods of a target in `namespace`, or code, message and hint of a finding.
    fn pods_of(
        &self,
        namespace: &str,
        target: &PolicyTargetReference,
    ) -> Result<Vec<String>, (crate::finding::Code, String, &'static str)> {
        let name = format!("{namespace}/{}", target.name);
        let found = match (target.group.as_str(), target.kind.as_str()) {
            ("" | "core", "Service") => name.parse().ok().and_then(|name: mesh::model::ServiceName| {
                let endpoints = self.services_with_endpoints().get(&name)?.endpoints.iter();
                Some(endpoints.filter_map(|endpoint| own_workload_key(name.namespace(), endpoint)).collect())
            }),
            ("gateway.networking.k8s.io", "Gateway") => {
                let labelled = self
                    .workloads_in(namespace)
                    .filter(|(_, it)| it.labels.get(GATEWAY_NAME_LABEL) == Some(&target.name));
                let gateways = Gateways::of(self);
                let served = gateways.pods_of_api_gateway(&name);
                let pods: Vec<_> = labelled.map(|it| it.0).chain(served.into_iter().flatten()).cloned().collect();
                if served.is_none() && pods.is_empty() {
                    let hint = "put the policy into the Gateway's namespace, and check the Gateway's name and class";
                    return Err((codes::REFERENCED_RESOURCE_NOT_FOUND, format!("Gateway {name} not found"), hint));
                }
                Some(pods)
            }
            ("gateway.networking.k8s.io", "GatewayClass") => {
                let gateways = Gateways::of(self);
                let Some(pods) = gateways.pods_of_class(&target.name) else {
                    let message = format!("Isthmus serves no Gateway of the class {}", target.name);
                    return Err((codes::OBJECT_WITHOUT_EFFECT, message, "target the class of your Gateways"));
                };
                Some(pods.cloned().collect())
            }
            ("networking.istio.io", "Gateway") => {
                Gateways::of(self).get(&name).map(|gateway| gateway.pods.iter().cloned().collect())
            }
            // The policy becomes part of the route's rules.
            route if ROUTE_TARGETS.contains(&route) => Some(Vec::new()),
            _ => {
                let message = format!("{} is not supported as a policy target", target.kind);
                let hint = "target a Service or a Gateway, or select workloads by their labels";
                return Err((codes::OBJECT_WITHOUT_EFFECT, message, hint));
            }
        };
        found.ok_or_else(|| (codes::REFERENCED_RESOURCE_NOT_FOUND, format!("{} {name} not found", target.kind), ""))
    }
}
