//! Finds the cluster that a `trust` command is about.

use std::path::PathBuf;

use anyhow::Result;
use hint::Hint;

use crate::cli::OwnCluster;
use crate::context::Context;
use crate::installation::NamedContext;
use crate::kubernetes::agent_secrets;
use crate::kubernetes::client::connect;

/// Where a cluster's agent keeps its state.
#[derive(Debug)]
pub(super) enum Place {
    Directory(PathBuf),
    Context(String),
}

/// The cluster that the options select, or the only cluster that there is.
pub(super) async fn one(context: &Context, own: &OwnCluster) -> Result<Place> {
    if let Some(place) = own.data.clone().map(Place::Directory).or_else(|| own.context.clone().map(Place::Context)) {
        return Ok(place);
    }
    let mut clusters = all(context)?;
    let names = clusters.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ");
    clusters.retain(|(name, _)| own.cluster.as_ref().is_none_or(|wanted| wanted == name));
    match (<[_; 1]>::try_from(clusters), &own.cluster) {
        (Ok([(name, place)]), _) => check_mesh(context, &name, &place).await.map(|()| place),
        (Err(_), Some(wanted)) => Err(Hint::error(
            format!("--cluster: there is no cluster {wanted:?}"),
            format!("available clusters: {names}"),
        )),
        (Err(_), None) => {
            Err(Hint::error("your cluster was not specified", format!("pass --cluster with one of: {names}")))
        }
    }
}

/// A recorded context may have been reused for a cluster of another mesh.
async fn check_mesh(context: &Context, name: &str, place: &Place) -> Result<()> {
    let Place::Context(recorded) = place else { return Ok(()) };
    let found = agent_secrets::mesh(&connect(recorded).await?).await.unwrap_or_default();
    if found.is_other(&context.mesh()?.identity) {
        let message = format!("the context {recorded}, which was recorded for {name}, is in another mesh");
        return Err(Hint::error(message, "select the cluster with --context"));
    }
    Ok(())
}

/// The clusters of the fleet, or else those that were joined from here, with their names. Fails if there are none.
pub(super) fn all(context: &Context) -> Result<Vec<(String, Place)>> {
    if let Some(fleet) = context.selected_fleet()?.filter(|fleet| fleet.kind_contexts().is_none()) {
        let place = |name: &str| Place::Directory(fleet.agent_directory(name));
        return Ok(fleet.clusters().iter().map(|cluster| (cluster.name.clone(), place(&cluster.name))).collect());
    }

    let contexts = context.kubernetes_contexts()?;
    if contexts.is_empty() {
        return Err(Hint::error("your cluster was not found", "pass --context, --data or --fleet"));
    }
    let named =
        |NamedContext { context, cluster }| (cluster.unwrap_or_else(|| context.clone()), Place::Context(context));
    Ok(contexts.into_iter().map(named).collect())
}
