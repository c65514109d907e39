//! The meshes that this machine knows: running fleets, hub directories, and clusters that were joined from here.

use std::path::Path;

use anyhow::Result;
use hub_client::OperatorCredential;

use super::{Clusters, Identity, Mesh};
use crate::installation::fleet::{self, Fleet};
use crate::installation::{NamedContext, recorded};
use crate::kubernetes::client;
use crate::kubernetes::home::{self, Home};

/// Reads the local files.
pub(crate) fn meshes() -> Result<Vec<Mesh>> {
    let fleets = fleet::running();
    let mut known = Vec::new();
    for mesh in fleets.iter().map(of_fleet).chain(home::all().iter().filter_map(of_home)) {
        add(&mut known, mesh);
    }

    let of_fleets = Vec::from_iter(fleets.iter().flat_map(|fleet| fleet.kind_contexts()).flatten());
    let retired = Vec::from_iter(home::retired().iter().filter_map(of_home));
    let contexts = client::contexts();
    for member in recorded::members()? {
        let identity = Identity::of_roots(member.hub_roots);
        let is_in = |meshes: &[Mesh]| meshes.iter().any(|mesh| mesh.identity.is_same(&identity));

        let is_of_fleet = !identity.is_known() && of_fleets.iter().any(|it| it.context == member.context);
        // Clusters are often deleted without `uninstall`. What they leave must not count as a mesh.
        let may_have_hub = is_in(&known) || (!identity.is_known() && known.iter().any(|it| it.credential.is_some()));
        let is_gone = !may_have_hub && (is_in(&retired) || !contexts.contains(&member.context));
        if !is_of_fleet && !is_gone {
            let named = NamedContext { context: member.context, cluster: Some(member.cluster) };
            add(&mut known, Mesh { identity, clusters: Clusters::Recorded(vec![named]), ..Mesh::default() });
        }
    }
    Ok(known)
}

/// The mesh of a fleet's or a hub's directory, wherever that is.
pub(crate) fn of_directory(directory: &Path) -> Option<Mesh> {
    match fleet::open(Some(directory)) {
        Ok(fleet) => Some(of_fleet(&fleet)),
        Err(_) => of_home(&Home::at(directory.to_owned())),
    }
}

/// Adds a mesh, or completes the one with the same root.
pub(crate) fn add(known: &mut Vec<Mesh>, mesh: Mesh) {
    let is_same =
        |it: &&mut Mesh| it.identity.is_same(&mesh.identity) || (it.is_unattributed() && mesh.is_unattributed());
    let Some(same) = known.iter_mut().find(is_same) else { return known.push(mesh) };

    same.identity.extend(&mesh.identity);
    same.credential = same.credential.take().or(mesh.credential);
    same.hub_contexts = hub_client::distinct(same.hub_contexts.iter().chain(&mesh.hub_contexts));
    match (&mut same.clusters, mesh.clusters) {
        (Clusters::Recorded(contexts), Clusters::Recorded(more)) => contexts.extend(more),
        (clusters @ Clusters::Unknown, other) | (clusters @ Clusters::Recorded(_), other @ Clusters::Fleet(_)) => {
            *clusters = other;
        }
        _ => {}
    }
}

fn of_fleet(fleet: &Fleet) -> Mesh {
    let own = Home::at(fleet.directory().to_owned());
    // After `fleet up --no-install` the operator installs the hub, on any of the clusters.
    let by_hand = fleet.kind_contexts().into_iter().flatten().filter_map(|it| Home::of_context(&it.context).ok());

    let hub = std::iter::once(own).chain(by_hand).find_map(|home| of_home(&home));
    Mesh { clusters: Clusters::Fleet(fleet.directory().to_owned()), ..hub.unwrap_or_default() }
}

/// `None` if the directory has no credential. One that cannot be read still counts as a mesh.
fn of_home(home: &Home) -> Option<Mesh> {
    let credential = Some(home.operator()).filter(|path| path.exists())?;
    let original = home.clone().original().unwrap_or_else(|_| home.clone());

    let mut identity = OperatorCredential::load(&credential).map(|it| Identity::of_credential(&it)).unwrap_or_default();
    identity.extend(&Identity::of_roots(original.retired_roots().unwrap_or_default()));

    let hub_contexts = original.installations().unwrap_or_default().into_iter().map(|it| it.context).collect();
    Some(Mesh { identity, credential: Some(credential), clusters: Clusters::Unknown, hub_contexts })
}
