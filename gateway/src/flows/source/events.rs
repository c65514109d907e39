//! `GET /isthmus/paths`: the health of the connections to other gateways as a stream, all at the start, then changes.
//! It also names the pods that are no longer ready, of those to which the client has flows.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::tunnel::PathEvent;
use proxy::transport::hbone::Incoming;
use proxy::transport::tunnel::encode_event;
use tokio::io::AsyncWriteExt;
use tokio::sync::broadcast::error::RecvError;

use crate::flows::context::Context;
use crate::flows::unready_pods::PodsInUse;
use crate::paths::{PathState, PathStates};

/// Streams until the peer goes away or the gateway drains.
pub(crate) async fn stream(context: &Context, pods: &PodsInUse, incoming: Incoming) {
    let Ok(mut body) = incoming.accept(Vec::new()) else { return };
    let mut states = context.paths.context().reports.states();
    let mut unready_pods = context.paths.context().reports.unready_pods();
    let draining = context.shutdown.draining();
    let mut known: Arc<PathStates> = Arc::new(BTreeMap::new());
    loop {
        let now = Arc::clone(&states.borrow_and_update());
        for event in changes(&known, &now) {
            if body.write_all(&encode_event(&event)).await.is_err() {
                return;
            }
        }
        known = now;
        let unready_pod = async {
            loop {
                match unready_pods.recv().await {
                    Ok(pod) if pods.is_held_by(&pod) => return pod,
                    Ok(_) | Err(RecvError::Lagged(_)) => {}
                    Err(RecvError::Closed) => std::future::pending().await,
                }
            }
        };
        tokio::select! {
            changed = states.changed() => if changed.is_err() { break },
            pod = unready_pod => {
                // For an older sidecar this is a usable path that it does not know.
                let withdrawn = Some(pod.to_message(pod.cluster.as_str()));
                let event = PathEvent { withdrawn, usable: true, ..PathEvent::default() };
                if body.write_all(&encode_event(&event)).await.is_err() {
                    return;
                }
            }
            () = body.reset_by_peer() => return,
            () = draining.cancelled() => break,
        }
    }
    let _ = body.shutdown().await;
}

/// The events that lead from `before` to `now`. A path that is gone is reported as unusable.
fn changes(before: &PathStates, now: &PathStates) -> Vec<PathEvent> {
    let event = |id: &String, state: &PathState, usable| PathEvent {
        path: id.clone(),
        cluster: state.cluster.to_string(),
        usable,
        near: usable && state.near,
        superseded: usable && state.superseded,
        lossy: usable && state.lossy,
        withdrawn: None,
    };
    let changed = now.iter().filter(|(id, state)| before.get(*id) != Some(state));
    let gone = before.iter().filter(|(id, state)| state.usable && !now.contains_key(*id));
    changed
        .map(|(id, state)| event(id, state, state.usable))
        .chain(gone.map(|(id, state)| event(id, state, false)))
        .collect()
}
