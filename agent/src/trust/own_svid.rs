//! The agent's own identity: issued by its own CA, replaced at half of its life and with the CA.

use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use identity::{ClusterCa, Credentials, IssueError, NOT_BEFORE_ALLOWANCE, Svid, TrustBundles};
use mesh::model::SpiffeId;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::trust::authority::{Authority, LiveAuthority};

/// The system account of agents.
pub(crate) const ACCOUNT: &str = "agent";
/// The shortest time between two renewals, or attempts at one.
const MIN_PAUSE: Duration = Duration::from_millis(500);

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
        let fresh = svid.borrow().as_deref().filter(|_| !has_failed).map(fresh_time);
        let is_due = async {
            // An SVID that ends with its CA can be old from the start, so there is always a pause.
            tokio::time::sleep(MIN_PAUSE).await;
            if let Some(fresh) = fresh {
                identity::wait_until_outside(fresh).await;
            }
        };
        tokio::select! {
            Ok(()) = authority.changed() => {}
            () = is_due => {}
        }

        let issued = issue(&authority.borrow().ca);
        if let (Err(error), false) = (&issued, has_failed) {
            tracing::error!(error = error as &dyn std::error::Error, "failed to renew a certificate of the agent");
        }
        has_failed = issued.map(|next| svid.send_replace(Some(Arc::new(next)))).is_err();
    }
}

/// The time in which an SVID needs no renewal: from its beginning to half of its life.
fn fresh_time(svid: &Svid) -> Range<SystemTime> {
    let issued_at = svid.not_before() + NOT_BEFORE_ALLOWANCE;
    let life = svid.not_after().duration_since(issued_at).unwrap_or_default();
    svid.not_before()..issued_at + life / 2
}
