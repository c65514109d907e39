//! Tells a member whether the hub would accept an export.

use api::hub as pb;
use hub_state::{Key, Refusal};
use mesh::model::{ClusterName, ServiceName};
use tonic::Status;

use super::HubService;
use crate::free_names::NameDemand;
use crate::wire::invalid;

impl HubService {
    /// Makes the checks of the scope and the name that the export will meet when it is published.
    pub(super) async fn judge_export(
        &self,
        cluster: ClusterName,
        request: pb::CheckExportRequest,
    ) -> Result<pb::CheckExportResponse, Status> {
        let service: ServiceName = request.service.parse().map_err(invalid)?;
        let key = Key::Export(cluster.clone(), service.clone());
        let demand = NameDemand { cluster, service };

        self.node.barrier().await?;
        Ok(self.node.replica().read(|state| {
            let checked = match request.needs_free_name {
                true => demand.check(state),
                false => state.check_export_scope(&demand.cluster, &demand.service),
            };
            pb::CheckExportResponse {
                refusal: checked.err().map(describe),
                is_published: state.resources().contains_key(&key),
            }
        }))
    }
}

fn describe(refusal: Refusal) -> String {
    if let Refusal::Invalid { why } = refusal { why } else { refusal.to_string() }
}
