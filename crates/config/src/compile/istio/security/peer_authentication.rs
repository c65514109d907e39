//! PeerAuthentication: the mTLS mode of a workload, by port, workload, namespace and mesh.

use std::collections::BTreeMap;

use federation_crds::istio::PeerAuthentication;
use federation_crds::istio::peer_authentication::{MutualTls, MutualTlsMode};
use federation_crds::{Kind, Manifest};
use mesh::CollectTree as _;
use mesh::model::{MtlsMode, PeerPolicyRule, PlainPorts, Workload};

use crate::finding::{Finding, codes};
use crate::object;
use crate::resolve::Resolved;
use crate::resolve::policies::{Level, Selection};

/// All PeerAuthentications, the oldest first.
pub(super) struct PeerAuthentications<'a>(Vec<(&'a PeerAuthentication, &'a Selection)>);

type MtlsModes = (Option<PeerPolicyRule>, BTreeMap<u16, PeerPolicyRule>);

impl<'a> PeerAuthentications<'a> {
    /// Reads them; those without effect are findings.
    pub(super) fn read(resolved: &'a Resolved<'_>, findings: &mut Vec<Finding>) -> Self {
        let policies = resolved.policies.iter().filter_map(|policy| match policy.manifest {
            Manifest::PeerAuthentication(object) => Some((object.as_ref(), policy.selection.as_ref())),
            _ => None,
        });
        let peers = Self(policies.collect());
        peers.without_effect(findings);
        peers
    }

    /// The mode of a workload, and of its ports with a mode of their own.
    pub(super) fn of(&self, key: &str, workload: &Workload) -> MtlsModes {
        let levels = [Level::Workload, Level::Namespace, Level::Mesh].map(|level| {
            let mut of_level = self.0.iter().filter(|(_, selection)| selection.level() == level);
            of_level.find(|(_, selection)| selection.selects(key, workload)).map(|(policy, _)| *policy)
        });
        let mtls = levels.into_iter().flatten().find_map(|policy| rule(policy, policy.spec.mtls));
        (mtls, levels[0].map(port_rules).unwrap_or_default())
    }

    fn without_effect(&self, findings: &mut Vec<Finding>) {
        let mut general: BTreeMap<&str, &PeerAuthentication> = BTreeMap::new();
        for (policy, selection) in self.0.iter().copied() {
            let origin = object::reference(Kind::PeerAuthentication, &policy.metadata);
            let namespace = object::namespace(&policy.metadata);
            if selection.level() == Level::Workload {
                if matches!(selection, Selection::Pods(_)) {
                    let message = "a selector in the root namespace matches no workloads";
                    let hint = "remove the selector to apply the policy to the whole mesh, or move the policy to the \
                         workload's namespace";
                    let finding = object::finding(&origin, "spec.selector", codes::OBJECT_WITHOUT_EFFECT, message);
                    findings.push(finding.hint(hint));
                }
                continue;
            }
            if let Some(first) = general.get(namespace) {
                let first = first.metadata.name.as_deref().unwrap_or_default();
                let message = format!("{first} is older and also applies to all workloads in {namespace}");
                let finding = object::finding(&origin, "", codes::OBJECT_WITHOUT_EFFECT, message);
                findings.push(finding.hint("remove one of the two"));
            } else {
                general.insert(namespace, policy);
            }
        }
    }
}

/// Ports of the pod on which its sidecar accepts no mTLS.
pub(super) fn plain_ports(mtls: Option<&PeerPolicyRule>, port_mtls: &BTreeMap<u16, PeerPolicyRule>) -> PlainPorts {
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
