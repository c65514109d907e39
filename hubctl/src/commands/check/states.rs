//! The state of each cluster, by its membership, its lease and its paths. It is a warning, because traffic may flow without
//! a lease, and the rows of the paths fail. It fails only for a lost member whose paths have no rows.

use std::collections::BTreeSet;
use std::future::ready;
use std::time::Duration;

use mesh::CollectTree as _;

use super::probe::{Check, Verdict};
use crate::commands::mesh::member_state::MemberState;
use crate::commands::mesh::reachability::{self, ClusterReachability, Observations, Testimony};
use crate::commands::mesh::standing::{Standing, joined};
use crate::commands::mesh::summaries::Summaries;
use crate::commands::mesh::{Leases, known_members};
use crate::commands::scope::enforcement::some_of;
use crate::context::Context;
use crate::installation::Installation;

const HUB_TIMEOUT: Duration = Duration::from_secs(2);

/// Queries the hub and all clusters once, for all rows.
pub(super) async fn standing(context: &Context, installation: &Installation) -> Standing {
    let (clusters, client) = (&installation.clusters, context.hub().map_err(|error| error.to_string()));
    let (members, observations) = tokio::join!(known_members(client), reachability::observe(clusters));
    let joined = context.operator().map(|operator| joined(clusters, operator.mesh_id.as_str())).unwrap_or_default();
    Standing { members: members.map(|names| names.into_iter().collect_tree()), joined, observations }
}

/// The error is the text of a member's row.
pub(super) async fn leases(context: &Context) -> Result<Leases, String> {
    let read = async { Leases::read(&context.hub()?.with_deadline(HUB_TIMEOUT)).await };
    read.await.map_err(|error: anyhow::Error| hint::one_line(&format!("its lease is not known: {error}")))
}

pub(super) fn checks(
    installation: &Installation,
    standing: &Standing,
    leases: &Result<Leases, String>,
    summaries: &Summaries,
) -> Vec<Check> {
    let mut observations = standing.observations.clone();
    // A cluster that was removed still observes, but reaches nothing.
    observations.retain(|from, _| !standing.is_removed(from));
    if let Ok(leases) = leases {
        reachability::add_claims(&mut observations, summaries, |name| leases.is_valid(name));
    }

    let testimony = Testimony::of(&observations);
    let judge = |name: &str| match (standing.problem(name), leases) {
        (Some(problem), _) => (Verdict::Warn, problem),
        (None, Err(why)) => (Verdict::Warn, why.clone()),
        (None, Ok(leases)) => {
            let has_valid_lease = leases.is_valid(name);
            let seen = testimony.evaluate(name, has_valid_lease);
            let is_probed = is_probed(name, &seen, &standing.observations);
            Member { name, seen, has_valid_lease, is_probed }.judge(installation)
        }
    };
    let row = |name: &str| {
        Check::judged(format!("{name}: state"), ready(judge(name))).in_group("members: state".to_owned(), name)
    };
    names(installation, standing).into_iter().map(row).collect()
}

/// The clusters of the installation, and then the other members.
fn names<'a>(installation: &'a Installation, standing: &'a Standing) -> Vec<&'a str> {
    let is_member = |name: &&String| standing.members.as_ref().is_some_and(|members| members.contains(*name));
    let unreadable = installation.unreadable.iter().map(|problem| &problem.cluster).filter(is_member);
    let members = standing.members.iter().flatten();
    let all = installation.clusters.iter().map(|cluster| &cluster.name).chain(unreadable).chain(members);

    let mut listed = BTreeSet::new();
    all.map(String::as_str).filter(|name| listed.insert(*name)).collect()
}

/// Whether other rows test the member, or the paths on which it is unreachable.
fn is_probed(name: &str, seen: &ClusterReachability, queried: &Observations) -> bool {
    queried.contains_key(name) || seen.unreachable_from.iter().any(|from| queried.contains_key(from))
}

struct Member<'a> {
    name: &'a str,
    seen: ClusterReachability,
    has_valid_lease: bool,
    is_probed: bool,
}

impl Member<'_> {
    fn judge(&self, installation: &Installation) -> (Verdict, String) {
        let Self { name, seen, .. } = self;
        let reporters = some_of(&seen.unreachable_from);
        let is_trusted = seen.revoked_by.is_empty() && seen.not_accepted_by.is_empty();
        let is_lost = matches!(seen.state, MemberState::Unreachable | MemberState::Dead);

        let detail = match seen.state {
            MemberState::Live if is_trusted && reporters.is_empty() => return (Verdict::Ok, seen.to_string()),
            MemberState::Live | MemberState::Rejected if !seen.not_accepted_by.is_empty() => format!(
                "{seen}; hint: if it should be trusted, get its fingerprint from its operator, and run `hubctl trust \
                 accept {name}` for those members"
            ),
            MemberState::Live | MemberState::Rejected if !is_trusted => {
                format!("{seen}; hint: `hubctl trust revocations` shows the reason")
            }
            MemberState::Live | MemberState::Rejected | MemberState::Unreachable if self.is_probed => {
                format!("{seen}; hint: see the hops (QUIC) to {name} below")
            }
            MemberState::Live | MemberState::Rejected => format!("{seen}; hint: check the network between them"),
            MemberState::Unreachable => {
                format!("{seen}, as reported by {reporters}; hint: check its gateways, and the network between them")
            }
            MemberState::Stale => format!(
                "{seen}: its last announced state is still in use; hint: its agent cannot reach the hub, or the hub \
                 rejects it; see the agent's log"
            ),
            MemberState::Dead => {
                format!("{seen}: it receives no traffic, but its data is kept; hint: start its agent and gateways")
            }
            MemberState::Unknown if self.has_valid_lease => format!(
                "{seen}: the hub has no recent summary of it, and {}; hint: summaries need a hub and an agent of 0.7.0 or \
                 later",
                why_not_asked(name, installation)
            ),
            MemberState::Unknown => format!(
                "{seen}: its lease has expired, no peer reports on its gateways, and {}; hint: start its agent, or see \
                 the agent's log",
                why_not_asked(name, installation)
            ),
        };
        (if is_lost && !self.is_probed { Verdict::Fail } else { Verdict::Warn }, detail)
    }
}

fn why_not_asked(name: &str, installation: &Installation) -> String {
    let selected = installation.clusters.iter().map(|cluster| &cluster.name);
    match selected.chain(installation.unreadable.iter().map(|problem| &problem.cluster)).any(|it| it == name) {
        true => "hubctl gets no answer from it".to_owned(),
        false => format!("hubctl cannot ask it ({})", installation.why_unknown()),
    }
}
