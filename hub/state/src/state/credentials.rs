//! Creating and revoking the credentials of operators.

use mesh::model::{CredentialName, Scope};

use super::apply_context::{ApplyContext, CommandEffect};
use super::sites;
use crate::command::Command;
use crate::credential::{
    Credential, CredentialState, IssuedCredential, OPERATORS_NAMESPACE, OperatorRole, ROOT_HOLDER, SHARED_CREDENTIAL,
};
use crate::feature_level::FeatureLevel;
use crate::quota::CREDENTIALS_KEPT;
use crate::record::{Record, RecordKey};
use crate::refusal::Refusal;
use crate::requests::{Ceiling, CredentialRequest};
use crate::sites::SiteLimits;
use crate::state::State;
use crate::token::TokenState;

/// With this many unused tokens only administrators can create more, so that a looping pipeline does not block them.
const AUTOMATION_TOKENS_MAX: usize = 1000;

/// The limits that an actor's credential puts on its command. A node that lags may have admitted a caller whose
/// revocation is earlier in the log.
pub(super) fn check_actor(state: &State, command: &Command) -> Result<(), Refusal> {
    let Some((_, account)) = command.actor.rsplit_once("/sa/") else { return Ok(()) };
    if account == SHARED_CREDENTIAL && state.is_shared_credential_revoked() {
        return Err(Refusal::CredentialRevoked);
    }
    let Some(credential) = of_actor(state, &command.actor) else { return Ok(()) };
    if credential.revoked {
        return Err(Refusal::CredentialRevoked);
    }
    let unused = || state.tokens.values().filter(|token| token.state(command.now_ms) == TokenState::Unused).count();
    if credential.issued.role == OperatorRole::TokenCreator && unused() >= AUTOMATION_TOKENS_MAX {
        let why = format!("there are {AUTOMATION_TOKENS_MAX} unused tokens already\nhint: wait until some expire");
        return Err(Refusal::Invalid { why });
    }
    Ok(())
}

/// The named credential with this identity.
pub(super) fn of_actor<'a>(state: &'a State, actor: &str) -> Option<&'a Credential> {
    let (_, name) =
        actor.rsplit_once("/sa/").filter(|(path, _)| path.rsplit('/').next() == Some(OPERATORS_NAMESPACE))?;
    state.credential(&name.parse().ok()?)
}

pub(super) fn issue(
    context: &mut ApplyContext<'_>,
    command: &Command,
    request: &CredentialRequest,
) -> Result<CommandEffect, Refusal> {
    let CredentialRequest { credential, roots, ceiling } = request;

    match ceiling {
        Some(Ceiling { scope, sites: Some(limits) }) => {
            create_for_sites(context, command, credential, roots, scope, limits)
        }
        Some(Ceiling { scope, sites: None }) => create(context, command, credential, roots, Some(scope)),
        None => create(context, command, credential, roots, None),
    }
}

pub(super) fn create(
    context: &mut ApplyContext<'_>,
    command: &Command,
    new: &IssuedCredential,
    roots: &[String],
    ceiling: Option<&Scope>,
) -> Result<CommandEffect, Refusal> {
    if ceiling.is_some() && new.role != OperatorRole::TokenCreator {
        let why = "only a token creator can have a ceiling\nhint: pass --role token-creator".to_owned();
        return Err(Refusal::Invalid { why });
    }
    if [SHARED_CREDENTIAL, ROOT_HOLDER].contains(&new.name.as_str()) {
        return Err(Refusal::Invalid { why: format!("the name {} is reserved\nhint: choose another name", new.name) });
    }

    let is_active = |credential: &Credential| credential.state(command.now_ms, roots) == CredentialState::Active;
    match context.state().credential(&new.name) {
        Some(existing) if existing.issued.key_sha256 == new.key_sha256 => {
            // A retry at another node has a later expiry.
            if is_active(existing) && existing.issued.role == new.role {
                return Ok(CommandEffect::Replayed(context.revision() - 1));
            }
            return Err(Refusal::Invalid { why: "the key was used before\nhint: generate a new key".to_owned() });
        }
        Some(existing) if is_active(existing) => return Err(Refusal::CredentialExists { name: new.name.clone() }),
        Some(_) => {}
        None => make_room(context, is_active)?,
    }

    let credential = Credential { issued: new.clone(), created_by: command.actor.clone(), revoked: false };
    context.put_record(Record::Credential(credential));
    sites::forget(context, &new.name);
    match ceiling {
        Some(scope) => context.put_record(Record::Ceiling { name: new.name.clone(), scope: scope.clone() }),
        None => context.delete_record(RecordKey::Ceiling(new.name.clone())),
    }

    let ceiling = ceiling.map(|scope| format!(", ceiling: {scope}")).unwrap_or_default();
    Ok(CommandEffect::Changed(format!("create credential {} with role {}{ceiling}", new.name, new.role.as_str())))
}

