//! Gets the proxy's SVID from the cluster's CA and replaces it at half of its life, or when the CA is replaced.

use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use api::agent::IssueSvidRequest;
use api::agent::certificate_authority_client::CertificateAuthorityClient;
use dial::Dialer;
use identity::bootstrap::{BootstrapError, Credential};
use identity::{Credentials, KeyRequest, NOT_BEFORE_ALLOWANCE, PeerPolicy, Svid, TrustBundles};
use mesh::model::SpiffeId;
use rand::RngExt;
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;

use super::connect::{self, ALPN, BACKOFF, ConnectError};
use super::metrics::Metrics;

/// Bound on one whole attempt.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(15);
/// Spreads the requests of all proxies when the CA is replaced.
const REISSUE_DELAY: Range<Duration> = Duration::from_millis(500)..Duration::from_secs(3);

/// Why no SVID was issued.
#[derive(Debug, thiserror::Error)]
enum IssueError {
    #[error("no CA address is configured")]
    NoAddress,
    #[error("the certificate request timed out")]
    TimedOut,
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error("TLS cannot be set up")]
    Tls(#[source] identity::TlsConfigError),
    #[error("no credential is available to authenticate to the CA")]
    Proof(#[from] BootstrapError),
    #[error("the key or its certificate cannot be used")]
    Key(#[from] identity::SvidError),
    #[error("the CA rejected the request")]
    Refused(#[from] Box<tonic::Status>),
}

/// The task that keeps the SVID fresh.
pub(super) struct Issuer {
    credential: Credential,
    /// Without an SVID of its own: the CA listener requires no client certificate.
    anonymous: Credentials,
    svid: watch::Sender<Option<Arc<Svid>>>,
    metrics: Metrics,
    dialer: Dialer,
    /// The identity of unmeshed pods to request, instead of the proxy's own.
    unmeshed_identity: Option<SpiffeId>,
    /// Notified when the agent has a CA that discovery has not told of, and so may reject the SVID.
    pub(super) missed_rotation: Arc<Notify>,
}

impl Issuer {
    pub(super) fn new(
        credential: Credential,
        bundles: watch::Receiver<Arc<TrustBundles>>,
        svid: watch::Sender<Option<Arc<Svid>>>,
        metrics: Metrics,
        dialer: Dialer,
    ) -> Self {
        let (_, none) = watch::channel(None);
        Self {
            credential,
            anonymous: Credentials::new(none, bundles),
            svid,
            metrics,
            dialer,
            unmeshed_identity: None,
            missed_rotation: Arc::default(),
        }
    }

    /// For an identity under which the proxy serves unmeshed pods.
    pub(super) fn for_unmeshed_identity(self, identity: SpiffeId) -> Self {
        Self { unmeshed_identity: Some(identity), ..self }
    }

    pub(super) async fn run(self, shutdown: CancellationToken) {
        let mut backoff = BACKOFF;
        for attempt in 0_usize.. {
            let outcome = tokio::select! {
                () = shutdown.cancelled() => return,
                outcome = tokio::time::timeout(ATTEMPT_TIMEOUT, self.issue(attempt)) => outcome,
            };
            let is_issued = matches!(outcome, Ok(Ok(_)));
            let wait = match outcome.unwrap_or(Err(IssueError::TimedOut)) {
                Ok(svid) => {
                    backoff.reset();
                    if self.unmeshed_identity.is_none() {
                        self.metrics.svid_issued(svid.not_after());
                    }
                    let wait =
                        rotation_delay(&(svid.not_before()..svid.not_after()), SystemTime::now(), &mut rand::rng());
                    tracing::info!(identity = %svid.id(), renew_in_ms = wait.as_millis() as u64, "svid issued");
                    self.svid.send_replace(Some(Arc::new(svid)));
                    wait
                }
                Err(error) => {
                    let wait = backoff.next_delay(&mut rand::rng());
                    self.metrics.svid_failed();
                    tracing::warn!(error = &error as &dyn std::error::Error, "failed to obtain a certificate (SVID)");
                    wait
                }
            };
            // Certificates expire by the wall clock. The monotonic clock stands still while a machine is suspended.
            let now = SystemTime::now();
            let while_fresh = now - NOT_BEFORE_ALLOWANCE / 2..now + wait;
            tokio::select! {
                () = shutdown.cancelled() => return,
                () = tokio::time::sleep(wait) => {}
                () = identity::wait_until_outside(while_fresh) => {}
                () = self.until_superseded(), if is_issued => {}
            }
        }
    }

    /// Resolves soon after the cluster has begun to issue from another CA than that of the SVID.
    async fn until_superseded(&self) {
        let svid = self.svid.borrow().clone();
        let is_superseded = |bundles: &Arc<TrustBundles>| {
            svid.as_ref().is_some_and(|it| identity::is_from_other_ca(it.id(), it.chain(), bundles))
        };
        let mut bundles = self.anonymous.watch_bundles();
        tokio::select! {
            true = async { bundles.wait_for(is_superseded).await.is_ok() } => {}
            () = self.missed_rotation.notified() => {}
        }
        // The agent sees only the proxy's own SVID, so that one is replaced last.
        let delay = match self.unmeshed_identity {
            Some(_) => REISSUE_DELAY.start / 2,
            None => rand::rng().random_range(REISSUE_DELAY),
        };
        tokio::time::sleep(delay).await;
    }

    async fn issue(&self, attempt: usize) -> Result<Svid, IssueError> {
        let addresses = &self.credential.ca_addresses;
        let address = addresses.get(attempt % addresses.len().max(1)).ok_or(IssueError::NoAddress)?;
        let trust_domain = self.credential.trust_domain.clone();
        let policy = PeerPolicy::System { account: "agent", trust_domain: Some(trust_domain) };
        let config = self.anonymous.client_config_without_client_cert(policy, ALPN).map_err(IssueError::Tls)?;
        let channel = connect::connect(self.dialer, address, config, &self.anonymous, None).await?;
        let request = KeyRequest::generate()?;
        let secret = self.credential.proof.secret()?;
        let response = CertificateAuthorityClient::new(channel)
            .issue_svid(IssueSvidRequest {
                workload: self.credential.workload.clone(),
                secret: secret.reveal().to_owned(),
                csr: request.csr_der().to_vec(),
                stand_in: self.unmeshed_identity.as_ref().map(ToString::to_string).unwrap_or_default(),
            })
            .await
            .map_err(Box::new)?;
        Ok(request.complete(response.into_inner().chain)?)
    }
}

/// 40 to 60 % of the remaining life, so that a fleet does not renew all at once. Where the local clock is behind the
/// CA's, more life seems to remain than was issued: the certificate's own two times give the real value.
fn rotation_delay(validity: &Range<SystemTime>, now: SystemTime, rng: &mut impl RngExt) -> Duration {
    let issued = validity.start + NOT_BEFORE_ALLOWANCE;
    let remaining = validity.end.duration_since(issued.max(now)).unwrap_or_default();
    remaining.mul_f64(rng.random_range(0.4..0.6)).max(Duration::from_millis(200))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds(count: i64) -> Duration {
        Duration::from_secs(count.unsigned_abs())
    }

    #[test]
    fn an_svid_is_replaced_around_half_of_its_life() {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000);
        let mut rng = rand::rng();
        for _ in 0..100 {
            // The CA's clock, relative to the local one; the issued life; the bounds of the delay.
            for (ahead, life, expected) in
                [(0, 3600, 1440..=2160), (600, 3600, 1440..=2160), (600, 60, 24..=36), (-600, 3600, 1200..=1800)]
            {
                let ca = if ahead < 0 { now - seconds(-ahead) } else { now + seconds(ahead) };
                let delay = rotation_delay(&(ca - NOT_BEFORE_ALLOWANCE..ca + seconds(life)), now, &mut rng);
                assert!(expected.contains(&delay.as_secs()), "{ahead} {life}: {delay:?}");
            }
        }
        let over = now - NOT_BEFORE_ALLOWANCE - seconds(60)..now - seconds(1);
        assert_eq!(rotation_delay(&over, now, &mut rng), Duration::from_millis(200));
    }
}
