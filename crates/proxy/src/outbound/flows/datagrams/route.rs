//! The route of one UDP flow, which is decided again whenever the view changes.

use std::sync::Arc;
use std::time::Duration;

use mesh::model::View;
use mesh::request::{RouteDecision, RouteRequest, Target, must_reroute};

use crate::outbound::Engine;
use crate::outbound::context::IngressKind;
use crate::outbound::decide::RouteQuery;

/// The least time between two decisions for one flow: a workload may have thousands, and a rollout makes many views.
const DECISION_INTERVAL: Duration = Duration::from_millis(250);

pub(super) struct FlowRoute<'a> {
    engine: &'a Engine,
    query: RouteQuery<'a>,
    /// The same for every decision, so that weights move a flow only when they change.
    entropy: u64,
}

impl<'a> FlowRoute<'a> {
    pub(super) fn new(engine: &'a Engine, view: &View, ingress: &'a IngressKind) -> Self {
        let (host, port) = (engine.host(view, &ingress.host()), ingress.port());
        let query =
            RouteQuery { host, port, http: None, connection: ingress.facts(), claims: None, entry: ingress.entry() };
        Self { engine, query, entropy: rand::random() }
    }

    /// The decision, after subscribing to the services that it needs.
    pub(super) async fn decide(&self, view: &mut Arc<View>) -> RouteDecision {
        self.engine.decide_with(view, &self.query, |view, _| self.decide_on(view)).await
    }

    /// Resolves when the flow, which went to `target` by `decision`, must be routed again.
    pub(super) async fn until_changed(&self, mut decision: RouteDecision, target: Option<&Target>) {
        let mut changes = self.engine.config.directory.changes();
        // The view may have changed while the flow was being opened.
        changes.mark_changed();
        while changes.changed().await.is_ok() {
            let mut newer = self.decide_on(&self.engine.view());
            if must_reroute(&decision, &newer, target) || newer.missing_service != decision.missing_service {
                // A view also drops a service that no new flow has asked for in a while.
                newer = Box::pin(self.decide(&mut self.engine.view())).await;
                if must_reroute(&decision, &newer, target) {
                    return;
                }
            }
            decision = newer;
            tokio::time::sleep(DECISION_INTERVAL).await;
        }
        std::future::pending().await
    }

    fn decide_on(&self, view: &View) -> RouteDecision {
        let RouteQuery { host, port, connection, entry, .. } = &self.query;
        let (connection, entry_point, entropy) = (*connection, *entry, self.entropy);
        let request = RouteRequest { connection, entry_point, entropy, ..RouteRequest::to(host, *port) };
        mesh::request::route(view, &request)
    }
}
