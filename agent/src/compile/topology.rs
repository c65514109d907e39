//! The mesh, its clusters and their gateways.

use std::collections::BTreeMap;

use api::trust::GatewaySet;
use discovery::Kind;
use discovery::server::Snapshot;
use discovery::types::MESH_NAME;
use mesh::CollectTree as _;
use mesh::model::{Connectivity, LocalGateway, Peering, Reach, RemoteCluster, RemoteGateway, Scope, SpiffeId};

use super::imports::is_imported;
use super::sources::Inputs;
use crate::imports::AcceptedMember;

/// Replaces all of them: they are few.
pub(super) fn put(snapshot: &mut Snapshot, inputs: &Inputs<'_>) {
    snapshot.resources.retain(|kind, _| !matches!(kind, Kind::LocalGateway | Kind::Cluster));
    // They are not in the sources' own `mesh`, because a change of that compiles everything.
    let evacuation = inputs.sources.shares.get(&inputs.sources.mesh.cluster).copied();
    let content = &inputs.sources.content;
    let host_names = config::host_names(&content.inventory.manifests, &content.local);
    snapshot.insert(
        Kind::Mesh,
        MESH_NAME.to_owned(),
        &api::discovery::Mesh {
            evacuation,
            host_names: host_names.into_iter().map(|(name, service)| (name, service.to_string())).collect_tree(),
            tenure: inputs.sources.fence.holder_epoch().into(),
            ..(&inputs.sources.mesh).into()
        },
    );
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
    let members = inputs.sources.accepted.members.iter().filter(|(_, member)| member.bundle.present);
    let connectivity = |member| gateway_set(member).map(Connectivity::from).unwrap_or_default();
    let announced: BTreeMap<_, _> =
        members.clone().map(|(name, member)| (name.clone(), connectivity(&**member))).collect_tree();
    let own = (&inputs.sources.mesh.cluster, &inputs.sources.connectivity);

    for ((name, member), other) in members.zip(&announced) {
        let mut peering = Peering::between(own, other, &announced);
        peering.awaits_reverse &= inputs.sources.fence.is_open();
        // Without gateways, proxies of all versions fail a call at once.
        let reachable = gateway_set(member)
            .filter(|_| peering.reach != Reach::NoRelay && inputs.sources.fence != hub_client::Fence::Isolated);
        let gateways = reachable.map(GatewaySet::all_gateways).unwrap_or_default();
        let cluster = RemoteCluster {
            name: name.clone(),
            trust_domain: member.trust.trust_domain().clone(),
            roots: member.bundle.value.roots.clone(),
            bundle_serial: member.bundle.value.serial,
            gateways: gateways.iter().map(RemoteGateway::from).collect(),
            peering,
            scope: rights(inputs, member),
            imported: member
                .offered_to(&inputs.sources.mesh.cluster)
                .any(|(service, _)| is_imported(inputs, service, name)),
            stale_since_ms: inputs.sources.stale.get(name).copied(),
            share_percent: inputs.sources.shares.get(name).copied().unwrap_or(100),
        };
        snapshot.insert(Kind::Cluster, name.to_string(), &api::discovery::Cluster::from(&cluster));
    }
}

/// A fenced instance lets no member call it.
fn rights(inputs: &Inputs<'_>, member: &AcceptedMember) -> Option<Scope> {
    let mut scope = member.scope.as_ref().map_or_else(Scope::unrestricted, |record| record.scope.clone());
    if !inputs.sources.fence.is_open() || !scope.allows_peer(&inputs.sources.mesh.cluster) {
        scope.may_import = Default::default();
    }
    scope.restricts().then_some(scope)
}

fn gateway_set(member: &AcceptedMember) -> Option<&GatewaySet> {
    member.gateways.as_ref().filter(|fact| fact.present).map(|fact| &fact.value)
}
