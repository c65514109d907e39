//! Decisions that depend on a lookup that nobody could answer.
//!
//! Treating such a destination as outside the mesh would send traffic to a meshed Service in plain text and skip its
//! routes, so the request is rejected instead.

use std::net::IpAddr;

use super::decision::{RouteDecision, RouteOutcome};
use super::index;
use crate::model::{Denial, Reason, ServiceName, View};

impl RouteDecision {
    /// Rejects the request because it is not known whether `service` exists, unless only a mirror needs the service.
    pub fn reject_unanswered_service(&mut self, service: &ServiceName) {
        let is_mirror = self.mirrors.iter().any(|mirror| mirror.host.service() == Some(service));
        if !(is_mirror && self.outcome != RouteOutcome::Refuse) {
            self.reject_unanswered(&format!("the Service {service}"));
        }
    }

    /// Rejects the request because the owner of `address` is not known, unless the view has that owner.
    pub fn reject_unanswered_address(&mut self, view: &View, address: IpAddr) {
        let of_entry = || view.service_entries.values().any(|entry| entry.cluster_addresses.contains(&address));
        if index::services_at(view, address).next().is_none() && !of_entry() {
            self.service = None;
            self.reject_unanswered(&format!("the address {address}"));
        }
    }

    fn reject_unanswered(&mut self, subject: &str) {
        let text = format!(
            "the proxy has no configuration for {subject}, and the agent is not responding; hint: check the \
             agents with `hubctl check`"
        );
        self.reasons.retain(|reason| matches!(reason, Reason::Rule { .. }));
        self.reasons.push(Reason::Note { text });
        self.mirrors.clear();
        self.refuse(Reason::Denied { denial: Denial::ConfigUnavailable });
    }
}
