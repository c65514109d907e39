//! Probes, and what they find.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use serde::Serialize;
use tokio::sync::Semaphore;
use tokio::time::Instant;

use crate::installation::ForwardError;

/// Timeout of one probe.
pub(super) const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
/// The probes of imports that run at once in one cluster. An admin port takes 64 connections from one client, and closes
/// the others.
const CLUSTER_CONCURRENCY: usize = 48;
/// After so many timeouts in a row, the other probes of a group are skipped.
const TIMEOUTS_MAX: usize = 48;

/// The result of a probe.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Verdict {
    /// The hop works.
    Ok,
    /// A problem that does not affect traffic, or a hop that could not be tested.
    Warn,
    /// A warning that the probe did not get through the API server.
    #[serde(rename = "warn")]
    NotForwarded,
    /// The hop is broken.
    Fail,
}

/// Judges a request that a process should have answered by itself. A port-forward is not a hop of the mesh, so while the
/// pod answers the kubelet's probes, the process is not blamed.
pub(super) fn unanswered(error: &anyhow::Error) -> (Verdict, String) {
    match error.downcast_ref::<ForwardError>() {
        Some(forward) if forward.is_inconclusive() => {
            (Verdict::NotForwarded, format!("not tested: the pod is ready, but the port-forward failed: {error}"))
        }
        _ => (Verdict::Fail, error.to_string()),
    }
}

/// One finished probe.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct Finding {
    /// Source and destination.
    pub(crate) hop: String,
    /// Whether it works.
    pub(crate) verdict: Verdict,
    /// The details of the result.
    pub(crate) detail: String,
    #[serde(skip)]
    pub(crate) group: Option<Group>,
}

/// The rows of one kind, of which a mesh has one for each service or pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Group {
    /// The hop of a row that stands for many.
    pub(crate) name: String,
    /// The name of this row's service or pod.
    pub(crate) subject: String,
}

/// One probe to run.
pub(crate) struct Check {
    /// Source and destination.
    pub(crate) hop: String,
    /// The future that runs the check.
    pub(crate) run: Pin<Box<dyn Future<Output = (Verdict, String)> + Send>>,
    group: Option<Group>,
    /// The cluster whose limit of probes applies.
    limited_in: Option<String>,
}

impl Check {
    /// Makes it wait while [`CLUSTER_CONCURRENCY`] such probes run in a cluster.
    pub(crate) fn limited_in(self, cluster: &str) -> Self {
        Self { limited_in: Some(cluster.to_owned()), ..self }
    }

    /// Lets the table join this row with others of the group `name`.
    pub(crate) fn in_group(self, name: String, subject: &str) -> Self {
        Self { group: Some(Group { name, subject: subject.to_owned() }), ..self }
    }

    /// A hop whose probe returns its verdict.
    pub(crate) fn judged(
        hop: impl Into<String>,
        probe: impl Future<Output = (Verdict, String)> + Send + 'static,
    ) -> Self {
        Self { hop: hop.into(), run: Box::pin(probe), group: None, limited_in: None }
    }

    /// A hop whose probe returns details or an error.
    pub(crate) fn new(
        hop: impl Into<String>,
        probe: impl Future<Output = Result<String, String>> + Send + 'static,
    ) -> Self {
        let run = async move {
            match probe.await {
                Ok(seen) => (Verdict::Ok, seen),
                Err(why) => (Verdict::Fail, why),
            }
        };
        Self::judged(hop, run)
    }

    /// Like `new`, but for a hop that traffic does not need.
    pub(crate) fn optional(
        hop: impl Into<String>,
        probe: impl Future<Output = Result<String, String>> + Send + 'static,
    ) -> Self {
        let run = async move {
            match probe.await {
                Ok(seen) => (Verdict::Ok, seen),
                Err(why) => (Verdict::Warn, why),
            }
        };
        Self::judged(hop, run)
    }
}

