//! What a copy of the cluster still lacks to take over from the instance that serves. Pure.

use api::hub::{Kind, Resource};
use api::trust::{Export, Signed};
use mesh::model::ClusterName;
use prost::Message as _;

use super::name_of;
use super::signed_exports::SignedExports;
use crate::facts::{HubMirror, RemoteFacts};
use crate::imports::{FactKind, Reason};

/// Maximum number of services or members that a message lists by name.
const NAMED_MAX: usize = 3;

/// Empty if callers would lose nothing.
pub(crate) fn shortfall(own: &SignedExports, facts: &RemoteFacts, hub: &HubMirror) -> String {
    // The hub truncates a long text, so problems of trust come first: deploying workloads does not fix them.
    let found = [of_trust(own.cluster(), facts, hub), of_exports(own, hub)];
    Vec::from_iter(found.into_iter().flatten()).join("; ")
}

/// Describes the members whose trust bundles this copy has rejected or has not checked yet. The hub shows the members
/// with which the serving instance exchanges services, and no call can cross to a rejected member.
fn of_trust(own: &ClusterName, facts: &RemoteFacts, hub: &HubMirror) -> Option<String> {
    let rejected = || facts.refused.iter().map(|it| &it.refusal).filter(|it| it.kind == FactKind::Bundle);
    let unaccepted = rejected().filter(|it| matches!(it.reason, Reason::NotAccepted(_) | Reason::Signature(_)));
    if let Some(names) = some_of(&Vec::from_iter(unaccepted.map(|it| it.cluster.clone()))) {
        return Some(format!("it needs `hubctl trust accept` for {names}"));
    }

    let is_judged = |name: &str| {
        name == own.as_str()
            || facts.accepted.members.keys().any(|it| it.as_str() == name)
            || rejected().any(|it| it.cluster == name)
    };
    let is_behind = hub.of_kind(Kind::Bundle).any(|(key, _)| !is_judged(&key.cluster));
    is_behind.then(|| "it has not checked the other members yet".to_owned())
}

fn of_exports(own: &SignedExports, hub: &HubMirror) -> Option<String> {
    if own.gateways().is_none_or(|set| set.all_gateways().is_empty()) {
        return Some("it has no gateway".to_owned());
    }

    let is_ready = |export: &Export| export.groups.iter().any(|group| group.healthy > 0);
    let offered = own.exports();
    let published = hub.exports_of(own.cluster());
    let served = published.filter_map(|(_, resource)| name_of(&decode(resource).filter(is_ready)?));
    let missing: Vec<_> =
        served.filter(|name| !offered.get(name).is_some_and(is_ready)).map(|it| it.to_string()).collect();
    some_of(&missing).map(|names| format!("it exports no ready pod of {names}"))
}

/// Joins the first [`NAMED_MAX`] names, and adds the number of the others. `None` if there are no names.
fn some_of(names: &[String]) -> Option<String> {
    let (named, others) = names.split_at(names.len().min(NAMED_MAX));
    let more = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
    (!named.is_empty()).then(|| format!("{}{more}", named.join(", ")))
}

fn decode(resource: &Resource) -> Option<Export> {
    Export::decode(Signed::decode(resource.value.as_slice()).ok()?.payload.as_slice()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::import;
    use crate::facts::tests::good;
    use crate::imports::AcceptancePolicy;
    use crate::imports::tests::{Signer, policy};

    const NEEDS_WEST: &str = "it needs `hubctl trust accept` for west";

    #[test]
    fn a_copy_is_not_ready_while_it_rejects_a_member() {
        let hub = good(&Signer::new("west"));
        let auto = policy();
        let manual = AcceptancePolicy { manual: true, ..policy() };
        let empty = RemoteFacts::default();
        let lacks = |facts: &RemoteFacts| of_trust(&auto.own, facts, &hub);

        assert_eq!(lacks(&empty).as_deref(), Some("it has not checked the other members yet"));
        assert_eq!(lacks(&import(&empty, &manual, &hub, 0)).as_deref(), Some(NEEDS_WEST));

        let known = import(&empty, &auto, &hub, 0);
        assert_eq!(lacks(&known), None);
        assert_eq!(lacks(&import(&known, &manual, &hub, 0)), None, "a restored root needs no fingerprint");

        let outdated = import(&empty, &auto, &good(&Signer::new("west")), 0);
        assert_eq!(lacks(&import(&outdated, &auto, &hub, 0)).as_deref(), Some(NEEDS_WEST), "west has a new CA");
    }
}
