//! The state machine of a rotation. It has no clock, no I/O and no memory but the [`Authority`], so an agent that
//! restarts, or another replica, continues where it was.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use hub_client::ca_rotation::{Blocker, Options, Phase, Request};
use hub_client::{FIRST_BUNDLE_SERIAL, next_serial};
use identity::{ClusterCa, TrustBundle, root_hash};

use super::{Authority, Rotation};

/// A generated root is replaced so long before it ends, which leaves a month until the warnings begin.
const RENEW_BEFORE: Duration = Duration::from_secs(60 * 24 * 3600);
/// So close to the end of the old root, waiting for one cluster would cut off all.
const FORCE_BEFORE: Duration = Duration::from_secs(3600);
/// This close to the old CA's expiry, the new CA issues certificates even if some peers do not trust it yet.
const SWITCH_BEFORE: Duration = Duration::from_secs(60);

/// The world, as far as it decides.
#[derive(Debug, Clone)]
pub(crate) struct Observed {
    pub(crate) now: SystemTime,
    pub(crate) request: Option<Request>,
    /// The operator's CA, if there is a fit one.
    pub(crate) provided: Option<Arc<ClusterCa>>,
    /// This cluster's bundle at the hub, if a root of the authority signed it.
    pub(crate) at_hub: Option<TrustBundle>,
    /// Who has not done what the phase needs.
    pub(crate) blockers: Vec<Blocker>,
    /// Lifetime of the proxies' certificates.
    pub(crate) svid_ttl: Duration,
}

/// One change of the authority.
#[derive(Debug, Clone)]
pub(crate) enum Step {
    /// Announce this CA, or a generated one.
    Begin {
        provided: Option<Arc<ClusterCa>>,
        options: Options,
    },
    SetOptions(Options),
    /// Use serial numbers above those that were signed before the state was lost.
    SetSerial(u64),
    BeginOverlap,
    Enter(Phase),
    /// The new CA expired before it was used.
    Cancel,
    Finish,
}

/// Why a step cannot be taken.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StepError {
    #[error("cannot generate a new CA")]
    Generate(#[from] identity::CaError),
    #[error("cannot sign the handover to the new CA with the old CA")]
    HandOver(#[from] identity::IssueError),
}

/// What to do next, if anything.
pub(crate) fn decide(authority: &Authority, observed: &Observed) -> Option<Step> {
    if let Some(serial) = recovered_serial(authority, observed) {
        return Some(Step::SetSerial(serial));
    }
    let provided = observed.provided.clone().filter(|ca| ca.root_der() != authority.ca.root_der());
    let provided = provided.filter(|ca| !authority.has_replaced(ca.root_der()));
    let Some(rotation) = &authority.rotation else { return begin(&authority.ca, provided, observed) };
    if let Some(request) = request_for(&rotation.old_root, observed).filter(|it| it.options != rotation.options) {
        return Some(Step::SetOptions(request.options));
    }
    if rotation.phase == Phase::Announcing {
        if provided.as_ref().is_some_and(|ca| ca.root_der() != rotation.new.root_der()) {
            return Some(Step::Begin { provided, options: rotation.options });
        }
        if rotation.new.not_after() <= observed.now {
            return Some(Step::Cancel);
        }
        if rotation.old_expires_at <= observed.now + SWITCH_BEFORE {
            return Some(Step::Enter(Phase::Reissuing));
        }
    }
    advance(rotation, observed)
}

fn recovered_serial(authority: &Authority, observed: &Observed) -> Option<u64> {
    match observed.at_hub.as_ref().filter(|bundle| bundle.serial() >= authority.serial) {
        Some(bundle) if !bundle.roots().iter().map(|root| root.to_vec()).eq(authority.roots()) => {
            Some(next_serial(bundle.serial(), observed.now))
        }
        Some(bundle) if bundle.serial() > authority.serial => Some(bundle.serial()),
        _ => (authority.serial == FIRST_BUNDLE_SERIAL && !authority.ca.handovers().is_empty())
            .then(|| next_serial(authority.serial, observed.now)),
    }
}

fn request_for<'a>(root: &[u8], observed: &'a Observed) -> Option<&'a Request> {
    observed.request.as_ref().filter(|request| request.replace == root_hash(root))
}

