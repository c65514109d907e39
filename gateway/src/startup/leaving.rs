//! When an east-west gateway that was told to stop begins to drain (ADR 34).

use std::time::Duration;

use mesh::model::View;
use mesh::transport::time_until_parking;
use tokio::time::{Instant, timeout};

use crate::flows::context::Context;

/// What the only gateway announces as its remaining time. Short requests finish in it, and then connections park.
const NOTICE: Duration = Duration::from_secs(1);

/// A cluster's only gateway keeps serving new flows while it waits for the present ones, because nothing could replace it
/// meanwhile. Returns what is left of the drain time.
pub(super) async fn serve_while_alone(context: &Context) -> Duration {
    let began = Instant::now();
    let has_other = |view: &View| view.gateways.keys().any(|name| *name != context.name);
    let mut views = context.view.clone();
    let flows = context.take_open_flows();
    flows.close();
    let _ = timeout(time_until_parking(context.drain).saturating_sub(time_until_parking(NOTICE)), async {
        tokio::select! {
            () = flows.wait() => {}
            _ = views.wait_for(|view| has_other(view)) => {}
        }
    })
    .await;
    let left = context.drain.saturating_sub(began.elapsed());
    context.notice.get_or_init(|| if has_other(&context.current_view()) { left } else { left.min(NOTICE) });
    left
}