/// Runs a probe when it gets one of the `slots`. `timeouts` counts the probes of its group that have timed out in a row:
/// thousands of them would take minutes, and say the same.
async fn run_in_turn(
    probe: impl Future<Output = (Verdict, String)>,
    slots: Arc<Semaphore>,
    timeouts: Arc<AtomicUsize>,
) -> (Verdict, String) {
    let _slot = slots.acquire().await;
    if timeouts.load(Ordering::Relaxed) >= TIMEOUTS_MAX {
        return (Verdict::Warn, format!("not tested: {TIMEOUTS_MAX} probes of this kind in a row have timed out"));
    }

    let began = Instant::now();
    let found = probe.await;
    if began.elapsed() >= PROBE_TIMEOUT {
        timeouts.fetch_add(1, Ordering::Relaxed);
    } else {
        timeouts.store(0, Ordering::Relaxed);
    }
    found
}

/// Runs all probes at once, as far as their limits allow; the findings keep the order of the checks.
pub(crate) async fn run_all(checks: Vec<Check>) -> Vec<Finding> {
    let mut slots_by_cluster = BTreeMap::new();
    let mut timeouts_by_group = BTreeMap::<_, Arc<AtomicUsize>>::new();
    let mut running = Vec::new();
    for Check { hop, run, group, limited_in } in checks {
        let task = match limited_in {
            None => tokio::spawn(run),
            Some(cluster) => {
                let slots =
                    slots_by_cluster.entry(cluster).or_insert_with(|| Arc::new(Semaphore::new(CLUSTER_CONCURRENCY)));
                let timeouts = timeouts_by_group.entry(group.as_ref().map(|it| it.name.clone())).or_default();
                tokio::spawn(run_in_turn(run, Arc::clone(slots), Arc::clone(timeouts)))
            }
        };
        running.push((hop, group, task));
    }

    let mut findings = Vec::new();
    for (hop, group, task) in running {
        let (verdict, detail) = match task.await {
            Ok(found) => found,
            Err(error) => (Verdict::Fail, format!("the probe could not run: {error}")),
        };
        findings.push(Finding { hop, verdict, detail, group });
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn thousands_of_imports_do_not_exceed_what_an_admin_port_takes() {
        let port = Arc::new(Semaphore::new(64));
        let check = |_| {
            let port = Arc::clone(&port);
            let probe = async move {
                let _connection = port.try_acquire().map_err(|_| "the connection broke")?;
                tokio::task::yield_now().await;
                Ok(String::new())
            };
            Check::new("import", probe).limited_in("east")
        };

        let findings = run_all((0..2000).map(check).collect()).await;
        assert!(findings.len() == 2000 && findings.iter().all(|it| it.verdict == Verdict::Ok));
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_exporter_takes_seconds_and_hides_no_other() {
        let check = |exporter: &'static str| {
            let probe = async move {
                if exporter == "silent" {
                    tokio::time::sleep(PROBE_TIMEOUT).await;
                    return Err("timed out".to_owned());
                }
                Ok(String::new())
            };
            Check::new(exporter, probe).in_group(exporter.to_owned(), "service").limited_in("east")
        };
        let began = Instant::now();

        let findings = run_all(["silent", "healthy"].repeat(2000).into_iter().map(check).collect()).await;

        assert!(began.elapsed() <= 2 * PROBE_TIMEOUT);
        assert_eq!(findings[0].verdict, Verdict::Fail);
        assert!(findings.iter().all(|it| (it.verdict == Verdict::Ok) == (it.hop == "healthy")));
    }

    #[tokio::test]
    async fn findings_keep_the_order_of_the_checks_and_optional_hops_only_warn() {
        let findings = run_all(vec![
            Check::new("a", async {
                tokio::task::yield_now().await;
                Ok("seen".to_owned())
            }),
            Check::new("b", async { Err("gone".to_owned()) }),
            Check::optional("c", async { Err("gone".to_owned()) }),
        ])
        .await;
        let seen: Vec<_> = findings.iter().map(|finding| (finding.hop.as_str(), finding.verdict)).collect();
        assert_eq!(seen, [("a", Verdict::Ok), ("b", Verdict::Fail), ("c", Verdict::Warn)]);
    }
}
