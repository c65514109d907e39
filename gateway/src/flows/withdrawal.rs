//! Ends flows whose permission was withdrawn: an export, or the access of unmeshed clients.

use std::sync::Arc;

use mesh::model::{Denial, Reason, View};
use proxy::policy::open_flow::{FlowDenial, GRACE, UntilDenied};
use tokio::sync::watch;

/// Resolves when `denial` has found a reason before and after the grace period. It is evaluated at the start, and at each
/// of the `changes`. The gateway cannot see whether a flow has HTTP requests in flight, so every flow gets the period.
pub(crate) fn until_withdrawn<T: Send + Sync + 'static>(
    views: watch::Receiver<Arc<View>>,
    mut changes: watch::Receiver<T>,
    denial: impl Fn(&View) -> Option<Denial> + Send + Sync + 'static,
) -> UntilDenied {
    let check = move || {
        let view = views.borrow();
        denial(&view).map(|denial| FlowDenial {
            denial,
            revision: view.revision,
            reasons: vec![Reason::Denied { denial }],
        })
    };
    Box::pin(async move {
        changes.mark_changed();
        while changes.changed().await.is_ok() {
            if check().is_some() {
                tokio::time::sleep(GRACE).await;
                if let Some(denied) = check() {
                    return denied;
                }
            }
        }
        std::future::pending().await
    })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::timeout;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_permission_that_returns_within_the_grace_period_ends_nothing() {
        let views = watch::Sender::new(Arc::new(View::default()));
        let publish = |revision| views.send_replace(Arc::new(View { revision, ..View::default() }));
        let if_odd = |view: &View| (view.revision % 2 == 1).then_some(Denial::NotExported);
        let mut withdrawn = until_withdrawn(views.subscribe(), views.subscribe(), if_odd);
        publish(1);
        assert!(timeout(GRACE / 2, &mut withdrawn).await.is_err());
        publish(2);
        assert!(timeout(Duration::from_secs(60), &mut withdrawn).await.is_err());
        publish(3);
        assert_eq!(timeout(GRACE * 2, withdrawn).await.map(|denied| denied.revision), Ok(3));
    }
}
