//! Runs the checks of `hubctl analyze` on the configuration that is in effect.
//!
//! Some objects take long to analyze, so it runs at its own pace, and neither proxies nor the other conditions wait for it.
//! Every agent runs it, because the webhook starts from its result.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, timeout};

use super::in_force::InForce;
use super::plan::Analysis;
use crate::kubernetes::certificate_checks::CertificateChecks;
use crate::work::{and_free_memory, pause_until};

/// The pause after an analysis, as a multiple of its duration. Analysis thus gets a tenth of one core at most.
const PAUSE_FACTOR: u32 = 9;
/// The shortest pause.
const MIN_PAUSE: Duration = Duration::from_millis(250);
/// How long a change waits for its analysis if no object of the configuration has changed. Pods come and go all the time.
const PODS_DELAY: Duration = Duration::from_secs(2);
/// How often an unchanged configuration is analyzed, because certificates expire.
const INTERVAL: Duration = Duration::from_secs(600);

/// Publishes analyses. Returns when the input is closed.
pub(super) async fn run(mut in_force: watch::Receiver<Option<Arc<InForce>>>, results: watch::Sender<Arc<Analysis>>) {
    let mut checks = CertificateChecks::default();
    loop {
        let began = Instant::now();
        let newest = in_force.borrow_and_update().clone().unwrap_or_default();
        let analyzed = newest.inventory.manifests.clone();
        let work =
            spawn_blocking(move || (and_free_memory(|| analyze(&newest, &mut checks, SystemTime::now())), checks));
        let analysis;
        (analysis, checks) = work.await.unwrap_or_default();
        if **results.borrow() != analysis {
            results.send_replace(Arc::new(analysis));
        }
        let paused_until = Instant::now() + (began.elapsed() * PAUSE_FACTOR).max(MIN_PAUSE);
        if let Ok(Err(_)) = timeout(INTERVAL, in_force.changed()).await {
            return;
        }

        let is_reconfigured =
            |next: &Option<Arc<InForce>>| next.as_ref().is_some_and(|it| it.inventory.manifests != analyzed);
        if let Ok(Err(_)) = timeout(PODS_DELAY, in_force.wait_for(is_reconfigured)).await {
            return;
        }
        pause_until(paused_until).await;
    }
}

/// Analyzes a configuration, with its certificates as they are at `now`.
pub(super) fn analyze(in_force: &InForce, checks: &mut CertificateChecks, now: SystemTime) -> Analysis {
    checks.forget_old(now);
    let findings = in_force.analyzed().map(|it| it.findings(|secret| checks.check(secret, now)));
    Analysis {
        findings: findings.unwrap_or_else(|| in_force.findings.clone()),
        manifests: in_force.inventory.manifests.clone(),
    }
}
