//! The backends of a gateway's routes, kept between health checks.

use std::sync::Arc;
use std::time::{Duration, Instant};

use mesh::model::{ServiceName, View};
use mesh::request::GatewayBackends;

use crate::directory::Directory;
use crate::per_view::PerView;

/// Interval at which checks mark the backends as used, so that the directory keeps them.
const KEEP_INTERVAL: Duration = Duration::from_secs(60);

/// A cache of the gateway's backends in the newest view, so that a health check does not evaluate the routes again.
pub(super) struct KeptBackends {
    /// The cached backends. The cache key is the number of [`KEEP_INTERVAL`]s since `created_at`.
    last: PerView<u64, Arc<Backends>>,
    created_at: Instant,
}

/// The backends in one view.
pub(super) struct Backends {
    pub(super) known: GatewayBackends,
    /// The Services that routes refer to but that the view lacks. These Services may not exist.
    pub(super) missing: Vec<ServiceName>,
}

impl Default for KeptBackends {
    fn default() -> Self {
        Self { last: PerView::default(), created_at: Instant::now() }
    }
}

impl KeptBackends {
    pub(super) fn of(&self, view: &Arc<View>, directory: &dyn Directory) -> Arc<Backends> {
        let interval = self.created_at.elapsed().as_secs() / KEEP_INTERVAL.as_secs();
        self.last.get(view, &interval, || {
            let known = GatewayBackends::of(view);
            known.services().for_each(|service| directory.keep(service));
            let missing = known.services().filter(|it| !view.services.contains_key(*it)).cloned().collect();
            Arc::new(Backends { known, missing })
        })
    }
}
