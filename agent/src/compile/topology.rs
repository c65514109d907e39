//! The mesh, its clusters and their gateways.

use discovery::Kind;
use discovery::server::Snapshot;
use discovery::types::MESH_NAME;
use mesh::model::{LocalGateway, RemoteCluster, RemoteGateway, SpiffeId};

use super::imports::is_imported;
use super::sources::Inputs;

/// Replaces all of them: they are few.
pub(super) fn put(snapshot: &mut Snapshot, inputs: &Inputs<'_>) {
    snapshot.resources.retain(|kind, _| !matches!(kind, Kind::LocalGateway | Kind::Cluster));
    snapshot.insert(Kind::Mesh, MESH_NAME.to_owned(), &api::discovery::Mesh::from(&inputs.sources.mesh));
    add_gateways(snapshot, inputs);
    add_clusters(snapshot, inputs);
}

fn add_gateways(snapshot: &mut Snapshot, inputs: &Inputs<'_>) {
    // The constants make a valid identity of any trust domain.
    let Ok(identity) = SpiffeId::system(inputs.sources.mesh.trust_domain.clone(), "gateway") else { return };
    for gateway in &inputs.sources.content.gateways {
        let local =
            LocalGateway { name: gateway.name.clone(), hbone_address: gateway.hbone, identity: identity.clone() };
        snapshot.insert(Kind::LocalGateway, gateway.name.clone(), &api::discovery::LocalGateway::from(&local));
    }
}

/// Every member whose bundle is in effect, also one that only imports: its gateways must be trusted too.
fn add_clusters(snapshot: &mut Snapshot, inputs: &Inputs<'_>) {
    for (name, member) in inputs.sources.accepted.members.iter().filter(|(_, member)| member.bundle.present) {
        let gateways = member.gateways.iter().filter(|fact| fact.present).flat_map(|fact| &fact.value.gateways);
        let cluster = RemoteCluster {
            name: name.clone(),
            trust_domain: member.trust.trust_domain().clone(),
            roots: member.bundle.value.roots.clone(),
            bundle_serial: member.bundle.value.serial,
            gateways: gateways.map(RemoteGateway::from).collect(),
            imported: member
                .offered_to(&inputs.sources.mesh.cluster)
                .any(|(service, _)| is_imported(inputs, service, name)),
            stale_since_ms: inputs.sources.stale.get(name).copied(),
            share_percent: inputs.sources.shares.get(name).copied().unwrap_or(100),
        };
        snapshot.insert(Kind::Cluster, name.to_string(), &api::discovery::Cluster::from(&cluster));
    }
}
