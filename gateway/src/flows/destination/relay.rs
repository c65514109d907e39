//! A stream that carries the tunnel between two outbound-only clusters, at their relay and at its destination (ADR 36).
//!
//! **Invariant:** a relay dials nothing. It only joins streams of connections that its clients have dialled.

use std::sync::Arc;

use admin_api::gateway::RelayedRow;
use api::tunnel::{Accepted, RelayTarget};
use mesh::model::{ClusterName, Denial, SpiffeId, View};
use mesh::timers::HANDSHAKE_TIMEOUT;
use mesh::transport::{accepts_relayed, may_relay};
use proxy::io::copy::copy_flow;
use proxy::io::when_woken::when_woken;
use proxy::overload::SHED;
use tokio::time::timeout;

use super::reply::write_reply;
use crate::flows::context::Context;
use crate::flows::header;
use crate::flows::link_shares::TunnelShare;
use crate::flows::quota::QuotaPermit;
use crate::paths::FlowGuard;
use crate::records::flow_record::FlowRecord;
use crate::tunnel::stream::TunnelIo;

const TOO_SLOW: &str = "a gateway reads too slowly";

/// An admitted stream.
pub(super) struct RelayedTunnel {
    /// The cluster of the TLS peer: the source at the relay, and the relay at the destination.
    from: ClusterName,
    to: ClusterName,
    share: TunnelShare,
    /// `None` at the destination.
    onward: Option<Onward>,
}

/// The relay's stream to the destination.
struct Onward {
    io: TunnelIo,
    share: TunnelShare,
    _flow: FlowGuard,
    _permit: QuotaPermit<(ClusterName, ClusterName, String)>,
}

impl Context {
    /// The pairs of clusters that have a tunnel through this gateway.
    pub(crate) fn relayed_rows(&self) -> Vec<RelayedRow> {
        let tunnels = self.relayed_tunnels.holders(|_| true).into_iter();
        let mut rows: Vec<_> =
            tunnels.map(|(from, to, _)| RelayedRow { from: from.to_string(), to: to.to_string() }).collect();
        rows.dedup();
        rows
    }
}

fn is_allowed(view: &View, from: &ClusterName, to: &ClusterName) -> bool {
    if view.cluster() == Some(to) { accepts_relayed(view, from) } else { may_relay(view, from, to) }
}

pub(super) async fn admit(
    context: &Context,
    (from, peer): (&ClusterName, &SpiffeId),
    target: &RelayTarget,
) -> Result<RelayedTunnel, (Denial, String)> {
    let view = context.current_view();
    let to = target.cluster.parse().ok().filter(|to| is_allowed(&view, from, to));
    let to = to.ok_or((Denial::Policy, "the clusters have not agreed on this relay".to_owned()))?;
    let share = context.inbound_links.admit(from, peer)?;
    let mut tunnel = RelayedTunnel { from: from.clone(), to: to.clone(), share, onward: None };
    if view.cluster() != Some(&to) {
        let permit = context.relayed_tunnels.try_acquire(&(from.clone(), to.clone(), target.gateway.clone()));
        let permit = permit.ok_or((Denial::Overloaded, "the cluster has too many relayed tunnels".to_owned()))?;
        let share = context.outbound_links(&view, &to).admit(&to, peer)?;
        let opened = timeout(HANDSHAKE_TIMEOUT, context.paths.open_relayed(target)).await;
        let opened = opened.unwrap_or_else(|_| Err("it does not answer".to_owned()));
        let (io, flow) = opened.map_err(|why| (Denial::ClusterUnreachable, format!("cannot reach {to}: {why}")))?;
        tunnel.onward = Some(Onward { io, share, _flow: flow, _permit: permit });
    }
    Ok(tunnel)
}

impl RelayedTunnel {
    pub(super) async fn serve(self, context: &Arc<Context>, mut io: TunnelIo, record: &mut FlowRecord) {
        let Self { from, to, share, onward } = self;
        let too_slow = io.too_slow();
        let acked = io.wait_until_acked();
        record.accepted();
        let bytes = onward.is_some().then(|| record.count_bytes(&context.metrics));
        let carry = async {
            write_reply(&mut io, &header::accepted_reply(Accepted::default())).await?;
            match onward.zip(bytes) {
                Some((onward, bytes)) => {
                    io.count_in(bytes);
                    onward.forward(io, &share).await?;
                }
                None => (context.serve_relayed)(Arc::clone(context), io).await,
            }
            acked.await;
            Ok::<(), String>(())
        };
        let mut views = context.view.clone();
        let withdrawn = async move { drop(views.wait_for(|view| !is_allowed(view, &from, &to)).await) };
        record.error = tokio::select! {
            carried = carry => carried.err().unwrap_or_default(),
            () = when_woken(withdrawn) => "the clusters no longer agree on this relay".to_owned(),
            () = share.shed() => SHED.to_owned(),
            () = too_slow.cancelled() => TOO_SLOW.to_owned(),
            () = context.shutdown.ended().cancelled_owned() => "the gateway shut down".to_owned(),
        };
    }
}

impl Onward {
    async fn forward(mut self, mut source: TunnelIo, share: &TunnelShare) -> Result<(), String> {
        let too_slow = self.io.too_slow();
        let outcome = tokio::select! {
            outcome = copy_flow(&mut source, &mut self.io, &share.of_process) => outcome,
            () = self.share.shed() => return Err(SHED.to_owned()),
            () = too_slow.cancelled() => return Err(TOO_SLOW.to_owned()),
        };
        if let Some(error) = outcome.error {
            return Err(error.to_string());
        }
        self.io.wait_until_acked().await;
        Ok(())
    }
}
