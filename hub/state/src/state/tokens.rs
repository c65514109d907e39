//! Creating and revoking join tokens.

use mesh::model::{ClusterName, Scope, TrustDomain};

use super::apply_context::{ApplyContext, CommandEffect};
use super::{credentials, scopes, sites};
use crate::command::Command;
use crate::quota::TOKENS_KEPT;
use crate::record::Record;
use crate::refusal::Refusal;
use crate::requests::NewToken;
use crate::state::State;
use crate::token::{Token, TokenState};

pub(super) fn create(
    context: &mut ApplyContext<'_>,
    command: &Command,
    new: &NewToken,
    reuses_name: bool,
    scope: Option<&Scope>,
) -> Result<CommandEffect, Refusal> {
    let scope = scope_for(context.state(), &command.actor, &new.cluster, scope)?;
    let effect = store(context, new, command.now_ms)?;
    let CommandEffect::Changed(mut description) = effect else { return Ok(effect) };

    if let Some(creator) = credentials::of_actor(context.state(), &command.actor).map(|it| it.issued.name.clone()) {
        if reuses_name && context.state().site_limits(&creator).is_some() {
            let why = "a credential for sites cannot reuse a name\nhint: omit --reuse-name".to_owned();
            return Err(Refusal::Invalid { why });
        }
        sites::count(context, &creator, new);
    }

    if reuses_name {
        context.put_record(Record::NameReuse { token_id: new.id.clone() });
        description.push_str(", reusing the name");
    }
    if let Some(scope) = scope {
        description.push_str(&format!(", scope: {scope}"));
        context.put_record(Record::TokenScope { token_id: new.id.clone(), scope });
    }
    Ok(CommandEffect::Changed(description))
}

/// The scope of a token that this actor creates, within the limits of its credential.
pub(super) fn scope_for(
    state: &State,
    actor: &str,
    cluster: &ClusterName,
    wanted: Option<&Scope>,
) -> Result<Option<Scope>, Refusal> {
    let ceiling = match credentials::of_actor(state, actor) {
        Some(credential) => state.ceiling_for(&credential.issued.name, cluster)?,
        None => None,
    };

    scopes::of_new_token(wanted, ceiling.as_ref())
}

impl State {
    /// Whether a member that joins with a token of this actor gets a scope that the token does not ask for: from the
    /// actor's ceiling, or because its name has one.
    pub fn imposes_scope(&self, actor: &str, cluster: &ClusterName) -> Result<bool, Refusal> {
        Ok(scope_for(self, actor, cluster, None)?.is_some() || self.is_restricted(cluster))
    }
}

fn store(context: &mut ApplyContext<'_>, new: &NewToken, now_ms: u64) -> Result<CommandEffect, Refusal> {
    check_not_reserved(&new.cluster, &new.trust_domain)?;
    if let Some(owner) = context.state().cluster_of(&new.trust_domain)
        && *owner != new.cluster
    {
        return Err(Refusal::TrustDomainTaken { trust_domain: new.trust_domain.clone(), cluster: owner.clone() });
    }
    let token = Token {
        secret_sha256: new.secret_sha256,
        cluster: new.cluster.clone(),
        trust_domain: new.trust_domain.clone(),
        expires_at_ms: new.expires_at_ms,
        revoked: false,
        used_by: None,
    };
    match context.state().tokens.get(&new.id) {
        // The shell retries with the same id and secret when the leader is lost meanwhile.
        Some(existing) if *existing == token => return Ok(CommandEffect::Replayed(context.revision() - 1)),
        Some(_) => return Err(Refusal::Invalid { why: "a token with this id exists".to_owned() }),
        None => evict_unusable_tokens(context, now_ms)?,
    }
    context.put_token(&new.id, token);
    Ok(CommandEffect::Changed(format!("create token {} for cluster {} ({})", new.id, new.cluster, new.trust_domain)))
}

/// Evicts unusable tokens, those that expire first before the others, until there is space for one more.
fn evict_unusable_tokens(context: &mut ApplyContext<'_>, now_ms: u64) -> Result<(), Refusal> {
    let excess = (context.state().tokens.len() + 1).saturating_sub(TOKENS_KEPT);
    if excess == 0 {
        return Ok(());
    }
    let unusable = context.state().tokens.iter().filter(|(_, token)| token.state(now_ms) != TokenState::Unused);
    let mut unusable: Vec<(u64, String)> = unusable.map(|(id, token)| (token.expires_at_ms, id.clone())).collect();
    if unusable.len() < excess {
        return Err(Refusal::Invalid { why: format!("there are {TOKENS_KEPT} unused tokens already") });
    }
    unusable.sort_unstable();
    for (_, id) in unusable.into_iter().take(excess) {
        context.delete_token(&id);
    }
    Ok(())
}

pub(super) fn revoke(context: &mut ApplyContext<'_>, id: &str) -> Result<CommandEffect, Refusal> {
    let Some(token) = context.state().tokens.get(id).cloned() else { return Err(Refusal::TokenUnknown) };
    if token.revoked {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }
    context.put_token(id, Token { revoked: true, ..token });
    Ok(CommandEffect::Changed(format!("revoke token {id}")))
}

/// `hub` is the name of the hub's own trust domain in every mesh.
pub(super) fn check_not_reserved(cluster: &ClusterName, trust_domain: &TrustDomain) -> Result<(), Refusal> {
    let is_hub = |name: &str| name == "hub" || name.starts_with("hub.");
    match [cluster.as_str(), trust_domain.as_str()].into_iter().find(|name| is_hub(name)) {
        Some(name) => Err(Refusal::Reserved { name: name.to_owned() }),
        None => Ok(()),
    }
}
