//! The agent's own identity: issued by its own CA, replaced at half of its life and with the CA.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use identity::{ClusterCa, Credentials, IssueError, NOT_BEFORE_ALLOWANCE, Svid, TrustBundles};
use mesh::model::SpiffeId;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::trust::authority::{Authority, LiveAuthority};

/// The system account of agents.
pub(crate) const ACCOUNT: &str = "agent";
/// Certificates end by the wall clock, which may jump, so it is read this often.
const CLOCK_CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// The agent's SVID and its cluster's bundle, kept current until `stop`.
pub(crate) fn credentials(
    authority: &LiveAuthority,
    ttl: Duration,
    stop: &CancellationToken,
) -> Result<Credentials, IssueError> {
    let bundles_of = |authority: &Authority| Arc::new(TrustBundles::from_iter(authority.bundle().ok()));
    let svid = watch::Sender::new(Some(Arc::new(issue(&authority.borrow().ca, ttl)?)));
    let bundles = watch::Sender::new(bundles_of(&authority.borrow()));
    let credentials = Credentials::new(svid.subscribe(), bundles.subscribe());
    telemetry::spawn(stop.clone().run_until_cancelled_owned(renew(authority.clone(), svid, move |ca| issue(ca, ttl))));
    let mut authority = authority.clone();
    telemetry::spawn(async move {
        while authority.changed().await.is_ok() {
            bundles.send_replace(bundles_of(&authority.borrow()));
        }
    });
    Ok(credentials)
}

/// Issues an SVID for the agent. It holds also under earlier roots, as old credentials and a restored hub have them.
pub(crate) fn issue(ca: &ClusterCa, ttl: Duration) -> Result<Svid, IssueError> {
    let id = SpiffeId::system(ca.trust_domain().clone(), ACCOUNT).map_err(|_| IssueError::Validity)?;
    ca.cross_certified(usize::MAX).issue_with_new_key(&id, ttl, SystemTime::now())
}

/// Keeps an SVID fresh for ever. `authority` must not have been marked as seen since the SVID was issued.
pub(crate) async fn renew(
    mut authority: LiveAuthority,
    svid: watch::Sender<Option<Arc<Svid>>>,
    issue: impl Fn(&ClusterCa) -> Result<Svid, IssueError>,
) {
    let mut has_failed = false;
    loop {
        let is_due = tokio::select! {
            Ok(()) = authority.changed() => true,
            () = tokio::time::sleep(CLOCK_CHECK_INTERVAL) => {
                has_failed || svid.borrow().as_ref().is_none_or(|svid| is_old(svid, SystemTime::now()))
            }
        };
        if !is_due {
            continue;
        }
        let issued = issue(&authority.borrow().ca);
        if let (Err(error), false) = (&issued, has_failed) {
            tracing::error!(error = error as &dyn std::error::Error, "failed to renew a certificate of the agent");
        }
        has_failed = issued.map(|next| svid.send_replace(Some(Arc::new(next)))).is_err();
    }
}

/// Whether half of its life is over, or the clock went back to before its beginning.
fn is_old(svid: &Svid, now: SystemTime) -> bool {
    let issued_at = svid.not_before() + NOT_BEFORE_ALLOWANCE;
    let life = svid.not_after().duration_since(issued_at).unwrap_or_default();
    !(svid.not_before()..issued_at + life / 2).contains(&now)
}
