//! A restored hub takes back the decisions that were made after its backup (ADR 56).
//!
//! **Guarantee:** whatever takes rights away is in effect at once. Whatever gives rights waits until a member without a
//! scope or an operator has confirmed, and no decision overrides a later one.

use mesh::model::{ClusterName, CredentialName, Scope, ScopeRecord};

use super::change;
use crate::credential::SHARED_CREDENTIAL;
use crate::decision::{
    Acceptance, Content, Decision, Effect, Grants, HandIn, Membership, Numbers, Presence, Recovery, Subject,
};
use crate::key::Key;
use crate::record::Record;
use crate::refusal::Refusal;
use crate::resource::{SignedFact, Value};
use crate::state::apply_context::{ApplyContext, CommandEffect};
use crate::state::{State, credentials, former_members, instances, join, scopes, sites};
use crate::tagged::Tagged;

impl State {
    /// The part of a hand-in that would change the state, if any. A node proposes only that, so that a member which
    /// repeats itself causes no write.
    pub fn news_in(&self, mut hand_in: HandIn) -> Option<HandIn> {
        let recovery = self.recovery()?;

        hand_in.decisions.retain(|decision| self.is_news(decision));
        hand_in.completed_by.take_if(|member| recovery.confirmed_by.is_some() || !self.may_confirm(member));

        (!hand_in.decisions.is_empty() || hand_in.completed_by.is_some()).then_some(hand_in)
    }

    fn is_news(&self, decision: &Decision) -> bool {
        match &decision.content {
            Content::Member(stated) => {
                self.merged(stated, decision.numbers).is_some() || self.newer_bundle(stated).is_some()
            }
            Content::Credential { name, key_sha256 } => {
                let is_newer = decision.numbers.standing > self.numbers(&Subject::Credential(name.clone())).standing;
                let stored = self.credential(name).filter(|it| !it.revoked);
                let is_in_effect = stored.is_some_and(|it| Some(it.issued.key_sha256) == *key_sha256);

                // A name that has ended here still takes the newer number. Another backup may have a key from in between.
                is_newer && !is_in_effect
            }
        }
    }

    /// What holds for a name if the newer parts of `stated` replace the known ones. `None` if that changes nothing.
    fn merged(&self, stated: &Membership, numbers: Numbers) -> Option<Membership> {
        let known_numbers = self.numbers(&Subject::Member(stated.cluster.clone()));
        let is_standing_newer = numbers.standing > known_numbers.standing;

        let Some(known) = self.waiting(&stated.cluster).cloned().or_else(|| self.membership(&stated.cluster)) else {
            let is_forgotten = self.recovery().is_some_and(|it| numbers.standing <= it.forgotten);
            return (is_standing_newer && !is_forgotten).then(|| stated.clone());
        };

        let mut merged = known.clone();
        if is_standing_newer && !is_same_standing(stated, &known) {
            (merged.record, merged.standing) = (stated.record.clone(), stated.standing.clone());
        }
        if numbers.scope > known_numbers.scope && stated.scope.is_some() {
            merged.scope.clone_from(&stated.scope);
        }
        (merged != known).then_some(merged)
    }

    /// The roots that a member has rotated to since the backup. Without them, the hub would not recognise it.
    fn newer_bundle<'a>(&self, stated: &'a Membership) -> Option<&'a SignedFact> {
        let Presence::Member { bundle: Some(bundle), .. } = &stated.standing else { return None };
        let is_declined = self.recovery().is_some_and(|it| it.grants == Grants::Declined);
        let is_same_member = self.cluster(&stated.cluster) == Some(&stated.record);
        let is_newer = self.bundle(&stated.cluster).is_none_or(|it| it.content.serial < bundle.content.serial);

        (is_same_member && is_newer && !is_declined).then_some(bundle)
    }

    /// Whether a decision about a credential's name ends the credential that has the name here.
    fn is_ended_by(&self, name: &CredentialName, key_sha256: Option<[u8; 32]>) -> bool {
        match self.credential(name) {
            Some(stored) => !stored.revoked && Some(stored.issued.key_sha256) != key_sha256,
            None => name.as_str() == SHARED_CREDENTIAL && !self.is_shared_credential_revoked(),
        }
    }
}

fn is_same_standing(one: &Membership, other: &Membership) -> bool {
    one.record == other.record && (one.standing == Presence::Removed) == (other.standing == Presence::Removed)
}

