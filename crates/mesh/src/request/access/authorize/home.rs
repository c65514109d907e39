//! How the caller's own cluster would have seen a request that has moved to another cluster (ADR 39).
//!
//! A call has moved if its own cluster, its *home*, has the Service too. Policies must then also allow the call as they
//! would read it at home. The client's proxy reports these facts itself, so they can restrict a request but never grant
//! access.

use std::net::IpAddr;
use std::sync::Arc;

use crate::model::{ClientTls, View};
use crate::request::RouteDecision;

/// What the client's proxy reports about a call that has moved.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct HomeReport {
    /// The address from which the proxy connects to pods in its own cluster, if it is known.
    pub address: Option<IpAddr>,
    /// Whether a DestinationRule turns mesh mTLS off at home, so that a server there would see no identity.
    pub is_plain_text: bool,
}

impl HomeReport {
    /// Builds the report for a call that goes to another cluster. Returns `None` if the local cluster does not have the
    /// Service.
    pub fn of_call(view: &View, decision: &RouteDecision, address: Option<IpAddr>) -> Option<Self> {
        let is_plain_text = matches!(decision.policy.tls, ClientTls::Disable | ClientTls::Originate(_));
        view.services.get(decision.service.as_ref()?)?.exists_locally().then_some(Self { address, is_plain_text })
    }
}

/// What a server in the caller's own cluster would have known about a call that has moved.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Home {
    /// What the client's proxy has reported.
    pub report: HomeReport,
    /// The values that `connection.sni` may have at home. Replaces
    /// [`Doubts::server_names`](super::Doubts::server_names), unless it is `None`.
    pub server_names: Option<Arc<[String]>>,
}

impl From<HomeReport> for Home {
    fn from(report: HomeReport) -> Self {
        Self { report, ..Self::default() }
    }
}
