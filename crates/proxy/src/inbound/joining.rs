//! Uploads that reach a pod a moment before its sidecar learns that the pod has joined their Service.
//!
//! The client's proxy sends any other request again after a rejection, but it keeps no copy of a large body.

use std::sync::Arc;
use std::time::Duration;

use http::header::CONTENT_LENGTH;
use http::{HeaderName, Request, Response};
use http_body::Body as _;
use mesh::model::Denial;
use mesh::request::{RETRY_BODY_MAX, parse_value};

use super::{Caller, Engine};
use crate::http::body::Body;
use crate::http::headers;
use crate::io::stream::BoxFuture;
use crate::overload::Share;

/// Well below the two seconds after which a withdrawn export closes connections: the client must get the rejection.
const JOIN_TIMEOUT: Duration = Duration::from_millis(750);

impl Engine {
    /// Serves a request of another proxy. If its body may be large and its port is not open, it first waits for the port.
    pub(super) fn serve_proxied_request(
        self: &Arc<Self>,
        request: Request<Body>,
        share: Share,
        caller: &Arc<Caller>,
    ) -> BoxFuture<'static, Response<Body>> {
        let charge = (share, caller.share_source(request.headers()));
        let Some(port) = port_of_upload(&request).filter(|port| self.is_closed(caller, *port)) else {
            return self.serve_request(request, charge, caller, None);
        };
        let (engine, caller) = (Arc::clone(self), Arc::clone(caller));
        Box::pin(async move {
            let mut changes = engine.config.directory.changes();
            let opened = async { while engine.is_closed(&caller, port) && changes.changed().await.is_ok() {} };
            let _ = tokio::time::timeout(JOIN_TIMEOUT, opened).await;
            engine.serve_request(request, charge, &caller, None).await
        })
    }

    fn is_closed(&self, caller: &Caller, port: u16) -> bool {
        let (decision, _) = self.authorize_request_port(&self.config.directory.view(), caller, port);
        matches!(decision.outcome, Err(Denial::NotExported | Denial::UnknownPort))
    }
}

/// The port of a request whose body may be too large to be sent again.
fn port_of_upload(request: &Request<Body>) -> Option<u16> {
    let number = |name: HeaderName| parse_value::<usize>(request.headers().get(name)?);
    if request.body().is_end_stream() || number(CONTENT_LENGTH).is_some_and(|length| length <= RETRY_BODY_MAX) {
        return None;
    }
    number(headers::PORT)?.try_into().ok()
}
