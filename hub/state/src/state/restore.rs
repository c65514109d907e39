//! A backup becomes the beginning of a new history.

use super::apply_context::{ApplyContext, CommandEffect};
use super::{decisions, raise};
use crate::address::ADDRESSES_MAX;
use crate::command::{Action, Command};
use crate::decision::Grants;
use crate::feature_level::{FeatureLevel, HistoryId};
use crate::record::RecordKey;
use crate::state::State;
use crate::token::{Token, TokenState};

/// More than any hub writes in a millisecond, and few enough for revisions to stay exact in JSON.
const REVISIONS_PER_MS: u64 = 1000;
/// More than any hub writes in its life.
const REVISIONS_UNREACHED: u64 = 1 << 32;
/// More addresses than are allocated between a backup and its restore.
const ADDRESSES_SKIPPED_MIN: u32 = 1 << 20;
/// Up to this many more are skipped at random, so that two restores of one backup continue at different addresses.
const ADDRESSES_SKIPPED_SPREAD: u32 = 1 << 22;

impl State {
    /// The state with which a hub begins that is restored from this one.
    ///
    /// With `grants`, the hub takes later decisions back from its members, which needs feature level 6. Without, it
    /// stays at a level that the previous release can run.
    #[must_use]
    pub fn restored(
        mut self,
        history_id: HistoryId,
        now_ms: u64,
        actor: impl Into<String>,
        grants: Option<Grants>,
    ) -> Self {
        let backup_revision = self.meta.revision;
        let description = format!("restore the backup of revision {backup_revision} as history {history_id}");
        self.meta.revision = revision_after_restore(backup_revision, now_ms);
        let [a, b, c, d, ..] = history_id.0;
        let skipped = ADDRESSES_SKIPPED_MIN + u32::from_be_bytes([a, b, c, d]) % ADDRESSES_SKIPPED_SPREAD;
        self.meta.addresses = self.meta.addresses.saturating_add(skipped) % ADDRESSES_MAX;

        let nodes: Vec<u64> = self.node_ids().collect();
        let level = self.feature_level().max(if grants.is_some() { FeatureLevel::TAGGED } else { FeatureLevel::FLOOR });
        let command = Command { actor: actor.into(), now_ms, action: Action::RaiseFeatureLevel { level, history_id } };
        let mut context = ApplyContext::begin(&mut self);
        nodes.into_iter().for_each(|id| context.delete_record(RecordKey::Node(id)));
        raise::migrate(&mut context, level, history_id);
        revoke_unused_tokens(&mut context, now_ms);
        if let Some(grants) = grants {
            decisions::begin_recovery(&mut context, backup_revision, grants, now_ms);
        }
        context.end(&command, Ok(CommandEffect::Changed(description)));
        self
    }

    /// Whether a hub with this revision has ever been restored. No hub reaches such a revision by itself.
    pub fn is_revision_of_restored(revision: u64) -> bool {
        revision > REVISIONS_UNREACHED
    }
}

/// Any of them may have been used or revoked since the backup, which no member knows.
fn revoke_unused_tokens(context: &mut ApplyContext<'_>, now_ms: u64) {
    let unused = context.state().tokens.iter().filter(|(_, token)| token.state(now_ms) == TokenState::Unused);

    for (id, token) in Vec::from_iter(unused.map(|(id, token)| (id.clone(), token.clone()))) {
        context.put_token(&id, Token { revoked: true, ..token });
    }
}

/// A new history begins above the revisions of all earlier histories, about which only the clock tells. Nodes and
/// clients compare revisions to find the later history.
fn revision_after_restore(revision: u64, now_ms: u64) -> u64 {
    match now_ms.saturating_mul(REVISIONS_PER_MS) {
        by_clock if by_clock > revision => by_clock,
        // The clock is behind that of an earlier restore.
        by_clock => revision.saturating_add(by_clock).saturating_add(REVISIONS_UNREACHED),
    }
}
