//! `GET /isthmus/paths`: a stream of the health of the connections to other gateways, which begins with all connections
//! and continues with changes. It also reports pods that are no longer ready and to which the client has flows,
//! gateways that are leaving, and lost clusters.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use api::tunnel::{Departure, LostClusters, PathEvent};
use mesh::transport::Grade;
use proxy::hbone::Incoming;
use proxy::transport::tunnel::encode_event;
use tokio::io::AsyncWriteExt;
use tokio::sync::broadcast::error::RecvError;

use crate::flows::context::Context;
use crate::flows::unready_pods::PodsInUse;
use crate::paths::{Departures, PathState, PathStates};

/// Streams until the peer goes away or the gateway drains.
pub(crate) async fn stream(context: &Context, pods: &PodsInUse, incoming: Incoming) {
    let Ok(mut body) = incoming.accept(Vec::new()) else { return };
    let mut states = context.paths.context().reports.states();
    let mut unready_pods = context.paths.context().reports.unready_pods();
    let draining = context.shutdown.draining();
    let mut known: Arc<PathStates> = Arc::new(BTreeMap::new());
    let mut departures = context.paths.context().reports.departures();
    let mut announced: Arc<Departures> = Arc::default();
    let mut lost = context.paths.context().reports.lost();
    let mut known_lost = LostClusters::default();
    loop {
        let now = Arc::clone(&states.borrow_and_update());
        // Read last and sent first, so that a client never takes a draining path for a lost one.
        let departing = Arc::clone(&departures.borrow_and_update());
        let now_lost = LostClusters { names: lost.borrow_and_update().keys().map(ToString::to_string).collect() };

        let mut events = new_departures(&announced, &departing, Instant::now());
        events.extend(changes(&known, &now));
        events.extend((now_lost != known_lost).then(|| lost_event(now_lost.clone())));
        for event in events {
            if body.write_all(&encode_event(&event)).await.is_err() {
                return;
            }
        }
        known = now;
        announced = departing;
        known_lost = now_lost;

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
            changed = departures.changed() => if changed.is_err() { break },
            changed = lost.changed() => if changed.is_err() { break },
            pod = unready_pod => {
                let withdrawn = Some(pod.to_message(pod.cluster.as_str()));
                let event = PathEvent { withdrawn, usable: true, ..PathEvent::default() };
                if body.write_all(&encode_event(&event)).await.is_err() {
                    return;
                }
            }
            () = body.reset_by_peer() => return,
            () = draining.cancelled() => {
                let _ = body.write_all(&encode_event(&departure_event(context.departure()))).await;
                break;
            }
        }
    }
    let _ = body.shutdown().await;
}

/// It is `usable`, so that a sidecar does not read it as the loss of a path.
fn departure_event(departure: Departure) -> PathEvent {
    PathEvent { departure: Some(departure), usable: true, ..PathEvent::default() }
}

/// Builds the event that reports the lost clusters. It is `usable` for the same reason.
fn lost_event(lost: LostClusters) -> PathEvent {
    PathEvent { lost: Some(lost), usable: true, ..PathEvent::default() }
}

fn new_departures(announced: &Departures, current: &Departures, now: Instant) -> Vec<PathEvent> {
    let new = current.iter().filter(|(tunnel, (_, exits_at))| announced.get(tunnel).is_none_or(|it| it.1 != *exits_at));
    let time_left_ms = |exits_at: Instant| exits_at.saturating_duration_since(now).as_millis().try_into().ok();
    new.map(|(tunnel, (_, exits_at))| {
        departure_event(Departure { tunnel: *tunnel, time_left_ms: exits_at.and_then(time_left_ms) })
    })
    .collect()
}

/// The events that lead from `before` to `now`. A path that is gone is reported as unusable.
fn changes(before: &PathStates, now: &PathStates) -> Vec<PathEvent> {
    let event = |id: &String, state: &PathState, usable| PathEvent {
        path: id.clone(),
        cluster: state.cluster.to_string(),
        usable,
        near: usable && state.grade == Grade::Near,
        clean: usable && state.grade <= Grade::Clean,
        superseded: usable && state.superseded,
        in_doubt: usable && state.in_doubt,
        lossy: usable && state.grade == Grade::Bad,
        round_trip_ms: state.round_trip.filter(|_| usable).and_then(|it| it.as_millis().try_into().ok()),
        withdrawn: None,
        departure: None,
        lost: None,
    };
    let changed = now.iter().filter(|(id, state)| before.get(*id) != Some(state));
    let gone = before.iter().filter(|(id, state)| state.usable && !now.contains_key(*id));
    changed
        .map(|(id, state)| event(id, state, state.usable))
        .chain(gone.map(|(id, state)| event(id, state, false)))
        .collect()
}
