//! Which scope of another member is in effect. Nobody signs a scope, so the hub is always believed only when it narrows one.

use mesh::model::{ClusterName, Scope, ScopeRecord};

use super::{AcceptancePolicy, AcceptedMember, Reason};

/// The scope with which to compare an offered one. A member gets no rights from a scope that may have been narrowed unseen.
pub(crate) fn last_known(member: Option<&AcceptedMember>, offered: Option<&ScopeRecord>) -> Option<ScopeRecord> {
    let is_visible = member.is_some_and(|it| it.bundle.present);
    let mut known = member?.scope.clone()?;

    // A narrower scope can hide its member, and then never arrives.
    if !is_visible && offered.is_none_or(|it| it.set_at_ms < known.set_at_ms) {
        known.scope = Scope::default();
    }
    Some(known)
}

/// The scope that follows the known one, and why it is not the offered one.
pub(crate) fn follow(
    policy: &AcceptancePolicy,
    cluster: &ClusterName,
    known: Option<&ScopeRecord>,
    offered: Option<ScopeRecord>,
) -> (Option<ScopeRecord>, Option<Reason>) {
    let Some(known) = known.filter(|known| Some(*known) != offered.as_ref()) else { return (offered, None) };
    let offered = offered.unwrap_or_else(|| ScopeRecord { scope: Scope::unrestricted(), set_at_ms: 0 });
    let is_older = offered.set_at_ms < known.set_at_ms;
    // Each new peer accepts the member by itself.
    let peers = if is_older { &known.scope.peers } else { &offered.scope.peers };
    let limit = Scope { peers: peers.clone(), ..known.scope.clone() };
    let digest = identity::root_hash(format!("{cluster} {} {}", offered.set_at_ms, offered.scope).as_bytes());
    let is_believed = !is_older && (!policy.manual || policy.scope_digests.get(cluster) == Some(&digest));
    let set_at_ms = offered.set_at_ms.max(known.set_at_ms);
    if is_believed || offered.scope.excess_over(&limit).is_none() {
        return (Some(ScopeRecord { set_at_ms, ..offered }), None);
    }
    let reason = match is_older {
        true => Reason::OlderScope(known.scope.to_string()),
        false => Reason::WiderScope { scope: offered.scope.to_string(), digest },
    };
    (Some(ScopeRecord { scope: limit.intersection(&offered.scope), set_at_ms }), Some(reason))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::imports::tests::policy;

    fn record(may_import: &str, set_at_ms: u64) -> Option<ScopeRecord> {
        Some(ScopeRecord { scope: Scope { may_import: may_import.parse().unwrap(), ..Scope::default() }, set_at_ms })
    }

    #[test]
    fn neither_a_backup_nor_the_hub_of_a_manual_cluster_widens_a_scope() {
        let west: ClusterName = "west".parse().unwrap();
        let next = |policy: &AcceptancePolicy, offered| follow(policy, &west, record("a,b", 5).as_ref(), offered);
        assert_eq!(next(&policy(), record("b,c", 6)), (record("b,c", 6), None));
        assert_eq!(next(&policy(), record("b,c", 4)).0, record("b", 5));
        assert!(matches!(next(&policy(), None), (kept, Some(Reason::OlderScope(_))) if kept == record("a,b", 5)));

        let mut manual = AcceptancePolicy { manual: true, ..policy() };
        assert_eq!(next(&manual, record("a", 6)), (record("a", 6), None));
        let (kept, Some(Reason::WiderScope { digest, .. })) = next(&manual, record("b,c", 6)) else {
            panic!("accepted")
        };
        assert_eq!(kept, record("b", 6));
        manual.scope_digests.insert(west.clone(), digest);
        assert_eq!(next(&manual, record("b,c", 6)), (record("b,c", 6), None));
        assert_eq!(next(&manual, record("b,c", 8)).0, record("b", 8), "an acceptance is for one change");
    }
}
