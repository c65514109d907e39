//! The calls of the service `HubMesh`.

use std::collections::BTreeMap;

use api::hub as pb;
use api::hub::hub_mesh_client::HubMeshClient as Rpc;
use tonic::transport::Channel;

use crate::client::HubClient;
use crate::error::HubError;

/// The largest document or plan that the client reads.
const RESPONSE_MAX: usize = 64 * 1024 * 1024;

impl HubClient {
    /// Returns the mesh file that describes the hub's state, as JSON.
    pub async fn get_mesh(&self, request: pb::GetMeshRequest) -> Result<pb::GetMeshResponse, HubError> {
        self.call_service(request, |channel, request| async move { rpc(channel).get_mesh(request).await }).await
    }

    /// Compares a mesh file with the hub's state.
    pub async fn plan_mesh(&self, request: pb::PlanMeshRequest) -> Result<pb::MeshPlan, HubError> {
        self.call_service(request, |channel, request| async move { rpc(channel).plan_mesh(request).await }).await
    }

    /// Makes the hub's state match a mesh file, unless it has changed since the plan.
    pub async fn apply_mesh(&self, request: pb::ApplyMeshRequest) -> Result<pb::ApplyMeshResponse, HubError> {
        self.call_service(request, |channel, request| async move { rpc(channel).apply_mesh(request).await }).await
    }

    /// Asks at every address which join entries the node's file has in vain. Nodes that do not answer are left out.
    pub async fn unused_joins(&self) -> Vec<pb::UnusedJoins> {
        let send = |channel, request| async move { rpc(channel).get_unused_joins(request).await };

        let mut by_node = BTreeMap::new();
        for address in self.addresses() {
            self.prefer(&address);
            match self.call_service(pb::GetUnusedJoinsRequest {}, send).await {
                Ok(answer) => drop(by_node.insert(answer.node_id, answer)),
                // The call has tried the other addresses too.
                Err(_) => break,
            }
        }
        by_node.into_values().collect()
    }
}

fn rpc(channel: Channel) -> Rpc<Channel> {
    Rpc::new(channel).max_decoding_message_size(RESPONSE_MAX)
}
