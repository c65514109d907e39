//! The client's task that moves one inner connection whenever one of its gateways leaves (ADR 34).

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::{Duration, Instant};

use api::tunnel::Header;
use backoff::Backoff;
use mesh::model::{Denial, LocalGateway};
use mesh::timers::MOVE_TIMEOUT;
use mesh::transport::LaneSwitch;
use tokio::io::AsyncWriteExt;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::DialOrder;
use super::flow_header::{accepted, connect_headers, refusal, tunnel_header};
use super::gateways::{Gateways, Tunnel};
use super::tunnel_lease::{TunnelHold, TunnelLease};
use crate::error::UpstreamError;
use crate::hbone::H2Io;
use crate::records::access::MoveCount;
use crate::remote_key::RemoteKey;
use crate::transport::lane::Laned;
use crate::transport::migration::{ENTER, MoveHandle, MoveKey, Verdict};

/// The pauses between rounds of attempts.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(100), Duration::from_secs(1));
/// After so many refusals in a row, waiting is pointless. The first may come from a gateway that has just started.
const REFUSALS_MAX: u32 = 4;

/// Returns a token that is cancelled when a path goes down: by the local gateway, the path, and when the flow was requested.
pub(super) type PathDownToken = Arc<dyn Fn(&str, &str, Instant) -> Arc<CancellationToken> + Send + Sync>;

pub(super) struct Mover {
    pub(super) gateways: Arc<Gateways>,
    pub(super) servers: RemoteKey,
    pub(super) pod: String,
    pub(super) key: MoveKey,
    pub(super) handle: MoveHandle<Laned<H2Io>>,
    pub(super) round_trip: Duration,
    /// Cancelled when requests without a response, and UDP flows, are better sent elsewhere.
    pub(super) lost: Arc<CancellationToken>,
    pub(super) moves: MoveCount,
    pub(super) path_down_token: PathDownToken,
}

/// What the attempts of one move share with its deadline.
#[derive(Default)]
struct Progress {
    /// Answers in a row that rejected this proxy, or said that the export, the pod or the connection is gone.
    refusals: AtomicU32,
    is_parked: AtomicBool,
}

impl Progress {
    fn is_hopeless(&self) -> bool {
        self.refusals.load(Ordering::Relaxed) >= REFUSALS_MAX
    }
}

fn is_refusal(error: &UpstreamError) -> bool {
    // Nothing else tells a proxy that it was revoked.
    let is_revoked = error.alert == Some(rustls::AlertDescription::CertificateUnknown);
    is_revoked || matches!(error.denial, Some(Denial::NotExported | Denial::UnknownPort | Denial::NoEndpoint))
}

/// An answer of one gateway says more than the failure to reach another.
fn is_answer(error: &UpstreamError) -> bool {
    error.denial.is_some() || is_refusal(error)
}

impl Mover {
    /// Takes over the lease of the connection's first flow.
    pub(super) fn start(self, lease: TunnelLease) -> TunnelHold {
        let lease = Arc::new(lease);
        let hold = TunnelHold::Movable(Arc::downgrade(&lease));
        telemetry::spawn(self.run(lease));
        hold
    }

    async fn run(self, mut lease: Arc<TunnelLease>) {
        let mut attempts = 0;
        loop {
            tokio::select! {
                biased;
                () = self.handle.ended() => return self.report_if_cut(),
                // A gateway reports a departure first, and then that the path takes no new flows.
                () = lease.departure() => {}
                () = lease.path_down.cancelled(), if !self.lost.is_cancelled() => {
                    self.lost.cancel();
                    continue;
                }
            }
            // Pools close the connections that have no requests.
            self.gateways.watched.retired.notify_one();
            // Boxed, because most connections never move.
            let Some(next) = Box::pin(self.leave(&lease, &mut attempts)).await else { return };
            lease = Arc::new(next);
        }
    }

    /// Returns the lease of the next flow; `None` if the connection has ended or is lost.
    async fn leave(&self, lease: &TunnelLease, attempts: &mut u64) -> Option<TunnelLease> {
        let progress = Progress::default();
        let mut last_error = None;
        let next = tokio::select! {
            () = self.handle.ended() => None,
            next = self.keep_trying(attempts, &progress, &mut last_error) => next,
            never = self.park_in_time(lease, &progress) => match never {},
        };
        if next.is_some() {
            self.moves.add();
            self.gateways.move_metrics.count("moved");
        } else if progress.is_parked.load(Ordering::Relaxed) || progress.is_hopeless() {
            self.report_failure(&last_error.map(|error| error.message).unwrap_or_default(), "run `hubctl check`");
        } else {
            self.report_if_cut();
        }
        next
    }

    fn report_if_cut(&self) {
        if self.handle.was_cut() {
            let hint = "if the link is slow or full, raise the drain time of the gateways";
            self.report_failure("it broke off while its old gateways still held data", hint);
        }
    }

