//! Attempts that pods may decline (`overflow.onLoad`). A decline is neither a retry nor a failure of the pod.

use std::time::{Duration, Instant};

use http::HeaderMap;
use mesh::request::{Blame, Culprit, Decline, Detour, DetourFacts, Load, Pick, Target, TieBreak};
use mesh::timers::DETOUR_WAIT;

use super::account::AccountEntry;
use super::{Attempts, Declined, Marking, SelectedTarget};
use crate::error::UpstreamError;
use crate::http::decline::{DeclineToken, DeclineTokens, Unserved, usual_latency};
use crate::records::metrics::MetricEvent;

impl Attempts<'_> {
    /// Lets pods decline the request, or only report a refusal. Its whole body must be buffered.
    pub(crate) fn set_marked(&mut self) {
        let may_detour = self.account.is_some() && self.destination.spillover.account().begin_request(Instant::now());
        self.marking = if may_detour { Marking::Declinable } else { Marking::Refusable };
    }

    /// What the current attempt carries.
    pub(crate) fn decline_token(&self) -> Option<&DeclineToken> {
        let DeclineTokens { declinable, if_idle, refusable } = &self.destination.spillover.decline_tokens;
        match self.marking {
            Marking::None => None,
            Marking::Refusable => Some(refusable),
            Marking::Declinable if self.declined.as_ref().is_some_and(|it| it.needs_spare_room) => Some(if_idle),
            Marking::Declinable => Some(declinable),
        }
    }

    /// Why this attempt is in another cluster than the first one.
    pub(crate) fn spill_reason(&self, chosen: &SelectedTarget) -> Option<Decline> {
        self.declined.as_ref().filter(|it| it.detour.is_away(&chosen.target)).map(|it| it.why)
    }

    /// Returns whether the response sends the request on to another pod.
    pub(crate) fn take_decline(&mut self, chosen: &SelectedTarget, response: &mut HeaderMap) -> bool {
        let why = match self.decline_token().and_then(|decline_token| decline_token.take_answer(response)) {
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

        chosen.update_health(|health| health.record_decline(Instant::now()));
        self.move_on(chosen, why).record_usual_latency(usual_latency(response));
        true
    }

    /// An evacuated cluster serves what the policies of another refuse, under its own policies as before.
    fn return_to_evacuated(&mut self, chosen: &SelectedTarget) -> bool {
        self.must_stay_local = self.current().is_evacuated() && chosen.target.cluster().is_some();
        if self.must_stay_local {
            chosen.withdraw_request();
            self.end_detour();
            self.marking = Marking::None;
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

    fn move_on(&mut self, chosen: &SelectedTarget, why: Decline) -> &mut Detour {
        let declined = self.declined.get_or_insert_with(|| {
            let needs_budget = chosen.target.cluster().is_none();
            let failed_targets = self.tried.len();
            Box::new(Declined {
                why,
                detour: Detour::default(),
                failed_targets,
                needs_budget,
                needs_spare_room: false,
                draw: rand::random(),
            })
        });
        declined.detour.record(chosen.tier, &chosen.target);
        self.tried.push(chosen.pod().unwrap_or(&chosen.key).clone());
        self.pinned_tier = None;
        self.made -= 1;
        &mut declined.detour
    }

    /// Ends the detour, so that further attempts are made as without `onLoad`. Returns the detour, if there was one.
    pub(super) fn end_detour(&mut self) -> Option<Detour> {
        let declined = self.declined.take()?;
        self.tried.truncate(declined.failed_targets);
        self.marking = Marking::None;
        self.upstream_wait_deadline = None;
        Some(declined.detour)
    }

    /// Picks the next target of a declined request. If there is none, the detour ends, and the request returns to the
    /// target that declined first.
    pub(super) fn pick_on_detour(&mut self, now: Instant) -> Option<Pick> {
        let Some(pick) = self.next_to_ask(now) else {
            return self.end_detour()?.into_home().filter(|home| self.load_of(&home.target, now).is_preferred());
        };

        // Limit the wait for a connection, so that it does not use up the time that the application needs.
        let declined = self.declined.as_mut()?;
        let round_trip = pick.target.cluster().and_then(|it| self.engine.remote_dialer.gateways.round_trip(it));
        let round_trip = round_trip.unwrap_or_default();
        let spare_time = declined.detour.spare_time(self.decision, self.began.elapsed());
        let for_connecting = spare_time.map_or(Duration::MAX, |spare| spare.saturating_sub(round_trip));
        self.upstream_wait_deadline = Some((now + for_connecting.min(DETOUR_WAIT + 4 * round_trip)).into());

        let is_remote = pick.target.cluster().is_some();
        declined.needs_spare_room = self.destination.spillover.account().needs_spare_room(declined.why, is_remote);
        if is_remote {
            self.account.iter_mut().for_each(AccountEntry::record_leaving);
            if std::mem::take(&mut declined.needs_budget) {
                self.destination.spillover.spend_budget(self.decision);
            }
        }
        Some(pick)
    }

    fn next_to_ask(&self, now: Instant) -> Option<Pick> {
        let declined = self.declined.as_ref()?;
        let may_leave = self.account.as_ref().is_some_and(AccountEntry::may_leave)
            && (!declined.needs_budget || self.destination.spillover.has_budget(self.decision));

        let load = |target: &Target| {
            let load = self.load_of(target, now);
            let health = self.health_of(target);
            let is_open = target.cluster().is_none() || (may_leave && health.may_have_room(now, declined.draw));
            Load { capped: load.capped || !is_open || load.condition.serves_nothing(), ..load }
        };
        let facts = DetourFacts {
            load: &load,
            round_trip: &|cluster| self.engine.remote_dialer.gateways.round_trip(cluster),
            elapsed: self.began.elapsed(),
        };
        let tie_break = TieBreak { deferred_tiers: self.deprioritized_tiers, ..rand::random::<u64>().into() };
        declined.detour.next(self.current(), &facts, &tie_break)
    }
}
