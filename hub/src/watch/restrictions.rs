//! Lets a member show that the hub's backup lacks a scope, before that member gets any data (ADR 43).

use api::hub as pb;
use hub_state::{Action, RestrictionCheck, Role};
use tonic::Status;

use crate::access::Caller;
use crate::node::Node;

pub(super) async fn check(node: &Node, caller: &Caller, request: &pb::WatchRequest) -> Result<(), Status> {
    let Role::Agent(member) = &caller.role else { return Ok(()) };
    let count = request.restriction_count;
    match node.replica().read(|state| state.check_restrictions(member, &request.history_id, count)) {
        RestrictionCheck::Complete => Ok(()),
        RestrictionCheck::Lost => {
            node.propose(caller.id.to_string(), Action::DoubtScopes { count }).await?;
            node.barrier().await
        }
        RestrictionCheck::Unconfirmed => Err(Status::failed_precondition(
            "the hub was restored from a backup that lacks the scope of a member; hint: set the scope of each member \
             with `hubctl cluster scope`",
        )),
    }
}
