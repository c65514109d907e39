//! The commands that change which instance has a member's name.

use mesh::model::ClusterName;

use super::apply_context::{ApplyContext, CommandEffect};
use super::leases;
use crate::feature_level::FeatureLevel;
use crate::instances::{Checkpoint, Circumstances, Claim, HolderSign, Instance, Instances, Standing};
use crate::record::{Record, RecordKey};
use crate::refusal::Refusal;
use crate::retired::Retired;
use crate::state::State;

/// The maximum number of instances per member whose checkpoints are kept. A snapshot of an earlier instance needs a
/// handover.
const CHECKPOINTS_MAX: usize = 16;

pub(super) fn claim(
    context: &mut ApplyContext<'_>,
    cluster: &ClusterName,
    claim: &Claim,
    sign: HolderSign,
    now_ms: u64,
) -> Result<CommandEffect, Refusal> {
    let before = context.state().instances(cluster);
    let circumstances = context.state().circumstances(cluster, sign, now_ms);
    let standing = context.change_details(cluster, |details| details.instances.claim(claim, circumstances))?;
    if context.state().instances(cluster) == before {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }

    if standing == Standing::Serving {
        // A second claimant must not find the lease ended too.
        leases::revive(context, cluster, now_ms)?;
    }

    let result = match standing {
        Standing::Serving => "has the name",
        Standing::Waiting => "waits for the name",
        Standing::Fenced => "is fenced",
    };
    let Instance { id, description } = &claim.instance;
    Ok(CommandEffect::Changed(format!("instance {id} ({description}) of cluster {cluster} {result}")))
}

/// Gives the name of a readmitted member to a placeholder. Its real holder takes over by showing its holder epoch, and
/// any other instance waits as it would for a known holder.
pub(super) fn await_holder(context: &mut ApplyContext<'_>, cluster: &ClusterName) {
    let unknown = Instance { id: "unknown".to_owned(), description: "the holder from before the restore".to_owned() };
    // The caller has just admitted the member.
    let _ = context.change_details(cluster, |details| details.instances.holder = Some(unknown));
}

pub(super) fn note_stopped(
    context: &mut ApplyContext<'_>,
    cluster: &ClusterName,
    id: &str,
) -> Result<CommandEffect, Refusal> {
    let was_running = context.change_details(cluster, |details| {
        let fenced = details.instances.fenced.iter_mut().find(|it| it.instance.id == id);
        fenced.is_some_and(|it| std::mem::take(&mut it.is_running))
    })?;
    if !was_running {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }
    Ok(CommandEffect::Changed(format!("instance {id} of cluster {cluster} has stopped")))
}

pub(super) fn note_checkpoint(
    context: &mut ApplyContext<'_>,
    cluster: &ClusterName,
    id: &str,
    checkpoint: Checkpoint,
    retired: Retired<(u64, u64)>,
) -> Result<CommandEffect, Refusal> {
    context.require_member(cluster)?;
    if checkpoint.count <= context.state().checkpoint(cluster, id).count {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }
    let others = context.state().checkpoints(cluster).iter().filter(|(other, _)| other != id).cloned();
    let checkpoints = std::iter::once((id.to_owned(), checkpoint)).chain(others).take(CHECKPOINTS_MAX).collect();
    context.put_record(Record::Checkpoints { cluster: cluster.clone(), checkpoints, retired });
    Ok(CommandEffect::Changed(format!("instance {id} of cluster {cluster} has marked its state")))
}

pub(super) fn hand_over(
    context: &mut ApplyContext<'_>,
    cluster: &ClusterName,
    id: &str,
    now_ms: u64,
) -> Result<CommandEffect, Refusal> {
    context.require_member(cluster)?;
    let instances = context.state().instances(cluster);
    if instances.is_held_by(id) {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }
    let Some(fenced) = instances.find_fenced(id) else {
        let why = format!("{cluster} has no such instance\nhint: see `hubctl cluster instances {cluster}`");
        return Err(Refusal::Invalid { why });
    };
    context.change_details(cluster, |details| details.instances.hand_over(fenced.instance.clone(), now_ms))?;
    Ok(CommandEffect::Changed(format!(
        "hand over cluster {cluster} to instance {id} ({})",
        fenced.instance.description
    )))
}

impl State {
    /// The instances of a member.
    pub fn instances(&self, cluster: &ClusterName) -> Instances {
        self.details(cluster).map(|details| details.instances.clone()).unwrap_or_default()
    }

    /// The latest checkpoint that an instance has shown while it held its member's name.
    pub fn checkpoint(&self, cluster: &ClusterName, id: &str) -> Checkpoint {
        self.checkpoints(cluster)
            .iter()
            .find(|(known, _)| known == id)
            .map(|(_, checkpoint)| *checkpoint)
            .unwrap_or_default()
    }

    /// Collects the inputs that decide a claim to a member's name.
    pub(crate) fn circumstances(&self, cluster: &ClusterName, sign: HolderSign, now_ms: u64) -> Circumstances {
        Circumstances { is_lease_live: self.is_live(cluster), sign, now_ms, level: self.feature_level() }
    }

    fn checkpoints(&self, cluster: &ClusterName) -> &[(String, Checkpoint)] {
        match self.records.get(&RecordKey::Checkpoints(cluster.clone())) {
            Some(Record::Checkpoints { checkpoints, .. }) => checkpoints,
            _ => &[],
        }
    }

    /// Checks that an instance may publish the facts of a member. An expired lease does not give that right to an
    /// instance other than the holder.
    pub fn check_publisher(&self, cluster: &ClusterName, id: &str) -> Result<(), Refusal> {
        let holder = self.details(cluster).and_then(|details| details.instances.holder.as_ref());
        if holder.is_some_and(|it| it.id != id) && self.feature_level() >= FeatureLevel::RECOVERY {
            return Err(Refusal::Fenced { cluster: cluster.clone() });
        }
        self.check_instance(cluster, id)
    }

    /// Whether an instance may act for a member. An unknown one may while no agent runs, so that a machine can leave
    /// after a reboot.
    pub fn check_instance(&self, cluster: &ClusterName, id: &str) -> Result<(), Refusal> {
        let Some(instances) = self.details(cluster).map(|details| &details.instances) else { return Ok(()) };
        let is_vacant = instances.holder.is_none() || !self.is_live(cluster);
        if instances.is_held_by(id) || (is_vacant && instances.find_fenced(id).is_none()) {
            return Ok(());
        }
        Err(Refusal::Fenced { cluster: cluster.clone() })
    }
}
