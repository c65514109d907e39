//! Joins for which no person has created a token: those of listed clusters, and of sites with a credential (ADR 51).
//!
//! One command creates a token and redeems it, so a refused join leaves nothing behind. Such a join only ever adds a member
//! under a name that nobody has or had.

use mesh::model::Scope;

use super::apply_context::{ApplyContext, CommandEffect};
use super::names::{NameState, check_name_is_free};
use super::{join, join_entries, tokens};
use crate::command::{Command, Join};
use crate::refusal::Refusal;
use crate::requests::NewToken;
use crate::state::State;

/// What an unattended join would do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UnattendedJoin {
    /// The join adds a member, with this scope if there is one.
    New(Option<Scope>),
    /// The join changes nothing: the cluster is already a member with this CA, and has missed the answer.
    Repeated,
}

pub(super) fn apply(
    context: &mut ApplyContext<'_>,
    command: &Command,
    join: &Join,
    scope: Option<&Scope>,
) -> Result<CommandEffect, Refusal> {
    if context.state().judge_unattended_join(&command.actor, join, scope)? == UnattendedJoin::Repeated {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }

    let token = NewToken {
        id: join.token_id.clone(),
        secret_sha256: join.secret_sha256,
        cluster: join.cluster.clone(),
        trust_domain: join.trust_domain.clone(),
        expires_at_ms: command.now_ms.saturating_add(1),
    };
    tokens::create(context, command, &token, false, scope)?;

    join::apply(context, join, command.now_ms)
}

impl State {
    /// Returns what a join without a token would do, or why it is rejected. A node calls this before it proposes the
    /// join, so that a cluster that retries for ever causes no writes.
    pub fn judge_unattended_join(
        &self,
        actor: &str,
        join: &Join,
        scope: Option<&Scope>,
    ) -> Result<UnattendedJoin, Refusal> {
        let is_same = self.cluster(&join.cluster).is_some_and(|member| {
            member.key_fingerprint == join.key_fingerprint && member.trust_domain == join.trust_domain
        });
        if is_same && self.name_state(&join.cluster) == NameState::Member {
            return Ok(UnattendedJoin::Repeated);
        }

        let given = tokens::scope_for(self, actor, &join.cluster, scope)?;
        check_name_is_free(self, &join.cluster)?;
        join_entries::check_join(self, actor, &join.cluster, scope)?;

        Ok(UnattendedJoin::New(given))
    }
}
