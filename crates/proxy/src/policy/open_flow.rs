//! Ends open flows that a change of configuration denies.
//!
//! A relay waits for an [`UntilDenied`] next to its copy. That future is polled only when it was woken, and it is woken
//! only by a relevant change, so neither bytes nor changes of endpoints cost anything.

use std::sync::Arc;
use std::time::Duration;

use mesh::model::{Denial, Reason, View};
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::io::stream::BoxFuture;
use crate::records::access::{ClosedBy, Record};

/// How long a denied connection that may have HTTP requests in flight stays open, so that short ones can finish.
pub const GRACE: Duration = Duration::from_secs(2);

/// Resolves when an open flow must end.
pub type UntilDenied = BoxFuture<'static, FlowDenial>;

/// For a flow that no policy of this proxy applies to.
pub fn never_denied() -> UntilDenied {
    Box::pin(std::future::pending())
}

/// Why an open flow must end.
#[derive(Debug, Clone, PartialEq)]
pub struct FlowDenial {
    /// The denial that a new flow would get.
    pub denial: Denial,
    /// The revision of the view that denies it.
    pub revision: u64,
    /// The reasons of that decision.
    pub reasons: Vec<Reason>,
}

impl std::fmt::Display for FlowDenial {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "closed after a configuration change: {}", self.denial)
    }
}

impl FlowDenial {
    /// Replaces the decision that admitted the flow in its record.
    pub(crate) fn record(self, record: &mut Record) {
        record.flags = crate::error::flag::NONE;
        record.response_code_details = self.denial.as_str().into();
        record.error = Some(self.to_string());
        record.closed_by = ClosedBy::Us;
        (record.revision, record.reasons) = (self.revision, self.reasons);
    }
}

/// Carries an [`UntilDenied`] in the extensions of a request, to the tunnel that the request may open.
#[derive(Clone)]
pub struct TunnelWatch(Arc<Mutex<Option<UntilDenied>>>);

impl TunnelWatch {
    /// Attaches the future to a request.
    pub fn attach<B>(request: &mut http::Request<B>, until_denied: UntilDenied) {
        request.extensions_mut().insert(Self(Arc::new(Mutex::new(Some(until_denied)))));
    }

    pub(crate) fn detach<B>(request: &mut http::Request<B>) -> UntilDenied {
        let attached = request.extensions_mut().remove::<Self>();
        let taken = attached.and_then(|Self(slot)| slot.lock().take());
        taken.unwrap_or_else(never_denied)
    }
}

/// Signals the changes of `views` after which `current` returns a view that `differ`s from its previous one. The task
/// ends with the last receiver.
pub fn relevant_changes(
    mut views: watch::Receiver<Arc<View>>,
    current: impl Fn() -> Arc<View> + Send + 'static,
    differ: fn(&View, &View) -> bool,
) -> watch::Receiver<()> {
    let (signal, changes) = watch::channel(());
    views.mark_unchanged();
    let mut before = current();
    telemetry::spawn(async move {
        loop {
            tokio::select! {
                changed = views.changed() => if changed.is_err() { return },
                () = signal.closed() => return,
            }
            let after = current();
            if differ(&before, &after) {
                signal.send_replace(());
            }
            before = after;
        }
    });
    changes
}