/// Applies what a member has handed in.
pub(in crate::state) fn take(context: &mut ApplyContext<'_>, hand_in: &HandIn, now_ms: u64) -> CommandEffect {
    let Some(HandIn { decisions, completed_by }) = context.state().news_in(hand_in.clone()) else {
        return CommandEffect::Replayed(context.revision() - 1);
    };

    for decision in &decisions {
        match &decision.content {
            Content::Member(stated) => take_membership(context, stated, decision.numbers),
            Content::Credential { name, key_sha256 } => take_credential(context, name, *key_sha256, decision.numbers),
        }
    }

    // Asked again, because the member may just have handed in its own removal or scope.
    let confirmer = completed_by.filter(|member| context.state().may_confirm(member));
    if let Some(member) = &confirmer {
        confirm(context, member.to_string());
    }
    grant_if_confirmed(context, now_ms);

    let names = Vec::from_iter(decisions.iter().map(|it| it.content.subject().name().to_owned()));
    let taken = (!names.is_empty()).then(|| format!("take back decisions about {}", names.join(", ")));
    let confirmed = confirmer.map(|member| format!("cluster {member} knows of no later decision"));
    CommandEffect::Changed(Vec::from_iter(taken.into_iter().chain(confirmed)).join("; "))
}

/// Lets waiting decisions take effect, as an operator has asked.
pub(in crate::state) fn accept(
    context: &mut ApplyContext<'_>,
    acceptance: &Acceptance,
    actor: &str,
    now_ms: u64,
) -> Result<CommandEffect, Refusal> {
    let invalid = |why: String| Err(Refusal::Invalid { why });
    let Some(recovery) = context.state().recovery() else {
        return invalid("the hub was not restored, so no decision waits\nhint: see `hubctl clusters`".to_owned());
    };

    match acceptance {
        Acceptance::Confirmation if recovery.confirmed_by.is_some() => {
            Ok(CommandEffect::Replayed(context.revision() - 1))
        }
        Acceptance::Confirmation => {
            confirm(context, actor.to_owned());
            grant_if_confirmed(context, now_ms);
            Ok(CommandEffect::Changed("confirm that no later decision exists".to_owned()))
        }
        Acceptance::Members(members) => {
            for member in members {
                if let Err(why) = grant(context, member, now_ms) {
                    return invalid(format!("{member}: {why}"));
                }
            }
            let names = Vec::from_iter(members.iter().map(ClusterName::as_str)).join(", ");
            Ok(CommandEffect::Changed(format!("accept the returned decisions about {names}")))
        }
        Acceptance::Rejection(members) => {
            for member in members {
                if let Err(why) = reject(context, member) {
                    return invalid(format!("{member}: {why}"));
                }
            }
            let names = Vec::from_iter(members.iter().map(ClusterName::as_str)).join(", ");
            Ok(CommandEffect::Changed(format!("reject the returned decisions about {names}")))
        }
    }
}

fn confirm(context: &mut ApplyContext<'_>, by: String) {
    let Some(recovery) = context.state().recovery().cloned() else { return };
    context.put_record(Record::Recovery(Tagged(Recovery { confirmed_by: Some(by), ..recovery })));
}

fn take_credential(
    context: &mut ApplyContext<'_>,
    name: &CredentialName,
    key_sha256: Option<[u8; 32]>,
    numbers: Numbers,
) {
    let is_ended = context.state().is_ended_by(name, key_sha256);
    if is_ended {
        credentials::end(context, name);
    }

    change(context, &Subject::Credential(name.clone()), |numbered| {
        numbered.numbers.standing = numbered.numbers.standing.max(numbers.standing);
        numbered.returned.extend(is_ended.then_some(Effect::Revocation));
    });
}

/// Takes away what a decision does not give, and lets the rest of it wait.
fn take_membership(context: &mut ApplyContext<'_>, stated: &Membership, numbers: Numbers) {
    if let Some(bundle) = context.state().newer_bundle(stated) {
        context.put(Key::Bundle(stated.cluster.clone()), Value::Signed(bundle.clone().into()));
    }
    let Some(wanted) = context.state().merged(stated, numbers) else { return };

    let is_narrowed = narrow(context, &wanted);
    let is_removed = remove(context, &wanted);
    let is_waiting = context.state().grant_needed_for(&wanted).is_some();

    change(context, &Subject::Member(wanted.cluster.clone()), |numbered| {
        numbered.numbers.standing = numbered.numbers.standing.max(numbers.standing);
        numbered.numbers.scope = numbered.numbers.scope.max(numbers.scope);
        numbered.returned.extend(is_removed.then_some(Effect::Removal));
        numbered.returned.extend((is_narrowed && !is_removed).then_some(Effect::NarrowerScope));
        numbered.waiting = is_waiting.then_some(wanted);
    });
}