fn begin(ca: &ClusterCa, provided: Option<Arc<ClusterCa>>, observed: &Observed) -> Option<Step> {
    let request = request_for(ca.root_der(), observed);
    let is_due = !ca.is_provided() && ca.not_after() <= observed.now + RENEW_BEFORE;
    let is_wanted = provided.is_some() || is_due || request.is_some_and(|request| request.generate);
    is_wanted.then(|| Step::Begin { provided, options: request.map(|request| request.options).unwrap_or_default() })
}

fn advance(rotation: &Rotation, observed: &Observed) -> Option<Step> {
    if observed.blockers.iter().any(|blocker| holds_up(blocker, rotation, observed)) {
        return None;
    }
    let after_overlap = |next| match rotation.overlap_began_at {
        None => Some(Step::BeginOverlap),
        Some(began) => {
            (elapsed(began, observed).as_secs() >= rotation.options.overlap_seconds).then_some(Step::Enter(next))
        }
    };
    match rotation.phase {
        Phase::Announcing => after_overlap(Phase::Reissuing),
        Phase::Reissuing => Some(Step::Enter(Phase::Draining)),
        Phase::Draining => after_overlap(Phase::Retiring),
        Phase::Retiring => Some(Step::Finish),
    }
}

fn holds_up(blocker: &Blocker, rotation: &Rotation, observed: &Observed) -> bool {
    let is_forced = rotation.options.force || rotation.old_expires_at <= observed.now + FORCE_BEFORE;
    match blocker {
        Blocker::Hub | Blocker::Webhook => true,
        // Force is meant for a cluster that is unavailable. It must not cut off proxies here whose certificates are still valid.
        Blocker::Proxy(_) | Blocker::Agent(_) if rotation.phase == Phase::Reissuing => {
            !is_forced || elapsed(rotation.phase_began_at, observed) < observed.svid_ttl
        }
        _ => !is_forced,
    }
}

fn elapsed(since: SystemTime, observed: &Observed) -> Duration {
    observed.now.duration_since(since).unwrap_or_default()
}

/// The authority after a step. Store it before anything follows from it.
pub(crate) fn apply(before: &Authority, step: Step, now: SystemTime) -> Result<Authority, StepError> {
    let mut after = before.clone();
    if matches!(step, Step::Begin { .. } | Step::Enter(_) | Step::Cancel) {
        after.serial = next_serial(before.serial, now);
    }
    match (step, &mut after.rotation) {
        (Step::Begin { provided, options }, rotation) => {
            *rotation = Some(Rotation {
                phase: Phase::Announcing,
                old_root: before.ca.root_der().to_vec(),
                old_expires_at: before.ca.not_after(),
                new: provided.map_or_else(|| ClusterCa::generate(before.ca.trust_domain(), now).map(Arc::new), Ok)?,
                options,
                phase_began_at: now,
                overlap_began_at: None,
            });
        }
        (Step::SetSerial(serial), _) => after.serial = serial,
        (Step::Cancel | Step::Finish, rotation) => *rotation = None,
        (Step::SetOptions(options), Some(rotation)) => rotation.options = options,
        (Step::BeginOverlap, Some(rotation)) => rotation.overlap_began_at = Some(now),
        (Step::Enter(phase), Some(rotation)) => {
            if phase == Phase::Reissuing {
                // The last use of the old key.
                after.ca = Arc::new(before.ca.hand_over(ClusterCa::clone(&rotation.new), now)?);
            }
            *rotation = Rotation { phase, phase_began_at: now, overlap_began_at: None, ..rotation.clone() };
        }
        (_, None) => {}
    }
    Ok(after)
}
