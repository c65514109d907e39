//! Rejects agents that are older than [`VERSION_MIN`]. An agent sends no version, so its requests must show its age.

use api::hub as pb;
use hub_state::Role;
use mesh::VERSION_MIN;
use tonic::Status;
use tonic::metadata::MetadataMap;

/// Metadata that only outdated agents send.
const UPTIME_HEADER: &str = "isthmus-uptime";

/// Rejects the transaction of an outdated agent. Every supported agent names its instance, and sends no uptime.
pub(super) fn check_transaction(role: &Role, metadata: &MetadataMap) -> Result<(), Status> {
    let is_outdated = !metadata.contains_key(hub_client::INSTANCE_HEADER) || metadata.contains_key(UPTIME_HEADER);
    if is_outdated && matches!(role, Role::Agent(_)) { Err(refusal()) } else { Ok(()) }
}

/// Rejects the claim of an outdated agent. A renewal without a claim shows no age: every agent reads its quota so.
pub(super) fn check_renewal(request: &pb::RenewLeaseRequest) -> Result<(), Status> {
    if request.claim.as_ref().is_some_and(|claim| claim.uptime_ms > 0) { Err(refusal()) } else { Ok(()) }
}

fn refusal() -> Status {
    Status::failed_precondition(format!(
        "the agent is older than {VERSION_MIN}, so the hub rejects it; hint: upgrade the cluster to {VERSION_MIN}"
    ))
}
