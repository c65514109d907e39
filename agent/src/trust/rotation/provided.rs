//! Whether the CA in `cacerts` may become the cluster's. Pure.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use identity::{ClusterCa, ProvidedCa};

use crate::imports::AcceptedFacts;
use crate::trust::authority::Authority;

/// A check takes several signatures, so the same files are checked again only after this time.
const CHECK_INTERVAL: Duration = Duration::from_secs(30);

/// The last check.
pub(super) struct Checked {
    files: ProvidedCa,
    at: SystemTime,
    pub(super) verdict: Result<Arc<ClusterCa>, String>,
    /// Another cluster lists the key of the CA that issues already, as when both joined with the same files.
    pub(super) warning: Option<String>,
}

impl Checked {
    pub(super) fn new(files: ProvidedCa, authority: &Authority, others: &AcceptedFacts, now: SystemTime) -> Self {
        let warning = shared(&authority.ca, others).map(|why| format!("warning: {why}"));
        Self { warning, verdict: check(&files, authority, others, now).map(Arc::new), files, at: now }
    }

    pub(super) fn holds_for(&self, files: &ProvidedCa, now: SystemTime) -> bool {
        self.files == *files && now.duration_since(self.at).is_ok_and(|age| age < CHECK_INTERVAL)
    }
}

fn check(
    files: &ProvidedCa,
    authority: &Authority,
    others: &AcceptedFacts,
    now: SystemTime,
) -> Result<ClusterCa, String> {
    let ca = files.check(authority.ca.trust_domain(), now).map_err(|error| error.to_string())?;
    if authority.has_replaced(ca.root_der()) {
        return Err("the cluster has already used and replaced this CA\nhint: issue a new CA certificate".to_owned());
    }
    // A key that is announced already can have been copied into another bundle by anybody.
    let is_announced = authority.roots().iter().any(|root| ca.has_key_of(root));
    shared(&ca, others).filter(|_| !is_announced).map_or(Ok(ca), Err)
}

fn shared(ca: &ClusterCa, others: &AcceptedFacts) -> Option<String> {
    let (cluster, _) = others.members.iter().find(|(_, it)| it.trust.roots().iter().any(|root| ca.has_key_of(root)))?;
    Some(format!(
        "cluster {cluster} lists this CA too; with the shared key, each cluster can impersonate the other\nhint: \
         issue a separate intermediate CA for each cluster"
    ))
}