    fn report_failure(&self, error: &str, hint: &str) {
        self.gateways.move_metrics.count("failed");
        let RemoteKey { cluster, service, .. } = &self.servers;
        tracing::warn!(%service, %cluster, pod = self.pod, error, "a connection could not move to another gateway; hint: {hint}");
    }

    async fn park_in_time(&self, lease: &TunnelLease, progress: &Progress) -> std::convert::Infallible {
        lease.imminent_exit().await;
        if !progress.is_hopeless() {
            progress.is_parked.store(true, Ordering::Relaxed);
            self.handle.park();
            self.gateways.move_metrics.count("parked");
        }
        // Datagrams cannot wait, and another cluster may have the service.
        if self.servers.udp {
            self.lost.cancel();
        }
        std::future::pending().await
    }

    async fn keep_trying(
        &self,
        attempts: &mut u64,
        progress: &Progress,
        last_error: &mut Option<UpstreamError>,
    ) -> Option<TunnelLease> {
        let mut backoff = BACKOFF;
        loop {
            let error = match self.try_gateways(attempts).await {
                Ok(next) => return Some(next),
                Err(error) => last_error.insert(error),
            };
            tracing::debug!(%error, "no gateway has taken over a connection yet");
            self.gateways.move_metrics.count("retried");
            if is_refusal(error) {
                progress.refusals.fetch_add(1, Ordering::Relaxed);
            } else if error.denial.is_some() {
                progress.refusals.store(0, Ordering::Relaxed);
            }
            if progress.is_hopeless() && progress.is_parked.load(Ordering::Relaxed) {
                return None;
            }
            let delay = backoff.next_delay(&mut rand::rng());
            sleep(delay).await;
        }
    }

    /// Tries each local gateway once.
    async fn try_gateways(&self, attempts: &mut u64) -> Result<TunnelLease, UpstreamError> {
        let RemoteKey { cluster, service, .. } = &self.servers;
        let _turn = self.gateways.moving.for_key((cluster.clone(), service.clone())).acquire_owned().await;
        let order = self.gateways.order(&(self.gateways.view)(), cluster, service);
        let mut reported = UpstreamError::connect("no gateway of the local cluster is known");
        for (index, gateway) in order.iter().enumerate() {
            *attempts += 1;
            let attempt = timeout(MOVE_TIMEOUT + self.round_trip * 4, self.move_through(gateway, *attempts)).await;
            match attempt.unwrap_or_else(|_| Err(UpstreamError::connect_timeout(&gateway.name))) {
                Ok(lease) => {
                    order[..index]
                        .iter()
                        .for_each(|it| self.gateways.failures.record_failure(it.hbone_address, cluster));
                    return Ok(lease);
                }
                Err(error) if is_answer(&error) || !is_answer(&reported) => reported = error,
                Err(_) => {}
            }
        }
        Err(reported)
    }

    /// Cancelling it leaves the connection where it was.
    async fn move_through(&self, gateway: &Arc<LocalGateway>, attempt: u64) -> Result<TunnelLease, UpstreamError> {
        let upstream = format!("{} in {} through {}", self.pod, self.servers.cluster, gateway.name);
        let failed = |error: std::io::Error| UpstreamError::connect(format!("{upstream}: {error}"));
        // The pod's labels may have changed, so it has no group.
        let header = Header {
            is_move: true,
            pod: self.pod.clone(),
            group: None,
            ..tunnel_header(&self.servers, &DialOrder::default(), &self.gateways.credentials)
        };
        let headers = connect_headers(&header, &upstream)?;
        let requested_at = Instant::now();
        let Tunnel { connecting, hold: mut lease } =
            self.gateways.open(gateway, &self.servers.authority(), headers, MOVE_TIMEOUT).await?;
        let mut flow = Laned::new(connecting.io, LaneSwitch::after(0, 0));
        let written = flow.write_all(self.key.claim(attempt, self.moves.get()).as_bytes()).await;
        // A denial says more than the write that it has broken.
        let accepted = accepted(&connecting.answer.await.map_err(|error| refusal(&error, &upstream))?.headers);
        written.map_err(failed)?;
        match Verdict::read(&mut flow).await.map_err(failed)? {
            Verdict::Confirmed => {}
            Verdict::Unknown => {
                return Err(UpstreamError::denied(
                    Denial::NoEndpoint,
                    format!("{upstream}: it has no such connection"),
                ));
            }
            Verdict::NotNow => return Err(UpstreamError::connect(format!("{upstream}: it cannot take the flow yet"))),
        }
        flow.write_all(&ENTER).await.map_err(failed)?;
        self.gateways.take_lane_offer(&mut flow, gateway, &accepted);
        self.handle.attach(flow);
        lease.set_accepted(&accepted, (self.path_down_token)(&gateway.name, &accepted.path, requested_at));
        Ok(lease)
    }
}
