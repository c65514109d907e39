//! The tokens that end with the credential that created them.
//!
//! The stored form of a token is released, and does not name its creator. The audit log does, and is the same on every
//! node. It also covers the tokens and revocations that a node of the previous release has written.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use mesh::CollectTree as _;

use crate::audit;
use crate::credential::SHARED_CREDENTIAL;
use crate::refusal::Refusal;
use crate::state::State;
use crate::token::{TOKEN_TTL_MAX_SECONDS, Token, TokenState};

/// What the audit log says about the origin of tokens.
#[derive(Default)]
struct Origins<'a> {
    /// The credential that created each token, by the token's id.
    creators: BTreeMap<&'a str, &'a str>,
    /// The tokens that were created before a revocation of their creator's name. The name may be in use again.
    revoked: BTreeSet<&'a str>,
    /// When a credential was last revoked, in Unix milliseconds.
    last_revocation_ms: Option<u64>,
}

impl<'a> Origins<'a> {
    fn of(state: &'a State) -> Self {
        let mut origins = Self::default();
        let mut revoked_later = BTreeSet::new();

        for entry in state.audit() {
            if let Some(credential) = audit::revoked_credential(entry) {
                revoked_later.insert(credential);
                origins.last_revocation_ms = origins.last_revocation_ms.max(Some(entry.at_ms));
            } else if let Some(id) = audit::created_token(entry) {
                let creator = entry.actor.rsplit('/').next().unwrap_or_default();
                origins.creators.insert(id, creator);
                origins.revoked.extend(revoked_later.contains(creator).then_some(id));
            }
        }
        origins
    }

    /// Whether any credential was revoked at a time at which the token can have existed.
    fn may_precede_revocation(&self, token: &Token) -> bool {
        let earliest_creation_ms = token.expires_at_ms.saturating_sub(TOKEN_TTL_MAX_SECONDS * 1000);
        self.last_revocation_ms.is_some_and(|at_ms| at_ms >= earliest_creation_ms)
    }
}

impl State {
    /// The ids of the tokens that nobody has used or revoked, and whose creator has been revoked since.
    ///
    /// A credential can push its own entries out of the audit log by creating more tokens. A token without an entry
    /// therefore ends with any credential.
    pub fn withdrawn_tokens(&self) -> BTreeSet<&str> {
        let origins = LazyCell::new(|| Origins::of(self));
        let is_withdrawn = |id: &str, token: &Token| match origins.creators.get(id) {
            Some(creator) => origins.revoked.contains(id) || self.is_revoked(creator),
            None => origins.may_precede_revocation(token),
        };

        let open = self.tokens.iter().filter(|(_, token)| token.used_by.is_none() && !token.revoked);
        open.filter(|(id, token)| is_withdrawn(id, token)).map(|(id, _)| id.as_str()).collect_tree()
    }

    /// The state of each token, by id. An unused token of a revoked credential counts as revoked.
    pub fn token_states(&self, now_ms: u64) -> BTreeMap<&str, TokenState> {
        let withdrawn = self.withdrawn_tokens();
        let state = |id: &str, token: &Token| match token.state(now_ms) {
            TokenState::Unused if withdrawn.contains(id) => TokenState::Revoked,
            stored => stored,
        };

        self.tokens.iter().map(|(id, token)| (id.as_str(), state(id, token))).collect_tree()
    }

    /// Rejects a token of a revoked credential. This runs before a join enters the log, because nodes of the previous
    /// release would apply the join.
    pub fn check_token_creator(&self, id: &str) -> Result<(), Refusal> {
        if self.withdrawn_tokens().contains(id) { Err(Refusal::TokenRevoked) } else { Ok(()) }
    }

    fn is_revoked(&self, credential: &str) -> bool {
        match credential {
            SHARED_CREDENTIAL => self.is_shared_credential_revoked(),
            named => named.parse().is_ok_and(|name| self.credential(&name).is_some_and(|it| it.revoked)),
        }
    }
}
