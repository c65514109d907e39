//! Probes, and what they find.

use std::pin::Pin;
use std::time::Duration;

use serde::Serialize;

use crate::installation::ForwardError;

/// Timeout of one probe.
pub(super) const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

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
}

impl Check {
    /// Lets the table join this row with others of the group `name`.
    pub(crate) fn in_group(self, name: String, subject: &str) -> Self {
        Self { group: Some(Group { name, subject: subject.to_owned() }), ..self }
    }

    /// A hop whose probe returns its verdict.
    pub(crate) fn judged(
        hop: impl Into<String>,
        probe: impl Future<Output = (Verdict, String)> + Send + 'static,
    ) -> Self {
        Self { hop: hop.into(), run: Box::pin(probe), group: None }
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

/// Runs all probes at once; the findings keep the order of the checks.
pub(crate) async fn run_all(checks: Vec<Check>) -> Vec<Finding> {
    let mut running = Vec::new();
    for check in checks {
        running.push((check.hop, check.group, tokio::spawn(check.run)));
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
