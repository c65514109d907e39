//! Hands each command to the module that applies it.

use super::apply_context::{ApplyContext, CommandEffect};
use super::{
    addresses, credentials, decisions, instances, join, join_entries, leases, membership, mesh_update, nodes,
    pod_ranges, quotas, raise, restrictions, scopes, tokens, transact, unattended,
};
use crate::command::{Action, ApplyResult, Command};
use crate::drain::DrainOptions;
use crate::refusal::Refusal;
use crate::requests::{DrainRequest, TokenRequest};
use crate::state::State;
use crate::tagged::Tagged;

impl State {
    /// Applies one command: completely, or not at all. The same commands in the same order give the same rows anywhere.
    pub fn apply(&mut self, command: &Command) -> ApplyResult {
        let mut context = ApplyContext::begin(self);
        let outcome = dispatch(&mut context, command, &command.action);
        if matches!(outcome, Ok(CommandEffect::Changed(_))) {
            decisions::number(&mut context, &command.action);
        }
        context.end(command, outcome)
    }

    /// Rejects what must not enter the log, because a node of the previous release could not read it or would apply it
    /// wrongly. For the leader.
    pub fn check_before_proposing(&self, action: &Action) -> Result<(), Refusal> {
        self.check_feature_level(action)?;
        match action {
            Action::Join(join) if !self.is_versioned() => join::check_second_join(self, join),
            Action::Join(join) => self.check_token_creator(&join.token_id),
            _ => Ok(()),
        }
    }

    /// Rejects an action that needs a higher feature level than this state has.
    pub fn check_feature_level(&self, action: &Action) -> Result<(), Refusal> {
        let (needed, current) = (action.feature_level(), self.feature_level());
        if needed <= current { Ok(()) } else { Err(Refusal::FeatureLevel { needed, current }) }
    }
}

fn dispatch(context: &mut ApplyContext<'_>, command: &Command, action: &Action) -> Result<CommandEffect, Refusal> {
    context.state().check_feature_level(action)?;
    credentials::check_actor(context.state(), command)?;
    match action {
        Action::Transact { request_id, role, compares, operations } => {
            let request = transact::Transaction { id: request_id, role, compares, operations };
            transact::apply(context, command, &request)
        }
        Action::CreateToken(token) => tokens::create(context, command, token, false, None),
        Action::RevokeToken { id } => tokens::revoke(context, id),
        Action::Join(join) => join::apply(context, join, command.now_ms),
        Action::ExpireLease { cluster, epoch } => leases::expire(context, cluster, *epoch, command.now_ms),
        Action::ReviveLease { cluster } => leases::revive(context, cluster, command.now_ms),
        Action::Drain { cluster, role, over_ms } => {
            membership::drain(context, (role, cluster), *over_ms, DrainOptions::default(), command.now_ms)
        }
        Action::DrainWithOptions { cluster, role, over_ms, options } => {
            membership::drain(context, (role, cluster), *over_ms, *options, command.now_ms)
        }
        Action::EndDrill { cluster } => Ok(membership::end_drill(context, cluster, command.now_ms)),
        Action::Undrain { cluster, role } => membership::undrain(context, role, cluster),
        Action::Leave(leave) => membership::leave(context, leave, command.now_ms),
        Action::RaiseFeatureLevel { level, history_id } => raise::apply(context, *level, *history_id),
        Action::ChangeNode { id, change } => nodes::change(context, *id, *change),
        Action::SetQuota { cluster, overrides, reset } => quotas::set(context, cluster, *overrides, *reset),
        Action::SweepAddresses { sweep } => Ok(addresses::sweep(context, *sweep)),
        Action::CreateTokenReusingName(token) => tokens::create(context, command, token, true, None),
        Action::CreateCredential { credential, roots } => {
            credentials::create(context, command, credential, roots, None)
        }
        Action::RecordRootRotation { root } => Ok(CommandEffect::Changed(format!("rotate root to {root}"))),
        Action::RevokeCredential { name, roots } => credentials::revoke(context, name, roots, command.now_ms),
        Action::CreateScopedToken { token, reuses_name, scope } => {
            tokens::create(context, command, token, *reuses_name, Some(scope))
        }
        Action::CreateCredentialWithCeiling { credential, roots, ceiling } => {
            credentials::create(context, command, credential, roots, Some(ceiling))
        }
        Action::SetScope { cluster, scope, replaces_set_at_ms } => {
            scopes::set(context, cluster, scope, *replaces_set_at_ms, command.now_ms)
        }
        Action::ClaimName { cluster, claim, sign } => {
            instances::claim(context, cluster, claim, sign.clone(), command.now_ms)
        }
        Action::NoteStoppedInstance { cluster, instance } => instances::note_stopped(context, cluster, instance),
        Action::NoteCheckpoint { cluster, instance, checkpoint, retired } => {
            instances::note_checkpoint(context, cluster, instance, *checkpoint, *retired)
        }
        Action::DoubtScopes { count } => restrictions::doubt(context, *count),
        Action::ClaimPodRange { cluster, role } => pod_ranges::claim(context, role, cluster),
        Action::CreateSiteCredential { credential, roots, ceiling, limits } => {
            credentials::create_for_sites(context, command, credential, roots, ceiling, limits)
        }
        Action::JoinUnattended { join, scope } => unattended::apply(context, command, join, scope.as_ref()),
        Action::HandOver { cluster, instance } => instances::hand_over(context, cluster, instance, command.now_ms),
        Action::IssueToken(Tagged(TokenRequest { token, reuses_name, scope })) => {
            tokens::create(context, command, token, *reuses_name, scope.as_ref())
        }
        Action::IssueCredential(Tagged(request)) => credentials::issue(context, command, request),
        Action::StartDrain(Tagged(DrainRequest { cluster, role, over_ms, options })) => {
            membership::drain(context, (role, cluster), *over_ms, *options, command.now_ms)
        }
        Action::ReturnDecisions(Tagged(hand_in)) => Ok(decisions::returns::take(context, hand_in, command.now_ms)),
        Action::AcceptDecisions(Tagged(acceptance)) => {
            decisions::returns::accept(context, acceptance, &command.actor, command.now_ms)
        }
        Action::ImportJoinEntries(Tagged(import)) => Ok(join_entries::import(context, import)),
        Action::UpdateMesh(Tagged(update)) => mesh_update::apply(context, update, command.now_ms),
        Action::OfInstance { cluster, instance, action, .. } => {
            match **action {
                Action::Transact { .. } => context.state().check_publisher(cluster, instance)?,
                _ => context.state().check_instance(cluster, instance)?,
            }
            dispatch(context, command, action)
        }
    }
}
