//! Giving members their scopes (ADR 43).

use mesh::model::{ClusterName, CredentialName, Scope, ScopeRecord};

use super::apply_context::{ApplyContext, CommandEffect};
use super::{restrictions, serials};
use crate::command::Join;
use crate::key::Key;
use crate::key_range;
use crate::record::{Record, RecordKey};
use crate::refusal::Refusal;
use crate::state::State;

/// Stores the scope of a member, or of a name that has none now.
pub(super) fn put(context: &mut ApplyContext<'_>, cluster: &ClusterName, scope: ScopeRecord) {
    if context.state().scope_of_name(cluster) == Some(&scope) {
        return;
    }

    let is_member = replace(context, cluster, scope.clone()).is_ok();
    if !is_member {
        context.put_record(Record::FormerScope { cluster: cluster.clone(), scope });
    }
}

pub(super) fn set(
    context: &mut ApplyContext<'_>,
    cluster: &ClusterName,
    scope: &Scope,
    replaces_set_at_ms: u64,
    now_ms: u64,
) -> Result<CommandEffect, Refusal> {
    context.require_member(cluster)?;
    match context.state().scope_of_name(cluster).filter(|current| current.set_at_ms != replaces_set_at_ms) {
        Some(current) if current.scope == *scope => Ok(CommandEffect::Replayed(context.revision() - 1)),
        Some(_) => {
            Err(Refusal::Invalid { why: "the scope has changed meanwhile\nhint: run the command again".to_owned() })
        }
        None => {
            if scope.restricts() && !context.state().is_restricted(cluster) {
                restrictions::count(context, 1);
            }
            replace(
                context,
                cluster,
                ScopeRecord { scope: scope.clone(), set_at_ms: next_time(context.state(), cluster, now_ms) },
            )?;
            Ok(CommandEffect::Changed(format!("set the scope of cluster {cluster}: {scope}")))
        }
    }
}

/// A token gets what it does not say from the ceiling of its creator.
pub(super) fn of_new_token(wanted: Option<&Scope>, ceiling: Option<&Scope>) -> Result<Option<Scope>, Refusal> {
    let Some((wanted, ceiling)) = wanted.zip(ceiling) else { return Ok(wanted.or(ceiling).cloned()) };
    let peers = if wanted.peers.is_everything() { &ceiling.peers } else { &wanted.peers };
    let scope = Scope { peers: peers.clone(), ..wanted.clone() };
    match scope.excess_over(ceiling) {
        Some(excess) => Err(Refusal::AboveCeiling { excess, ceiling: ceiling.to_string() }),
        None => Ok(Some(scope)),
    }
}

/// The join of a copy must not take rights from the instance that serves.
pub(super) fn check_join(state: &State, Join { cluster, token_id, .. }: &Join) -> Result<(), Refusal> {
    let current = state.scope_of_name(cluster).map_or_else(Scope::unrestricted, |it| it.scope.clone());
    let of_token = state.token_scope(token_id).filter(|_| state.is_live(cluster));
    let Some(lost) = of_token.and_then(|it| current.excess_over(it)) else { return Ok(()) };
    let hint =
        format!("use a token with its current scope, or narrow that first with `hubctl cluster scope {cluster}`");
    Err(Refusal::Invalid {
        why: format!("the token would take {lost} from the running member {cluster}\nhint: {hint}"),
    })
}

/// The most rights that a join gives: those of its token, and for a new member also those of its join entry.
pub(super) fn limit_of_join(state: &State, Join { cluster, token_id, .. }: &Join) -> Option<Scope> {
    let entry = state.join_entry(cluster).filter(|_| state.cluster(cluster).is_none());
    let limits = [state.token_scope(token_id), entry.and_then(|it| it.scope.as_ref())];

    limits.into_iter().flatten().cloned().reduce(|all, limit| all.intersection(&limit))
}

/// Counts the join of a name that had all rights. No backup gives rights to a new name.
pub(super) fn count_join(context: &mut ApplyContext<'_>, cluster: &ClusterName, limit: Option<&Scope>) {
    if context.state().has_all_rights(cluster) && limit.is_some_and(Scope::restricts) {
        restrictions::count(context, 1);
    }
}

