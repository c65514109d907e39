//! TCP probes of `hubctl check`. Any other CONNECT is accepted before its server is reached, which would tell a probe
//! nothing.

use std::sync::Arc;

use bytes::Bytes;
use http::Response;
use hyper::upgrade::OnUpgrade;

use super::connect::EarlyData;
use crate::http::body::{self, Body};
use crate::http::reply;
use crate::http::serve::upgraded_stream;
use crate::io::detect::Rewind;
use crate::io::stream::BoxFuture;
use crate::outbound::Outbound;
use crate::outbound::context::{IngressKind, OriginalDestination};
use crate::overload::Source;
use crate::policy::open_flow::never_denied;

impl Outbound {
    /// Whether a host is the target of a probe.
    pub fn is_probe(&self, host: &str) -> bool {
        self.0.host(&self.0.view(), host).probed().is_some()
    }

    /// Responds to a CONNECT once the server is connected, or with the reason why it cannot be.
    pub fn probe(&self, client: OnUpgrade, to: OriginalDestination) -> BoxFuture<'static, Response<Body>> {
        let engine = Arc::clone(&self.0);
        Box::pin(async move {
            let (mut view, ingress) = (engine.view(), IngressKind::Captured(Arc::new(to)));
            let decision = engine.decide_connection(&mut view, &ingress.host(), ingress.port(), &ingress).await;
            let flow = engine.open_flow(view, decision, (&ingress, Source::Own), EarlyData::default()).await;
            if let Err(error) = &flow.established {
                engine.record_connect_failure(error, flow.record);
                return reply::for_error(error, false);
            }
            engine.config.life.clone().spawn(async move {
                if let Some(io) = client.await.ok().and_then(upgraded_stream) {
                    Box::pin(engine.relay_flow(Rewind::new(Bytes::new(), io), *flow, never_denied())).await;
                }
            });
            Response::new(body::empty())
        })
    }
}
