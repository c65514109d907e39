//! The state of each cluster, by its membership, its lease and its paths: a warning, because traffic may flow without them.

use std::sync::Arc;

use ::mesh::model::ClusterState;

use super::probe::Check;
use crate::commands::mesh::reachability::{self, ClusterReachability};
use crate::commands::mesh::standing::{Standing, joined};
use crate::commands::mesh::{known_members, lease_is_live};
use crate::context::Context;
use crate::installation::Installation;

/// Queries the hub and all clusters once, for all rows.
pub(super) async fn standing(context: &Context, installation: &Installation) -> Arc<Standing> {
    let (clusters, client) = (&installation.clusters, context.hub().map_err(|error| error.to_string()));
    let (members, observations) = tokio::join!(known_members(client), reachability::observe(clusters));
    let joined = context.operator().map(|operator| joined(clusters, operator.mesh_id.as_str())).unwrap_or_default();
    Arc::new(Standing { members, joined, observations })
}

pub(super) fn checks(context: &Context, installation: &Installation, standing: &Arc<Standing>) -> Vec<Check> {
    let client = context.hub().map_err(|error| format!("{error:#}"));
    let is_member = |name: &&String| standing.members.iter().flatten().any(|member| member == *name);
    let unreadable = installation.unreadable.iter().map(|problem| &problem.cluster).filter(is_member);
    let names: Vec<&String> = installation.clusters.iter().map(|cluster| &cluster.name).chain(unreadable).collect();
    let others = standing.members.iter().flatten().filter(|member| !names.contains(member));
    let unchecked = others.clone().map(|name| {
        let why = format!("not checked: it is a member of the mesh, but {}", installation.why_unknown());
        Check::optional(format!("{name}: processes"), async move { Err(why) })
            .in_group("other members: processes".to_owned(), name)
    });
    let state = |name: &String| {
        let subject = name.clone();
        let (client, standing, name) = (client.clone(), Arc::clone(standing), name.clone());
        let check = Check::optional(format!("{name}: state"), async move {
            if let Some(problem) = standing.problem(&name) {
                return Err(problem);
            }
            let lease = lease_is_live(client, &name).await.map_err(|why| hint::one_line(&why))?;
            judge(&name, &reachability::evaluate(&name, lease, &standing.observations))
        });
        check.in_group("members: state".to_owned(), &subject)
    };
    names.iter().copied().chain(others).map(state).chain(unchecked).collect()
}

fn judge(name: &str, seen: &ClusterReachability) -> Result<String, String> {
    Err(match seen.state {
        ClusterState::Live if seen.unreachable_from.is_empty() => return Ok(seen.to_string()),
        ClusterState::Live | ClusterState::Unreachable => format!("{seen}; hint: see the hops (QUIC) to {name} below"),
        ClusterState::Stale => format!(
            "{seen}: its last announced state is still in use; hint: its agent cannot reach the hub, or the hub rejects \
             it; see the agent's log"
        ),
        ClusterState::Dead => {
            format!("{seen}: it receives no traffic, but its data is kept; hint: start its agent and gateways")
        }
    })
}
