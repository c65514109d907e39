//! Answers whether an object may be stored, with what analysis says about it as warnings.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use config::Finding;
use federation_crds::{Kind, Manifest};
use kube::core::DynamicObject;
use kube::core::admission::{AdmissionRequest, AdmissionResponse, AdmissionReview};
use tokio::sync::{Semaphore, oneshot, watch};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, timeout};

use super::review::{ReviewError, decode};
use super::verdict::{Verdict, verdict};
use super::wait_budget::WaitBudget;
use crate::kubernetes::status::InForce;

/// How long an answer waits for findings. An object such as MeshConfig concerns the whole cluster.
const ANALYSIS_TIMEOUT: Duration = Duration::from_secs(1);
/// Findings that one answer names. The API server cuts warnings beyond 4 KiB.
const MAX_WARNINGS: usize = 10;
const NOT_ANALYZED: &str = "the object is valid, but its analysis timed out; hint: run `hubctl analyze --cluster`";
const OVER_BUDGET: &str = "the object is valid, but was not analyzed because your earlier objects took too long; hint: run `hubctl analyze --cluster`";

/// Handles validation reviews.
#[derive(Debug)]
pub(super) struct Validator {
    in_force: watch::Receiver<Option<Arc<InForce>>>,
    /// One analysis runs at a time, so a flood of objects costs warnings and never the agent's other work.
    turn: Arc<Semaphore>,
    budget: Mutex<WaitBudget>,
}

impl Validator {
    pub(super) fn new(in_force: watch::Receiver<Option<Arc<InForce>>>) -> Self {
        Self { in_force, turn: Arc::new(Semaphore::new(1)), budget: Mutex::default() }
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
        let analyzed = timeout(ANALYSIS_TIMEOUT, self.analyze(manifest)).await;
        self.budget().charge(user, began.elapsed(), Instant::now());
        match analyzed {
            Ok(findings) => findings.iter().flatten().take(MAX_WARNINGS).map(warning).collect(),
            Err(_) => vec![NOT_ANALYZED.to_owned()],
        }
    }

    fn budget(&self) -> MutexGuard<'_, WaitBudget> {
        self.budget.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn analyze(&self, manifest: Manifest) -> Option<Vec<Finding>> {
        let turn = Arc::clone(&self.turn).acquire_owned().await.ok()?;
        let in_force = self.in_force.borrow().clone()?;
        let (answer, findings) = oneshot::channel();
        telemetry::spawn(async move {
            let began = Instant::now();
            drop(answer.send(spawn_blocking(move || in_force.findings_of(&manifest)).await.ok()));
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