/// Limits a name to the rights that both the state and `wanted` give it. Returns whether a member has lost any.
fn narrow(context: &mut ApplyContext<'_>, wanted: &Membership) -> bool {
    let Some(stated) = &wanted.scope else { return false };
    let current = context.state().scope_of_name(&wanted.cluster).cloned();
    let current = current.unwrap_or_else(|| ScopeRecord { scope: Scope::unrestricted(), set_at_ms: 0 });
    let loses_rights = current.scope.excess_over(&stated.scope).is_some();

    // Agents compare the time, so only the stated scope itself may have the stated time.
    let narrowed = match stated.scope.excess_over(&current.scope) {
        None => stated.clone(),
        Some(_) => ScopeRecord { scope: current.scope.intersection(&stated.scope), ..current },
    };
    scopes::put(context, &wanted.cluster, narrowed);

    loses_rights && context.state().cluster(&wanted.cluster).is_some()
}

/// Removes the member that has the name, unless `wanted` says that it is still the member. Returns whether there was one.
fn remove(context: &mut ApplyContext<'_>, wanted: &Membership) -> bool {
    let is_removal = wanted.standing == Presence::Removed;
    let has_ended = context.state().cluster(&wanted.cluster).is_some_and(|it| is_removal || *it != wanted.record);

    if has_ended {
        former_members::remove(context, &wanted.cluster);
    }
    if is_removal {
        former_members::reserve(context, &wanted.cluster, &wanted.record);
    }
    has_ended
}

fn grant_if_confirmed(context: &mut ApplyContext<'_>, now_ms: u64) {
    if !context.state().recovery().is_some_and(|it| it.grants == Grants::OnceConfirmed && it.confirmed_by.is_some()) {
        return;
    }

    let waiting = context.state().all_numbered().filter_map(|it| Some(it.waiting.as_ref()?.cluster.clone()));
    for member in Vec::from_iter(waiting) {
        // A join that is not possible goes on waiting, and the report shows it.
        let _ = grant(context, &member, now_ms);
    }
}

/// Gives effect to the waiting decision about a member. The error says why that is not possible, and nothing has changed.
fn grant(context: &mut ApplyContext<'_>, member: &ClusterName, now_ms: u64) -> Result<(), String> {
    let (wanted, effect) = waiting_for(context.state(), member)?;

    if effect == Effect::Join {
        readmit(context, &wanted, now_ms)?;
    }
    if let Some(scope) = wanted.scope {
        scopes::put(context, member, scope);
    }

    change(context, &Subject::Member(member.clone()), |numbered| {
        numbered.returned.insert(effect);
        numbered.waiting = None;
    });
    Ok(())
}

/// Replaces the waiting decision about a member with what is in effect. A cluster whose join waits counts as removed.
fn reject(context: &mut ApplyContext<'_>, member: &ClusterName) -> Result<(), String> {
    let (wanted, effect) = waiting_for(context.state(), member)?;
    if effect == Effect::Join {
        former_members::reserve(context, member, &wanted.record);
    }

    let revision = context.revision();
    change(context, &Subject::Member(member.clone()), |numbered| {
        numbered.numbers.scope = revision;
        numbered.waiting = None;
        if effect == Effect::Join {
            numbered.numbers.standing = revision;
        }
    });
    Ok(())
}

fn waiting_for(state: &State, member: &ClusterName) -> Result<(Membership, Effect), String> {
    let waiting = state.waiting(member).and_then(|it| Some((it.clone(), state.grant_needed_for(it)?)));
    waiting.ok_or_else(|| "no decision waits\nhint: see `hubctl hub decisions`".to_owned())
}

fn readmit(context: &mut ApplyContext<'_>, wanted: &Membership, now_ms: u64) -> Result<(), String> {
    let Membership { cluster, record, standing, .. } = wanted;
    let Presence::Member { bundle: Some(bundle), admission } = standing else {
        return Err("its roots were too large to keep\nhint: join it again with a token".to_owned());
    };
    if let Some(owner) = context.state().cluster_of(&record.trust_domain) {
        return Err(format!("{owner} has its trust domain\nhint: remove {owner} first"));
    }

    let scope = context.state().scope_of_name(cluster).cloned();
    former_members::release(context, cluster, &record.trust_domain);
    join::admit(context, cluster, record.clone(), bundle, now_ms);
    sites::readmit(context, cluster, admission);
    instances::await_holder(context, cluster);
    if let Some(scope) = scope {
        scopes::put(context, cluster, scope);
    }
    Ok(())
}