/// A join only narrows the scope that its name has. Returns the result.
pub(super) fn apply_join(
    context: &mut ApplyContext<'_>,
    join: &Join,
    limit: Option<Scope>,
    now_ms: u64,
) -> Result<Option<Scope>, Refusal> {
    let earlier = context.state().scope_of_name(&join.cluster).cloned();
    context.delete_record(RecordKey::FormerScope(join.cluster.clone()));
    if let Some(earlier) = &earlier {
        context.change_details(&join.cluster, |details| details.scope = Some(earlier.clone()))?;
    }
    let is_restored = earlier.as_ref().is_some_and(|it| it.set_at_ms == ScopeRecord::RESTORED_MS);
    let set_at_ms =
        if is_restored { ScopeRecord::RESTORED_MS } else { next_time(context.state(), &join.cluster, now_ms) };
    let earlier = earlier.map(|record| record.scope);
    let Some(limit) = limit else { return Ok(earlier) };
    let scope = limit.intersection(&earlier.unwrap_or_else(Scope::unrestricted));
    replace(context, &join.cluster, ScopeRecord { scope: scope.clone(), set_at_ms })?;
    Ok(Some(scope))
}

fn next_time(state: &State, cluster: &ClusterName, now_ms: u64) -> u64 {
    now_ms.max(state.scope_of_name(cluster).map_or(ScopeRecord::RESTORED_MS, |it| it.set_at_ms) + 1)
}

fn replace(context: &mut ApplyContext<'_>, cluster: &ClusterName, scope: ScopeRecord) -> Result<(), Refusal> {
    context.change_details(cluster, |details| details.scope = Some(scope))?;
    let exports = key_range::exports_of(&context.state().resources, cluster).map(|(key, _)| key);
    let outside: Vec<Key> = exports.filter(|key| check_put(context.state(), key).is_err()).cloned().collect();
    outside.iter().for_each(|key| serials::withdraw(context, key));
    Ok(())
}

/// Refuses an export outside its member's scope.
pub(super) fn check_put(state: &State, key: &Key) -> Result<(), Refusal> {
    let Key::Export(cluster, service) = key else { return Ok(()) };
    if service.is_marker() || state.scope_of_name(cluster).is_none_or(|record| record.scope.allows_export(service)) {
        return Ok(());
    }
    Err(Refusal::OutsideScope { cluster: cluster.clone(), service: service.clone() })
}

impl State {
    /// The scope of a member, or of a cluster that has left.
    pub fn scope_of_name(&self, cluster: &ClusterName) -> Option<&ScopeRecord> {
        match self.records.get(&RecordKey::FormerScope(cluster.clone())) {
            Some(Record::FormerScope { scope, .. }) => Some(scope),
            _ => self.details(cluster)?.scope.as_ref(),
        }
    }

    /// Rejects a join that would give a cluster more rights than `last`, the scope that it reports from its earlier
    /// membership. The check does not apply to a cluster that the hub lists as a member.
    ///
    /// The reported scope can only cause the cluster's own join to be rejected. The operator decides about the scope,
    /// with a new token.
    pub fn check_last_scope(
        &self,
        cluster: &ClusterName,
        of_token: Option<&Scope>,
        last: &Scope,
    ) -> Result<(), Refusal> {
        if self.cluster(cluster).is_some() {
            return Ok(());
        }

        let limits = [of_token, self.scope_of_name(cluster).map(|record| &record.scope)];
        let given = limits.into_iter().flatten().fold(Scope::unrestricted(), |all, limit| all.intersection(limit));
        let Some(gained) = given.excess_over(last) else { return Ok(()) };

        Err(Refusal::Invalid {
            why: format!(
                "the token would give {cluster} a right that it did not have before: {gained}\n\
                 hint: create a token with its last scope: hubctl token create --cluster {cluster} {options}; \
                 `hubctl cluster scope` can widen it afterwards",
                options = last.as_options()
            ),
        })
    }

    /// Whether a name belongs to a member or a former member that has no restriction.
    fn has_all_rights(&self, cluster: &ClusterName) -> bool {
        let is_former = self.records.contains_key(&RecordKey::FormerMember(cluster.clone()));
        (self.cluster(cluster).is_some() || is_former) && !self.is_restricted(cluster)
    }

    /// The scope that a token gives.
    pub fn token_scope(&self, id: &str) -> Option<&Scope> {
        match self.records.get(&RecordKey::TokenScope(id.to_owned())) {
            Some(Record::TokenScope { scope, .. }) => Some(scope),
            _ => None,
        }
    }

    /// The widest scope that the tokens of a credential may have.
    pub fn ceiling(&self, name: &CredentialName) -> Option<&Scope> {
        match self.records.get(&RecordKey::Ceiling(name.clone())) {
            Some(Record::Ceiling { scope, .. }) => Some(scope),
            _ => None,
        }
    }
}
