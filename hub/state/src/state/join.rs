//! A cluster becomes a member. The shell has verified the proof and the bundle's signature; the token is checked here.

use std::sync::Arc;

use mesh::model::ClusterName;

use super::apply_context::{ApplyContext, CommandEffect};
use super::tokens::check_not_reserved;
use super::{former_members, quotas, scopes, serials};
use crate::command::Join;
use crate::key::Key;
use crate::lease::LeaseRecord;
use crate::quota::{ClusterQuota, Usage};
use crate::refusal::Refusal;
use crate::resource::{ClusterRecord, SignedFact, Statement, Value};
use crate::state::State;
use crate::token::{PresentedToken, Token, TokenUse};

pub(super) fn apply(context: &mut ApplyContext<'_>, join: &Join, now_ms: u64) -> Result<CommandEffect, Refusal> {
    check_not_reserved(&join.cluster, &join.trust_domain)?;
    let presented = PresentedToken {
        id: &join.token_id,
        secret_sha256: &join.secret_sha256,
        cluster: &join.cluster,
        trust_domain: &join.trust_domain,
        request_id: &join.request_id,
    };
    let token = context.state().check_token(&presented, now_ms)?.clone();
    match &token.used_by {
        Some(used) if used.key_fingerprint == join.key_fingerprint => {
            return Ok(CommandEffect::Replayed(used.revision));
        }
        Some(_) => return Err(Refusal::TokenUsed),
        None => {}
    }
    check_bundle(join)?;
    check_members(context, join)?;
    serials::accept(context, &Key::Bundle(join.cluster.clone()), join.bundle.content.serial)?;
    let limit = scopes::limit_of_join(context.state(), join);
    scopes::count_join(context, &join.cluster, limit.as_ref());
    if context.state().is_versioned() {
        check_second_join(context.state(), join)?;
        former_members::claim_names(context, join)?;
    }
    scopes::check_join(context.state(), join)?;
    context.put_token(&join.token_id, Token { used_by: Some(used_by(context, join)), ..token });
    let record = ClusterRecord {
        trust_domain: join.trust_domain.clone(),
        joined_at_ms: now_ms,
        key_fingerprint: join.key_fingerprint,
    };
    admit(context, &join.cluster, record, &join.bundle, now_ms);
    let scope = scopes::apply_join(context, join, limit, now_ms)?;
    let scope = scope.map(|it| format!(", scope: {it}")).unwrap_or_default();
    Ok(CommandEffect::Changed(format!("join cluster {} ({}){scope}", join.cluster, join.trust_domain)))
}

impl State {
    /// Checks a token before any signature is verified: with `Err` the join would be rejected. A used token is accepted
    /// for a retry of the same request, even when it has expired meanwhile; whether the key is the same, only the join
    /// itself checks.
    pub fn check_token(&self, presented: &PresentedToken<'_>, now_ms: u64) -> Result<&Token, Refusal> {
        let token = match self.tokens.get(presented.id) {
            Some(token) if token.secret_sha256 == *presented.secret_sha256 => token,
            _ => return Err(Refusal::TokenUnknown),
        };
        if token.revoked {
            return Err(Refusal::TokenRevoked);
        }
        if token.cluster != *presented.cluster || token.trust_domain != *presented.trust_domain {
            let (cluster, trust_domain) = (token.cluster.clone(), token.trust_domain.clone());
            return Err(Refusal::TokenForOtherCluster { cluster, trust_domain });
        }
        match &token.used_by {
            Some(used) if used.request_id == presented.request_id => Ok(token),
            Some(_) => Err(Refusal::TokenUsed),
            None if token.expires_at_ms <= now_ms => Err(Refusal::TokenExpired),
            None => Ok(token),
        }
    }
}

fn check_bundle(join: &Join) -> Result<(), Refusal> {
    let key = Key::Bundle(join.cluster.clone());
    let facts = &join.bundle.content;
    let states_it =
        matches!(&facts.statement, Statement::Bundle { trust_domain } if *trust_domain == join.trust_domain);
    if !states_it || facts.cluster != join.cluster {
        return Err(Refusal::Mismatch { key });
    }
    if join.bundle.bytes.len() > ClusterQuota::CURRENT.value_bytes {
        let (what, limit) = ("bytes per value".to_owned(), ClusterQuota::CURRENT.value_bytes as u64);
        return Err(Refusal::Quota { cluster: join.cluster.clone(), what, limit });
    }
    Ok(())
}

fn check_members(context: &ApplyContext<'_>, join: &Join) -> Result<(), Refusal> {
    match context.state().cluster(&join.cluster) {
        Some(record) if record.key_fingerprint != join.key_fingerprint => {
            return Err(Refusal::AlreadyMember { cluster: join.cluster.clone() });
        }
        _ => {}
    }
    match context.state().cluster_of(&join.trust_domain) {
        Some(owner) if *owner != join.cluster => {
            Err(Refusal::TrustDomainTaken { trust_domain: join.trust_domain.clone(), cluster: owner.clone() })
        }
        _ => Ok(()),
    }
}

/// What a member's second join must not change. Feature level 1 applies a join without these checks.
pub(super) fn check_second_join(state: &State, join: &Join) -> Result<(), Refusal> {
    let cluster = &join.cluster;
    let Some(record) = state.cluster(cluster).filter(|record| record.key_fingerprint == join.key_fingerprint) else {
        return Ok(());
    };
    if record.trust_domain != join.trust_domain {
        let why = format!(
            "trust_domain: cluster {cluster} is a member with {}; hint: join with that, or leave first",
            record.trust_domain
        );
        return Err(Refusal::Invalid { why });
    }
    let before = state.usage(cluster);
    let replaced = state.bundle(cluster).map_or(0, |bundle| bundle.bytes.len());
    quotas::check(state, cluster, Usage { bytes: before.bytes - replaced + join.bundle.bytes.len(), ..before }, before)
}

fn used_by(context: &ApplyContext<'_>, join: &Join) -> TokenUse {
    TokenUse {
        key_fingerprint: join.key_fingerprint,
        request_id: join.request_id.clone(),
        revision: context.revision(),
    }
}

/// Stores a member with its bundle and a lease. A member that joins again keeps its record.
pub(super) fn admit(
    context: &mut ApplyContext<'_>,
    cluster: &ClusterName,
    record: ClusterRecord,
    bundle: &SignedFact,
    now_ms: u64,
) {
    let key = Key::Cluster(cluster.clone());
    let value = context.state().resources.get(&key).map_or(Value::Cluster(record), |known| known.value.clone());
    context.put(key, value);
    context.put(Key::Bundle(cluster.clone()), Value::Signed(Arc::new(bundle.clone())));
    let lease = Key::Lease(cluster.clone());
    if !context.state().resources.contains_key(&lease) {
        context.put(lease, Value::Lease(LeaseRecord { live: true, changed_at_ms: now_ms, epoch: 1 }));
    }
}
