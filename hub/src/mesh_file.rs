//! The service `HubMesh`: the state as a file, and the file as a change of the state (ADR 51).

mod differences;
mod document;

use std::sync::Arc;

use api::hub as pb;
use api::hub::hub_mesh_server::{HubMesh, HubMeshServer};
use hub_state::{Action, FeatureLevel, Kind, MeshPlan, MeshUpdate, Omitted, Permission, Refusal};
use tonic::{Request, Response, Status};

use crate::join::JoinEntries;
use crate::node::Node;
use crate::wire::{invalid, refusal_status};
use document::Document;

/// The largest request. A larger document is rejected before it is read.
const REQUEST_MAX: usize = 16 * 1024 * 1024;

/// `HubMesh` of one node.
pub(crate) struct MeshService {
    node: Node,
    entries: Arc<JoinEntries>,
}

impl MeshService {
    pub(crate) fn server(node: Node, entries: Arc<JoinEntries>) -> HubMeshServer<Self> {
        HubMeshServer::new(Self { node, entries }).max_decoding_message_size(REQUEST_MAX)
    }

    /// Waits until this node's state is current, and has the entries of this node's file if it needs them.
    async fn prepare(&self) -> Result<(), Status> {
        self.node.barrier().await?;

        let needed = FeatureLevel::TAGGED;
        let current = self.node.feature_level();
        if current < needed {
            return Err(refusal_status(&Refusal::FeatureLevel { needed, current }));
        }
        self.entries.import_if_due(&self.node).await
    }

    async fn plan(&self, json: String, omitted: Omitted) -> Result<MeshPlan, Status> {
        self.prepare().await?;

        let node = self.node.clone();
        let planning = tokio::task::spawn_blocking(move || {
            let document = Document::parse(&json, &node.inner.mesh).map_err(invalid)?;

            node.replica().read(|state| {
                let kept = state.join_entries().filter(|_| omitted == Omitted::Kept);
                let wanted = document.check(kept).map_err(invalid)?;
                state.plan_mesh(&wanted, omitted).map_err(invalid)
            })
        });
        planning.await.map_err(|error| Status::internal(error.to_string()))?
    }
}

#[tonic::async_trait]
impl HubMesh for MeshService {
    async fn get_mesh(&self, request: Request<pb::GetMeshRequest>) -> Result<Response<pb::GetMeshResponse>, Status> {
        self.node.authorize(&request, Permission::Inspect).await?;
        self.prepare().await?;

        let with_sites = request.into_inner().sites;
        let (view, omitted_sites) = self.node.replica().read(|state| {
            let members = state.of_kind(Kind::Cluster).filter_map(|(key, _)| key.cluster());
            let omitted = members.filter(|it| !with_sites && state.is_site(it) && state.join_entry(it).is_none());
            (state.mesh_view(|_| with_sites), omitted.count() as u64)
        });

        let document = document::render(&self.node.inner.mesh, &view).to_string();
        Ok(Response::new(pb::GetMeshResponse { document, omitted_sites }))
    }

    async fn plan_mesh(&self, request: Request<pb::PlanMeshRequest>) -> Result<Response<pb::MeshPlan>, Status> {
        self.node.authorize(&request, Permission::Inspect).await?;
        let pb::PlanMeshRequest { document, prune } = request.into_inner();
        let omitted = if prune { Omitted::Pruned } else { Omitted::Kept };

        let MeshPlan { differences, warnings, update } = self.plan(document, omitted).await?;

        let differences = differences.iter().map(|it| differences::describe(it, omitted)).collect();
        Ok(Response::new(pb::MeshPlan { version: update.version, differences, warnings }))
    }

    async fn apply_mesh(
        &self,
        request: Request<pb::ApplyMeshRequest>,
    ) -> Result<Response<pb::ApplyMeshResponse>, Status> {
        let caller = self.node.authorize(&request, Permission::Administer).await?;
        let pb::ApplyMeshRequest { document, prune, version, force } = request.into_inner();
        let omitted = if prune { Omitted::Pruned } else { Omitted::Kept };

        let update = self.plan(document, omitted).await?.update;
        // A retry finds nothing left to change.
        if update.changes.is_empty() {
            let revision = self.node.replica().read(hub_state::State::revision);
            return Ok(Response::new(pb::ApplyMeshResponse { revision }));
        }
        if update.version != version {
            return Err(refusal_status(&MeshUpdate::outdated()));
        }

        let action = Action::UpdateMesh(hub_state::Tagged(MeshUpdate { force, ..update }));
        let revision = self.node.propose(caller.id.to_string(), action).await?.revision;
        Ok(Response::new(pb::ApplyMeshResponse { revision }))
    }

    async fn get_unused_joins(
        &self,
        request: Request<pb::GetUnusedJoinsRequest>,
    ) -> Result<Response<pb::UnusedJoins>, Status> {
        self.node.authorize(&request, Permission::Inspect).await?;
        self.node.barrier().await?;

        let unused = self.node.replica().read(|state| self.entries.unused(state));
        Ok(Response::new(pb::UnusedJoins { node_id: self.node.id(), ..unused }))
    }
}
