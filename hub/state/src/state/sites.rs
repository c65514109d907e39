//! The credentials that many sites share, and the names that they have given (ADR 51).

use mesh::model::{ClusterName, CredentialName, Scope};

use super::apply_context::ApplyContext;
use super::names;
use crate::decision::Admission;
use crate::feature_level::FeatureLevel;
use crate::record::{Record, RecordKey};
use crate::refusal::Refusal;
use crate::requests::NewToken;
use crate::sites::SiteLimits;
use crate::state::State;
use crate::tagged::Tagged;

/// Deletes the site limits and the admitted names of a credential. Called when the credential's name is reused, or when
/// the credential is forgotten.
pub(super) fn forget(context: &mut ApplyContext<'_>, credential: &CredentialName) {
    for site in Vec::from_iter(context.state().sites_of(credential).cloned()) {
        if context.state().feature_level() >= FeatureLevel::TAGGED && context.state().cluster(&site).is_some() {
            context.put_record(Record::OrphanedSite(Tagged(site.clone())));
        }
        context.delete_record(RecordKey::Site(credential.clone(), site));
    }
    context.delete_record(RecordKey::SiteLimits(credential.clone()));
}

/// Records again who has admitted a member that returns after a restore.
pub(super) fn readmit(context: &mut ApplyContext<'_>, site: &ClusterName, admission: &Admission) {
    match admission {
        Admission::Operator => {}
        Admission::Site(Some(credential)) if context.state().site_limits(credential).is_some() => {
            context.put_record(Record::Site { credential: credential.clone(), site: site.clone() });
        }
        Admission::Site(_) => context.put_record(Record::OrphanedSite(Tagged(site.clone()))),
    }
}

/// Counts the site of a new token against the limit of the site credential that created it. Earlier unused tokens of
/// the site are deleted, so that none is left to bring the site back after its removal.
pub(super) fn count(context: &mut ApplyContext<'_>, credential: &CredentialName, new: &NewToken) {
    if context.state().site_limits(credential).is_none() {
        return;
    }

    if context.state().has_site(credential, &new.cluster) {
        delete_unused_tokens(context, |id, site| *site == new.cluster && id != new.id);
    }
    context.put_record(Record::Site { credential: credential.clone(), site: new.cluster.clone() });
}

/// Deletes the unused tokens of a revoked credential's sites that have not joined.
pub(super) fn delete_tokens(context: &mut ApplyContext<'_>, credential: &CredentialName) {
    let state = context.state();
    let sites = state.sites_of(credential).filter(|site| state.cluster(site).is_none());
    let waiting = Vec::from_iter(sites.cloned());

    delete_unused_tokens(context, |_, site| waiting.binary_search(site).is_ok());
}

fn delete_unused_tokens(context: &mut ApplyContext<'_>, is_meant: impl Fn(&str, &ClusterName) -> bool) {
    let unused = context.state().tokens.iter().filter(|(_, token)| token.used_by.is_none());
    let meant = unused.filter(|(id, token)| is_meant(id, &token.cluster)).map(|(id, _)| id.clone());

    for id in Vec::from_iter(meant) {
        context.delete_token(&id);
    }
}

impl State {
    /// The limits of a credential that sites share.
    pub fn site_limits(&self, credential: &CredentialName) -> Option<&SiteLimits> {
        match self.records.get(&RecordKey::SiteLimits(credential.clone())) {
            Some(Record::SiteLimits { limits, .. }) => Some(limits),
            _ => None,
        }
    }

    /// Returns the names that a site credential has admitted, in order. They include the names of removed sites and of
    /// unused tokens.
    pub fn sites_of<'a>(&'a self, credential: &'a CredentialName) -> impl Iterator<Item = &'a ClusterName> {
        // No valid name sorts before this one.
        let first = ClusterName::new("0").map(|least| RecordKey::Site(credential.clone(), least));
        let following = first.into_iter().flat_map(|first| self.records.range(first..));

        following.map_while(move |(key, _)| match key {
            RecordKey::Site(owner, site) if owner == credential => Some(site),
            _ => None,
        })
    }

    /// Whether a site credential has admitted a member, even if the hub no longer has that credential.
    pub fn is_site(&self, cluster: &ClusterName) -> bool {
        self.admission(cluster) != Admission::Operator
    }

    pub(super) fn admission(&self, cluster: &ClusterName) -> Admission {
        let following = self.records.range(RecordKey::Departures..).map(|(key, _)| key);
        let mut credentials = following.skip_while(|key| **key == RecordKey::Departures).map_while(|key| match key {
            RecordKey::SiteLimits(credential) => Some(credential),
            _ => None,
        });

        match credentials.find(|credential| self.has_site(credential, cluster)) {
            Some(credential) => Admission::Site(Some(credential.clone())),
            None if self.records.contains_key(&RecordKey::OrphanedSite(cluster.clone())) => Admission::Site(None),
            None => Admission::Operator,
        }
    }

    fn has_site(&self, credential: &CredentialName, site: &ClusterName) -> bool {
        self.records.contains_key(&RecordKey::Site(credential.clone(), site.clone()))
    }

    /// The widest scope that a credential may give to this name, or why it may not give the name at all.
    pub(super) fn ceiling_for(
        &self,
        credential: &CredentialName,
        cluster: &ClusterName,
    ) -> Result<Option<Scope>, Refusal> {
        let ceiling = self.ceiling(credential);
        let Some((limits, ceiling)) = self.site_limits(credential).zip(ceiling) else { return Ok(ceiling.cloned()) };

        if !limits.names.matches(cluster) {
            let why = format!(
                "the credential {credential} admits only names that match {}\nhint: use a name such as {}",
                limits.names,
                limits.names.example()
            );
            return Err(Refusal::Invalid { why });
        }

        names::check_name_is_free(self, cluster)?;

        if !self.has_site(credential, cluster) && self.sites_of(credential).count() >= limits.max_joins as usize {
            let why = format!(
                "the credential {credential} has reached its limit of {} joins\nhint: ask the operator of the mesh for a \
                 new credential",
                limits.max_joins
            );
            return Err(Refusal::Invalid { why });
        }

        limits.scope_of(ceiling, cluster).map(Some).map_err(|why| Refusal::Invalid { why })
    }
}
