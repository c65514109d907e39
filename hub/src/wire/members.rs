//! The scopes and instances of members.

use api::hub as pb;
use hub_state::{Checkpoint, Claim, FencedInstance, Instance, MemberDetails, Reach, Reached, Retired, Standing};
use mesh::CollectTree as _;
use mesh::model::ClusterName;
use mesh::model::Scope;
use tonic::Status;

use crate::peer::{NameClaim, NodeResponse};

const ID_MAX: usize = 64;
const TEXT_MAX: usize = 200;

pub(crate) fn scope(scope: Option<&api::trust::Scope>) -> Result<Option<Scope>, Status> {
    scope.map(Scope::try_from).transpose().map_err(|error| Status::invalid_argument(error.to_string()))
}

pub(crate) fn instance_id(id: &str) -> Result<String, Status> {
    let is_valid = (1..=ID_MAX).contains(&id.len()) && id.bytes().all(|byte| byte.is_ascii_alphanumeric());
    let invalid = || Status::invalid_argument("instance: invalid id; hint: see `hubctl cluster instances`");
    is_valid.then(|| id.to_owned()).ok_or_else(invalid)
}

pub(crate) fn claim(cluster: ClusterName, message: pb::InstanceClaim) -> Result<NameClaim, Status> {
    let reach = reach(&message);
    let checkpoint = Checkpoint { count: message.mark_count, at_ns: message.marked_at_ns };

    let instance = message.instance.unwrap_or_default();
    let claim = Claim {
        instance: Instance { id: instance_id(&instance.id)?, description: printable(&instance.description) },
        previous_id: printable(&message.previous_id),
        was_fenced: message.was_fenced,
        holder_epoch: message.held_since_ms,
        shortfall: printable(&message.shortfall),
        is_late: message.is_late,
    };

    Ok(NameClaim {
        cluster,
        claim,
        reach,
        checkpoint,
        retired_number: Retired::default(),
        retired_process: Retired::default(),
    })
}

/// An invalid name is skipped, so that it costs no lease.
fn reach(claim: &pb::InstanceClaim) -> Reach {
    let reached = |it: &api::traffic::Reached| Reached { holder_epoch: it.tenure, ..Reached::default() };
    let members = claim.reached.iter().filter_map(|(name, it)| Some((name.parse().ok()?, reached(it))));
    Reach { agent: claim.agent, members: members.collect_tree() }
}

/// A member's text is stored, and shown on operators' terminals.
fn printable(text: &str) -> String {
    text.chars().take(TEXT_MAX).map(|it| if it == ' ' || it.is_ascii_graphic() { it } else { '?' }).collect()
}

/// The part of the response to a renewal that is about the instance.
pub(crate) fn to_verdict(answer: &NodeResponse) -> pb::RenewLeaseResponse {
    match *answer {
        NodeResponse::Claimed { standing, holder_epoch, .. } => pb::RenewLeaseResponse {
            standing: to_standing(standing).into(),
            held_since_ms: holder_epoch,
            ..Default::default()
        },
        NodeResponse::Outdated => {
            pb::RenewLeaseResponse { standing: pb::Standing::Waiting.into(), is_outdated: true, ..Default::default() }
        }
        _ => pb::RenewLeaseResponse::default(),
    }
}

fn to_standing(standing: Standing) -> pb::Standing {
    match standing {
        Standing::Serving => pb::Standing::Serving,
        Standing::Waiting => pb::Standing::Waiting,
        Standing::Fenced => pb::Standing::Fenced,
    }
}

pub(super) fn to_details(MemberDetails { scope, instances }: &MemberDetails) -> pb::Cluster {
    let instance = |it: &Instance| pb::Instance { id: it.id.clone(), description: it.description.clone() };
    let fenced = |it: &FencedInstance| pb::FencedInstance {
        instance: Some(instance(&it.instance)),
        is_running: it.is_running,
        was_replaced: it.was_replaced,
        shortfall: it.shortfall.clone(),
        is_waiting: it.is_waiting,
        witness: it.witness.as_ref().map(ToString::to_string),
    };
    pb::Cluster {
        scope: scope.as_ref().map(|record| (&record.scope).into()),
        scope_set_at_ms: scope.as_ref().map_or(0, |record| record.set_at_ms),
        holder: instances.holder.as_ref().map(instance),
        fenced: instances.fenced.iter().map(fenced).collect(),
        ..pb::Cluster::default()
    }
}
