//! Follows which clusters the local gateways have lost, so that answers omit their pods (ADR 45).
//!
//! The shim asks the gateways itself. An agent hears only from the gateways that are connected to it, and the hub may be in the
//! lost cluster.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use identity::Credentials;
use mesh::model::{ClusterName, View};
use parking_lot::Mutex;
use proxy::transport::pool::gateways::Gateways;
use tokio::sync::watch;

/// How often connections to the gateways are checked, and their paths read.
const PERIOD: Duration = Duration::from_secs(1);

/// The view from which the shim answers: the agent's, without the pods of lost clusters.
#[derive(Debug)]
pub(crate) struct AnsweredView {
    of_agent: watch::Receiver<Arc<View>>,
    losses: Mutex<Losses>,
}

#[derive(Debug, Default)]
struct Losses {
    clusters: BTreeSet<ClusterName>,
    cached: Option<CachedView>,
}

/// One view of the agent, and the view without the pods of lost clusters that was derived from it.
#[derive(Debug)]
struct CachedView {
    of_agent: Arc<View>,
    answered: Arc<View>,
}

impl From<watch::Receiver<Arc<View>>> for AnsweredView {
    fn from(of_agent: watch::Receiver<Arc<View>>) -> Self {
        Self { of_agent, losses: Mutex::default() }
    }
}

impl AnsweredView {
    /// Returns the agent's newest view, without the pods of lost clusters.
    pub(crate) fn current(&self) -> Arc<View> {
        let of_agent = self.of_agent();
        let Losses { clusters, cached } = &mut *self.losses.lock();
        if clusters.is_empty() {
            return of_agent;
        }

        cached.take_if(|it| !Arc::ptr_eq(&it.of_agent, &of_agent));
        let derive =
            || CachedView { answered: Arc::new(mesh::request::without_lost_pods(&of_agent, clusters)), of_agent };
        Arc::clone(&cached.get_or_insert_with(derive).answered)
    }

    /// Returns the agent's newest view, including the pods of lost clusters.
    pub(crate) fn of_agent(&self) -> Arc<View> {
        Arc::clone(&self.of_agent.borrow())
    }

    pub(crate) fn lost_clusters(&self) -> BTreeSet<ClusterName> {
        self.losses.lock().clusters.clone()
    }

    fn set_lost(&self, clusters: BTreeSet<ClusterName>) {
        let mut losses = self.losses.lock();
        if losses.clusters != clusters {
            tracing::info!(?clusters, "the lost clusters have changed; answers omit their pods");
            *losses = Losses { clusters, cached: None };
        }
    }

    /// Keeps the set of lost clusters up to date from the gateways' reports. Connects to the gateways only while some
    /// name has pods in another cluster. Without gateways, no cluster counts as lost.
    pub(crate) async fn follow_gateways(&self, credentials: Credentials) {
        let mut views = self.of_agent.clone();
        let of_gateways = views.clone();
        let current = Arc::new(move || Arc::clone(&of_gateways.borrow()));
        let gateways = Arc::new(Gateways::new(credentials, dial::Dialer::unmarked(), current, Arc::new(|_, _| {})));
        let mut reports = gateways.loss_reports();

        let mut is_needed = false;
        views.mark_changed();
        while let Ok(has_changed) = views.has_changed() {
            let view = Arc::clone(&views.borrow_and_update());
            if has_changed {
                is_needed = has_remote_pods(&view);
            }
            if is_needed {
                gateways.follow_reports(&view);
            }

            gateways.sweep();
            self.set_lost(gateways.lost_clusters());
            let _period_or_report = tokio::time::timeout(PERIOD, reports.changed()).await;
        }
    }
}

fn has_remote_pods(view: &View) -> bool {
    view.hosts.values().flat_map(|host| &host.pods).any(|pod| Some(&pod.cluster) != view.cluster())
}
