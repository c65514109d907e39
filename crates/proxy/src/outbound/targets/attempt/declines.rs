//! Attempts that pods may decline (`overflow.onLoad`). A decline is neither a retry nor a failure of the pod.

use std::time::Instant;

use http::HeaderMap;
use mesh::request::{Blame, Culprit, Decline, Detour, DetourFacts, Load, Pick, Target, TieBreak};
use mesh::timers::DETOUR_WAIT;

use super::{Attempts, Declined, SelectedTarget};
use crate::error::UpstreamError;
use crate::http::decline::{Mark, Marks, Unserved};
use crate::outbound::TargetKey;
use crate::records::metrics::MetricEvent;

impl Attempts<'_> {
    /// Lets pods decline the request, or only report a refusal. Its whole body must be buffered.
    pub(crate) fn set_marked(&mut self) {
        self.is_marked = true;
    }

    /// What the current attempt carries.
    pub(crate) fn mark(&self) -> Option<&Mark> {
        let Marks { declinable, refusable } = &self.destination.spillover.marks;
        self.is_marked.then(|| if self.decision.spills_on_load() { declinable } else { refusable })
    }

    /// Why this attempt is in another cluster than the first one.
    pub(crate) fn spill_reason(&self, chosen: &SelectedTarget) -> Option<Decline> {
        self.declined.as_ref().filter(|it| it.detour.is_away(&chosen.target)).map(|it| it.why)
    }

    /// Returns whether the response sends the request on to another pod.
    pub(crate) fn take_decline(&mut self, chosen: &SelectedTarget, response: &mut HeaderMap) -> bool {
        let why = match self.mark().and_then(|mark| mark.take_answer(response)) {
            Some(Unserved::Declined(why)) => {
                self.count(MetricEvent::Declined(why.as_str()));
                Some(why)
            }
            // The first cluster allows the request, so a policy of another must not fail it.
            Some(Unserved::Refused) if self.spill_reason(chosen).is_some() => self.spill_reason(chosen),
            Some(Unserved::Refused) => return self.return_to_evacuated(chosen),
            None => None,
        };
        let Some(why) = why else { return false };
        chosen.health().into_iter().flatten().for_each(|health| health.lock().record_decline(Instant::now()));
        self.move_on(chosen, why);
        true
    }

    /// An evacuated cluster serves what the policies of another refuse, under its own policies as before.
    fn return_to_evacuated(&mut self, chosen: &SelectedTarget) -> bool {
        self.must_stay_local = self.current().is_evacuated() && chosen.target.cluster().is_some();
        if self.must_stay_local {
            self.end_detour();
            self.is_marked = false;
            self.made -= 1;
        }
        self.must_stay_local
    }

    /// Returns whether a declined request goes on after this failure, whatever its retry policy says.
    pub(crate) fn survives_on_detour(&mut self, chosen: &SelectedTarget, error: &UpstreamError, blame: &Blame) -> bool {
        let Some(why) = self.declined.as_ref().map(|it| it.why) else { return false };
        if blame.may_be_processed || blame.culprit == Culprit::Client {
            return false;
        }
        if blame.is_unreachable || blame.propagation.is_some() {
            self.culprits(chosen, error, blame)
                .iter()
                .flatten()
                .for_each(|key| self.engine.health.record_unreachable(key));
        }
        self.move_on(chosen, why);
        true
    }

    fn move_on(&mut self, chosen: &SelectedTarget, why: Decline) {
        let declined = self.declined.get_or_insert_with(|| {
            let needs_budget = chosen.target.cluster().is_none();
            let failed_targets = self.tried.len();
            Box::new(Declined { why, detour: Detour::default(), failed_targets, needs_budget, draw: rand::random() })
        });
        declined.detour.record(chosen.tier, &chosen.target);
        self.tried.push(chosen.pod().unwrap_or(&chosen.key).clone());
        self.pinned_tier = None;
        self.made -= 1;
    }

    /// Further attempts are made as without `onLoad`.
    pub(super) fn end_detour(&mut self) {
        if let Some(declined) = self.declined.take() {
            self.tried.truncate(declined.failed_targets);
            self.is_marked = false;
            self.upstream_wait_deadline = None;
        }
    }

    /// The next target of a declined request. Ends the detour if there is none.
    pub(super) fn pick_on_detour(&mut self, now: Instant) -> Option<Pick> {
        let declined = self.declined.as_ref()?;
        let spillover = &self.destination.spillover;
        let may_leave = !declined.needs_budget || spillover.has_budget(self.decision);
        let has_room = |key: TargetKey| self.engine.health.get(&key).may_have_room(now, declined.draw);
        let load = |target: &Target| {
            let load = self.load_of(target, now);
            let is_open =
                target.cluster().is_none() || (may_leave && TargetKey::of(self.decision, target).is_some_and(has_room));
            Load { capped: load.capped || !is_open, ..load }
        };
        let facts = DetourFacts {
            load: &load,
            round_trip: &|cluster| self.engine.remote_dialer.gateways.round_trip(cluster),
            elapsed: self.began.elapsed(),
        };
        let tie_break = TieBreak { deferred_tiers: self.deprioritized_tiers, ..rand::random::<u64>().into() };
        let Some(pick) = declined.detour.next(self.current(), &facts, &tie_break) else {
            self.end_detour();
            return None;
        };
        let round_trip = pick.target.cluster().and_then(facts.round_trip).unwrap_or_default();
        self.upstream_wait_deadline = Some((now + DETOUR_WAIT + 4 * round_trip).into());
        if pick.target.cluster().is_some() && std::mem::take(&mut self.declined.as_mut()?.needs_budget) {
            spillover.spend_budget(self.decision);
        }
        Some(pick)
    }
}