pub(super) fn create_for_sites(
    context: &mut ApplyContext<'_>,
    command: &Command,
    new: &IssuedCredential,
    roots: &[String],
    ceiling: &Scope,
    limits: &SiteLimits,
) -> Result<CommandEffect, Refusal> {
    let effect = create(context, command, new, roots, Some(ceiling))?;
    let CommandEffect::Changed(description) = effect else { return Ok(effect) };

    context.put_record(Record::SiteLimits { name: new.name.clone(), limits: limits.clone() });
    Ok(CommandEffect::Changed(format!("{description}, for {} sites named {}", limits.max_joins, limits.names)))
}

/// Forgetting a revoked credential is safe, because only those in the state are accepted.
fn make_room(context: &mut ApplyContext<'_>, is_active: impl Fn(&Credential) -> bool) -> Result<(), Refusal> {
    if context.state().credentials().count() < CREDENTIALS_KEPT {
        return Ok(());
    }
    let ended = context.state().credentials().filter(|credential| !is_active(credential));
    let Some(oldest) = ended.min_by_key(|credential| credential.issued.expires_at_ms) else {
        let why =
            format!("there are {CREDENTIALS_KEPT} active credentials already\nhint: revoke those that are unused");
        return Err(Refusal::Invalid { why });
    };
    let name = oldest.issued.name.clone();
    sites::forget(context, &name);
    context.delete_record(RecordKey::Ceiling(name.clone()));
    context.delete_record(RecordKey::Credential(name));
    Ok(())
}

pub(super) fn revoke(
    context: &mut ApplyContext<'_>,
    name: &CredentialName,
    roots: &[String],
    now_ms: u64,
) -> Result<CommandEffect, Refusal> {
    let is_revoked = match context.state().credential(name) {
        Some(credential) => credential.revoked,
        None if name.as_str() == SHARED_CREDENTIAL => context.state().is_shared_credential_revoked(),
        None => return Err(Refusal::CredentialUnknown { name: name.clone() }),
    };
    if is_revoked {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }
    // Once all administrators have expired, the root's holder must still be able to revoke other credentials.
    let had_administrator = context.state().has_administrator(now_ms, roots);
    end(context, name);
    if had_administrator && !context.state().has_administrator(now_ms, roots) {
        return Err(Refusal::LastAdministrator { name: name.clone() });
    }
    Ok(CommandEffect::Changed(format!("revoke credential {name}")))
}

/// Marks a known credential as revoked, and deletes the tokens that end with it.
pub(super) fn end(context: &mut ApplyContext<'_>, name: &CredentialName) {
    let record = match context.state().credential(name) {
        Some(credential) => Record::Credential(Credential { revoked: true, ..credential.clone() }),
        None => Record::SharedCredentialRevoked,
    };

    context.put_record(record);
    sites::delete_tokens(context, name);
    delete_withdrawn_tokens(context);
}

/// Below feature level 6 the tokens stay, as on a node of the previous release, and [`State::check_token_creator`]
/// rejects them.
fn delete_withdrawn_tokens(context: &mut ApplyContext<'_>) {
    if context.state().feature_level() < FeatureLevel::TAGGED {
        return;
    }

    for id in Vec::from_iter(context.state().withdrawn_tokens().into_iter().map(str::to_owned)) {
        context.delete_token(&id);
    }
}

impl State {
    /// The named credentials, by name.
    pub fn credentials(&self) -> impl Iterator<Item = &Credential> {
        let following = self.records.range(RecordKey::SharedCredentialRevoked..RecordKey::Restrictions);
        following.filter_map(|(_, record)| match record {
            Record::Credential(credential) => Some(credential),
            _ => None,
        })
    }

    /// Whether the credential from `hubctl hub init` is revoked, with all its copies and reissues.
    pub fn is_shared_credential_revoked(&self) -> bool {
        self.records.contains_key(&RecordKey::SharedCredentialRevoked)
    }

    pub(crate) fn credential(&self, name: &CredentialName) -> Option<&Credential> {
        match self.records.get(&RecordKey::Credential(name.clone())) {
            Some(Record::Credential(credential)) => Some(credential),
            _ => None,
        }
    }

    fn has_administrator(&self, now_ms: u64, roots: &[String]) -> bool {
        let mut active = self.credentials().filter(|it| it.state(now_ms, roots) == CredentialState::Active);
        !self.is_shared_credential_revoked() || active.any(|it| it.issued.role == OperatorRole::Admin)
    }
}
