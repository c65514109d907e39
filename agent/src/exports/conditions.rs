//! The status of a ServiceExport: shown under `/debug/exports`, and on Kubernetes written to the object.

use api::trust::{Export, Group};
use config::local::{AddressOwner, ExportedHost, HostStatus};
use config::{InvalidExport, LocalCluster};
use mesh::model::{ClusterExport, ServiceName, merge_exports};

use super::global_positions::{NO_POSITION, PER_NAMESPACE_MAX};
use super::signed_exports::SignedExports;
use crate::imports::AcceptedFacts;

const NO_SIDECAR: &str = "no other cluster can call the Service, because its pods have no sidecar; hint: inject sidecars, or \
                          annotate the ServiceExport with isthmus.dev/unmeshed: allow; a headless Service then \
                          also needs isthmus.network in MeshConfig";

/// The type of the condition that only the export of a host has.
pub(crate) const RESOLVED: &str = "Resolved";
/// The type of the condition that only an export with global pod addresses has.
pub(crate) const GLOBAL_ADDRESSES: &str = "GlobalAddresses";

/// What a condition says, without its times.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ConditionState {
    /// Its type, such as `Ready`.
    pub(crate) kind: &'static str,
    /// The condition's status.
    pub(crate) holds: bool,
    /// The condition's one-word reason.
    pub(crate) reason: String,
    /// The human-readable explanation.
    pub(crate) message: String,
}

impl ConditionState {
    pub(crate) fn new(kind: &'static str, holds: bool, reason: &str, message: &str) -> Self {
        Self { kind, holds, reason: reason.to_owned(), message: message.to_owned() }
    }

    /// `True` or `False`, as the API has it.
    pub(crate) fn status(&self) -> &'static str {
        if self.holds { "True" } else { "False" }
    }
}

/// The conditions of one export of this cluster. Conflicts are shown on all exports of a service (KEP-1645). Exports
/// that others do not offer to this cluster are not known here and do not count.
pub(crate) fn conditions(
    signed: &SignedExports,
    name: &ServiceName,
    export: &Export,
    accepted: &AcceptedFacts,
    local: &LocalCluster,
    has_pod_range: bool,
) -> Vec<ConditionState> {
    let exports = accepted.members.values().filter_map(|member| member.offer(signed.cluster(), name)).chain([export]);
    let exports: Vec<ClusterExport> = exports.filter_map(|export| ClusterExport::try_from(export).ok()).collect();
    let conflict = match merge_exports(&exports).filter(|merged| !merged.conflicts.is_empty()) {
        Some(merged) => ConditionState::new("Conflict", true, &merged.reason(), &merged.message()),
        None => ConditionState::new("Conflict", false, "NoConflicts", ""),
    };
    let valid = ConditionState::new("Valid", true, "Valid", "");

    let host = local.exported_hosts.get(name);
    let without_address = host.filter(|host| !matches!(host.status, HostStatus::Resolved | HostStatus::Stale(_)));
    let ready = match (signed.refused.reasons.get(name), without_address) {
        (Some(why), _) => ConditionState::new("Ready", false, "Refused", why),
        (None, Some(host)) => ConditionState { kind: "Ready", ..resolved(host) },
        (None, None) if lacks_sidecars(export) => ConditionState::new("Ready", false, "NoSidecar", NO_SIDECAR),
        (None, None) => ConditionState::new("Ready", true, "Exported", ""),
    };

    let addresses = global_addresses(export, has_pod_range);
    [valid, ready, conflict].into_iter().chain(host.map(resolved)).chain(addresses).collect()
}

/// Returns the condition that says whether every pod that should have a global address has one. `None` if no pod
/// should.
fn global_addresses(export: &Export, has_pod_range: bool) -> Option<ConditionState> {
    let fails = |reason, message: &str| ConditionState::new(GLOBAL_ADDRESSES, false, reason, message);
    if export.global_positions.is_empty() {
        None
    } else if !has_pod_range {
        let hint = "hint: the hub must be reachable, and have feature level 5; see `hubctl hub status`";
        Some(fails("NoRange", &format!("the hub has not given this cluster a range of addresses; {hint}")))
    } else if export.global_positions.values().any(|position| *position == NO_POSITION) {
        let limit = format!("the cluster has no free address, or the namespace has {PER_NAMESPACE_MAX}");
        Some(fails(
            "RangeExhausted",
            &format!("{limit}; hint: remove the annotation from an export that does not need it"),
        ))
    } else {
        Some(ConditionState::new(GLOBAL_ADDRESSES, true, "Assigned", ""))
    }
}

/// Returns the condition that says whether the addresses of an exported host are current. The message of a healthy host
/// lists no addresses, because they may change every second.
fn resolved(ExportedHost { name, status }: &ExportedHost) -> ConditionState {
    let dns_hint = "hint: check that the agent's name servers resolve the name";
    let (reason, message) = match status {
        HostStatus::Resolved => return ConditionState::new(RESOLVED, true, "Resolved", ""),
        HostStatus::Pending => ("Pending", format!("the agent has not resolved {name} yet")),
        HostStatus::Stale(error) => {
            ("StaleAnswer", format!("gateways use the last known addresses of {name}: {error}; {dns_hint}"))
        }
        HostStatus::Failed(error) => ("HostNotResolved", format!("cannot resolve {name}: {error}; {dns_hint}")),
        HostStatus::NotFound => {
            let hint = "hint: check the Service's spec.externalName, which must be a full name";
            ("HostNotResolved", format!("{name} has no address in DNS; {hint}"))
        }
        HostStatus::Rejected(address, owner) => {
            let what = match owner {
                AddressOwner::Pod => "the address of a pod",
                AddressOwner::Service => "the address of a Service",
                AddressOwner::Gateway => "a loopback, link-local, multicast or gateway address",
            };
            let hint = "hint: export only hosts outside the cluster; export pods with their own Service";
            ("AddressNotAllowed", format!("{name} resolves to {address}, which is {what}; {hint}"))
        }
    };

    ConditionState::new(RESOLVED, false, reason, &message)
}

/// Gateways serve an unmeshed group that has an account, but not the single pods of a headless Service.
fn lacks_sidecars(export: &Export) -> bool {
    let is_callable = |group: &Group| group.meshed || !(export.headless || group.service_account.is_empty());
    !export.groups.is_empty() && export.network.is_empty() && !export.groups.iter().any(is_callable)
}

/// The conditions of a ServiceExport that exports nothing.
pub(crate) fn invalid(why: InvalidExport) -> Vec<ConditionState> {
    let ready = ConditionState::new("Ready", false, "Failed", "the ServiceExport is not valid");
    vec![ConditionState::new("Valid", false, why.reason(), why.message()), ready]
}
