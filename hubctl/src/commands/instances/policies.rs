//! Keeps a handover from moving calls to an instance that authorizes them differently.

use std::time::Duration;

use admin_api::agent::{Dependence, GetDependence, GetMembership};
use anyhow::Result;
use api::hub::Instance;
use futures_util::future::join_all;
use hint::Hint;
use mesh::model::ClusterName;

use crate::commands::drain::policies::differences_of_instances;
use crate::commands::scope::enforcement::some_of;
use crate::context::Context;
use crate::installation::{Cluster, NamedContext, recorded};
use crate::output::note;

const AGENT_TIMEOUT: Duration = Duration::from_secs(5);

/// What the agent of one instance, of any member, says.
struct Report {
    cluster: String,
    instance: String,
    dependence: Dependence,
}

/// Fails if the policies of the two instances differ. An instance that cannot be asked may be the reason for the handover,
/// so it only causes a warning.
pub(super) async fn check(context: &Context, name: &ClusterName, [holder, successor]: [&Instance; 2]) -> Result<()> {
    let clusters = Box::pin(clusters(context, name, [holder, successor])).await?;
    let reports = Vec::from_iter(join_all(clusters.iter().map(report)).await.into_iter().flatten());

    let of = |instance: &Instance| reports.iter().find(|it| it.instance == instance.id).map(|it| &it.dependence);
    let callers = reports.iter().filter(|it| it.cluster != name.as_str()).map(|it| &it.dependence);
    let compared = of(holder).zip(of(successor)).and_then(|(old, new)| differences_of_instances(old, new, callers));
    let Some(differences) = compared else {
        note(&format!(
            "warning: the AuthorizationPolicies of the two instances were not compared, because one cannot be asked\n\
             hint: check that {successor} has the policies of {holder}"
        ));
        return Ok(());
    };

    if differences.is_empty() {
        return Ok(());
    }
    Err(Hint::error(
        format!("{successor} cannot take over yet: {}", some_of(&differences)),
        "apply the same AuthorizationPolicies in both instances, or pass --force",
    ))
}

/// The clusters of the mesh, and those of the instances. An installation has only one cluster of each name.
async fn clusters(context: &Context, name: &ClusterName, instances: [&Instance; 2]) -> Result<Vec<Cluster>> {
    let is_candidate = |it: &NamedContext| it.cluster.as_ref().is_none_or(|cluster| cluster == name.as_str());
    let of_instances = instances.into_iter().filter_map(|instance| recorded::context_of_instance(&instance.id));

    let mut contexts = Vec::from_iter(context.kubernetes_contexts()?.into_iter().filter(is_candidate));
    contexts.extend(of_instances.map(|context| NamedContext { context, cluster: None }));
    let reads = join_all(contexts.iter().map(|named| context.read_context(named)));

    let (all, each) = tokio::join!(context.readable_clusters(), reads);
    Ok([all].into_iter().chain(each).flatten().flat_map(|installation| installation.clusters).collect())
}

async fn report(cluster: &Cluster) -> Option<Report> {
    let route = GetDependence { cluster: String::new() };
    let (membership, dependence) = tokio::join!(
        cluster.agent.get_document(&GetMembership, AGENT_TIMEOUT),
        cluster.agent.get_document(&route, AGENT_TIMEOUT)
    );
    Some(Report { cluster: cluster.name.clone(), instance: membership.ok()?.instance, dependence: dependence.ok()?? })
}
