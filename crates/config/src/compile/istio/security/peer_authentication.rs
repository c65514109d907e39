//! PeerAuthentication: the mTLS mode of a workload, by port, workload, namespace and mesh.

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::istio::PeerAuthentication;
use federation_crds::istio::peer_authentication::{MutualTls, MutualTlsMode};
use federation_crds::{Kind, Manifest};
use mesh::CollectTree as _;
use mesh::model::{MtlsMode, PeerPolicyRule, PlainPorts};

use crate::finding::{Finding, codes};
use crate::object;
use crate::resolve::Resolved;
use crate::resolve::policies::{Level, Selection};
use crate::resolve::policy_index::Policy;

/// The mode of a workload, and of its ports with a mode of their own. Its policies come oldest first.
pub(super) fn modes(policies: &[Arc<Policy>]) -> (Option<PeerPolicyRule>, BTreeMap<u16, PeerPolicyRule>) {
    let levels = [Level::Workload, Level::Namespace, Level::Mesh].map(|level| {
        policies.iter().find_map(|it| match &it.manifest {
            Manifest::PeerAuthentication(policy) if it.selection.level() == level => Some(policy.as_ref()),
            _ => None,
        })
    });
    let mtls = levels.into_iter().flatten().find_map(|policy| rule(policy, policy.spec.mtls));
    (mtls, levels[0].map(port_rules).unwrap_or_default())
}

pub(super) fn without_effect(resolved: &Resolved<'_>, policy: &Policy) -> Option<Finding> {
    let origin = object::reference_of(policy.manifest.key());
    if matches!(policy.selection, Selection::Pods(_)) {
        let message = "a selector in the root namespace matches no workloads";
        let hint = "remove the selector to apply the policy to the whole mesh, or move the policy to the \
                    workload's namespace";
        return Some(object::finding(&origin, "spec.selector", codes::OBJECT_WITHOUT_EFFECT, message).hint(hint));
    }
    let first = resolved.older_general_policy(policy)?;
    let message = format!("{first} is older and also applies to all workloads in {}", origin.namespace);
    Some(object::finding(&origin, "", codes::OBJECT_WITHOUT_EFFECT, message).hint("remove one of the two"))
}

/// Ports of the pod on which its sidecar accepts no mTLS.
pub(crate) fn plain_ports(mtls: Option<&PeerPolicyRule>, port_mtls: &BTreeMap<u16, PeerPolicyRule>) -> PlainPorts {
    let is_disabled = |rule: &PeerPolicyRule| rule.mode == MtlsMode::Disable;
    let by_default = mtls.is_some_and(is_disabled);
    let exceptions = port_mtls.iter().filter(|(_, rule)| is_disabled(rule) != by_default).map(|(port, _)| *port);
    PlainPorts { by_default, exceptions: exceptions.collect_tree() }
}

fn port_rules(policy: &PeerAuthentication) -> BTreeMap<u16, PeerPolicyRule> {
    let ports = policy.spec.port_level_mtls.iter().flatten();
    ports.filter_map(|(port, mtls)| Some((port.parse().ok()?, rule(policy, Some(*mtls))?))).collect_tree()
}

/// The rule of a policy; `None` if it inherits the mode of the level above.
fn rule(policy: &PeerAuthentication, mtls: Option<MutualTls>) -> Option<PeerPolicyRule> {
    let mode = match mtls?.mode {
        MutualTlsMode::Unset => return None,
        MutualTlsMode::Disable => MtlsMode::Disable,
        MutualTlsMode::Permissive => MtlsMode::Permissive,
        MutualTlsMode::Strict => MtlsMode::Strict,
    };
    Some(PeerPolicyRule { origin: object::reference(Kind::PeerAuthentication, &policy.metadata), mode })
}
