//! Answers whether an object may be stored, with what analysis says about it as warnings.

use std::sync::Arc;
use std::time::Duration;

use config::{Finding, SharedInventory};
use federation_crds::{Kind, Manifest};
use kube::core::DynamicObject;
use kube::core::admission::{AdmissionRequest, AdmissionResponse, AdmissionReview};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{Semaphore, oneshot, watch};
use tokio::task::spawn_blocking;
use tokio::time::error::Elapsed;
use tokio::time::{Instant, sleep_until, timeout};

use super::review::{ReviewError, decode};
use super::verdict::{Verdict, verdict};
use super::wait_budget::WaitBudget;
use crate::kubernetes::status::InForce;
use crate::kubernetes::watch::Newest;

/// How long an answer waits for findings. An object such as MeshConfig concerns the whole cluster.
const ANALYSIS_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a review waits for the watches to report objects that were stored before it began. The delay is fixed
/// because a watch cannot tell that it has caught up, and such an object's own review may have gone to another agent,
/// or to none.
const WATCH_DELAY: Duration = Duration::from_millis(100);
/// Findings that one answer names. The API server cuts warnings beyond 4 KiB.
const MAX_WARNINGS: usize = 10;
const NOT_ANALYZED: &str = "the object is valid, but its analysis timed out; hint: run `hubctl analyze --cluster`";
const OVER_BUDGET: &str = "the object is valid, but was not analyzed because your earlier objects took too long; hint: run `hubctl analyze --cluster`";

/// Handles validation reviews.
#[derive(Debug)]
pub(super) struct Validator {
    in_force: watch::Receiver<Option<Arc<InForce>>>,
    newest: Newest,
    /// One analysis runs at a time, so a flood of objects costs warnings and never the agent's other work.
    turn: Arc<Semaphore>,
    budget: Mutex<WaitBudget>,
}

impl Validator {
    pub(super) fn new(in_force: watch::Receiver<Option<Arc<InForce>>>, newest: Newest) -> Self {
        Self { in_force, newest, turn: Arc::new(Semaphore::new(1)), budget: Mutex::default() }
    }

    pub(super) async fn review(&self, body: bytes::Bytes) -> Result<AdmissionReview<DynamicObject>, ReviewError> {
        let Decision { mut response, verdict, user } =
            spawn_blocking(move || decide(&body)).await.map_err(|_| ReviewError::NoRequest)??;
        let warnings = match verdict {
            Verdict::Rejected(why) => return Ok(response.deny(why).into_review()),
            Verdict::Tolerated(warnings) => warnings,
            Verdict::Valid(manifest) => self.warnings(manifest, user).await,
        };
        // The API server drops a warning that has a control character.
        let printable = |text: String| text.replace(char::is_control, " ");
        response.warnings = (!warnings.is_empty()).then(|| warnings.into_iter().map(printable).collect());
        Ok(response.into_review())
    }

    async fn warnings(&self, manifest: Manifest, user: String) -> Vec<String> {
        let began = Instant::now();
        if !self.budget().allows(&user, began) {
            return vec![OVER_BUDGET.to_owned()];
        }
        match self.confirmed_findings(Arc::new(manifest), &user, began).await {
            Ok(findings) => findings.iter().take(MAX_WARNINGS).map(warning).collect(),
            Err(_) => vec![NOT_ANALYZED.to_owned()],
        }
    }

    /// Analyzes an object, and checks any findings again against the newest objects. The second check is needed because
    /// the configuration in effect lacks what the same `kubectl apply` has just created. An object without findings
    /// does not wait for it.
    async fn confirmed_findings(
        &self,
        manifest: Arc<Manifest>,
        user: &str,
        began: Instant,
    ) -> Result<Vec<Finding>, Elapsed> {
        let Some(compiled) = self.in_force.borrow().as_ref().map(|it| Arc::clone(&it.inventory)) else {
            return Ok(Vec::new());
        };
        let findings = self.charged(user, self.analyze(Arc::clone(&manifest), Arc::clone(&compiled))).await?;
        if findings.is_empty() {
            return Ok(findings);
        }

        sleep_until(began + WATCH_DELAY).await;
        match timeout(ANALYSIS_TIMEOUT, self.newest.inventory()).await? {
            Some(newest) if !Arc::ptr_eq(&newest, &compiled) => {
                self.charged(user, self.analyze(manifest, newest)).await
            }
            _ => Ok(findings),
        }
    }

    /// Limits the time of an analysis, and takes that time from the user's budget.
    async fn charged(
        &self,
        user: &str,
        analysis: impl Future<Output = Option<Vec<Finding>>>,
    ) -> Result<Vec<Finding>, Elapsed> {
        let began = Instant::now();
        let findings = timeout(ANALYSIS_TIMEOUT, analysis).await;
        self.budget().charge(user.to_owned(), began.elapsed(), Instant::now());
        findings.map(Option::unwrap_or_default)
    }

    fn budget(&self) -> MutexGuard<'_, WaitBudget> {
        self.budget.lock()
    }

    async fn analyze(&self, manifest: Arc<Manifest>, inventory: Arc<SharedInventory>) -> Option<Vec<Finding>> {
        let turn = Arc::clone(&self.turn).acquire_owned().await.ok()?;
        let in_force = self.in_force.borrow().clone()?;
        let (answer, findings) = oneshot::channel();
        telemetry::spawn(async move {
            let began = Instant::now();
            drop(answer.send(spawn_blocking(move || in_force.findings_of(&manifest, &inventory)).await.ok()));
            // Analysis gets half of one core at most.
            tokio::time::sleep(began.elapsed()).await;
            drop(turn);
        });
        findings.await.ok().flatten()
    }
}

struct Decision {
    response: AdmissionResponse,
    verdict: Verdict,
    user: String,
}

/// Blocking: an object may have megabytes.
fn decide(body: &[u8]) -> Result<Decision, ReviewError> {
    let review: AdmissionReview<DynamicObject> = decode(body)?;
    let request: AdmissionRequest<DynamicObject> = review.try_into().map_err(|_| ReviewError::NoRequest)?;
    let kind = Kind::find(&request.kind.group, &request.kind.kind).filter(|_| request.sub_resource.is_none());
    let verdict = match kind.zip(request.object.as_ref()) {
        Some((kind, object)) => verdict(kind, object, request.old_object.as_ref()),
        None => Verdict::Tolerated(Vec::new()),
    };
    let response = AdmissionResponse::from(&request);
    Ok(Decision { response, verdict, user: request.user_info.username.unwrap_or_default() })
}

fn warning(Finding { object, code, path, message, hint, .. }: &Finding) -> String {
    let path = if path.is_empty() { String::new() } else { format!("{path}: ") };
    let hint = if hint.is_empty() { String::new() } else { format!("; hint: {hint}") };
    format!("{object} [{code}] {path}{message}{hint}")
}
