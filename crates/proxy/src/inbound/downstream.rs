//! What the workload's policies know about the client of a flow or a request.

use std::sync::Arc;

use http::{HeaderMap, Request};
use mesh::model::{InboundPolicy, Protocol, View};
use mesh::request::{Doubts, Home, client_scheme, remote_ip, server_names_at_sidecar, trusts_forwarder};

use super::{AdmittedPort, Caller, Ends, Engine};
use crate::http::peer_report::PeerReport;
use crate::io::detect::Rewind;
use crate::io::stream::BoxedStream;
use crate::policy::enforcer::{DownstreamInfo, with_access_request};
use crate::tls::read_client_hello;

/// The first byte of a TLS handshake.
const TLS_HANDSHAKE: u8 = 22;

impl Caller {
    /// The client as the connection alone shows it.
    pub(super) fn downstream_info(&self, ends: &Ends, admitted: &AdmittedPort) -> DownstreamInfo {
        DownstreamInfo {
            peer: self.peer.authenticated().cloned(),
            certificate: None,
            local_identity: ends.local_identity.clone(),
            port: admitted.port.number,
            source: Some(self.source),
            remote_ip: None,
            destination_ip: self.destination_ip,
            sni: None,
            scheme: "http",
            doubts: Doubts {
                forwarded_headers: true,
                unmeshed_client: admitted.unmeshed_client.clone(),
                ..Doubts::default()
            },
        }
    }
}

/// Adds the SNI that a mesh peer would have sent in Istio.
pub(super) fn add_server_names(
    downstream: &mut DownstreamInfo,
    view: &View,
    admitted: &AdmittedPort,
    authority: &str,
    report: &PeerReport,
) {
    let workload = view.workload.as_deref().filter(|_| downstream.peer.is_some());
    downstream.doubts.server_names =
        workload.map(|workload| server_names_at_sidecar(workload, &admitted.port, authority, report.sni.as_deref()));
}

/// Adds to `downstream` how a server in the caller's own cluster would have seen the flow. Applies only to a flow from
/// another cluster that has the Service too.
pub(super) fn add_home_of_flow(
    downstream: &mut DownstreamInfo,
    view: &View,
    admitted: &AdmittedPort,
    report: &PeerReport,
) {
    downstream.doubts.home = report.home.map(|home| {
        // Within a cluster, a flow names the pod's address instead of a Service.
        let names = |workload| server_names_at_sidecar(workload, &admitted.port, "", report.sni.as_deref());
        Arc::new(Home { server_names: view.workload.as_deref().map(names), ..home.into() })
    });
}

/// Adds the client that a trusted gateway describes in the headers of a request.
pub(super) fn add_forwarded_client(
    downstream: &mut DownstreamInfo,
    view: &View,
    headers: &HeaderMap,
    report: &PeerReport,
) {
    if trusts_forwarder(view, downstream.peer.as_ref().map(|peer| &peer.id), report.forwarder) {
        downstream.doubts.forwarded_headers = false;
        downstream.remote_ip = downstream.source.map(|source| remote_ip(headers, source.ip(), 1));
        downstream.scheme = client_scheme(headers, "http", 1);
    }
}

impl Engine {
    /// Reads the SNI of a client without mesh mTLS, if the policies need it. Returns the stream with all of its bytes.
    pub(super) async fn read_sni(
        &self,
        mut io: BoxedStream,
        view: &View,
        protocol: Protocol,
        downstream: &mut DownstreamInfo,
    ) -> std::io::Result<BoxedStream> {
        let policy = view.workload.as_ref().map(|workload| &workload.config.inbound);
        if !matches!(protocol, Protocol::Tcp | Protocol::Auto) || !policy.is_some_and(|it| needs_sni(it, downstream)) {
            return Ok(io);
        }
        let (hello, first) = read_client_hello(&mut io, self.config.limits.handshake_timeout).await?;
        match (hello, first.first()) {
            (Some(hello), _) => downstream.sni = hello.sni.as_deref().map(Arc::from),
            // The client can still send any name, so stalling must not evade a rule.
            (None, None | Some(&TLS_HANDSHAKE)) => downstream.doubts.server_names = Some(Arc::default()),
            (None, Some(_)) => {}
        }
        Ok(Rewind::boxed(first, io))
    }
}

/// A connection that is allowed with any SNI is not delayed: its server may be the first to send.
fn needs_sni(policy: &InboundPolicy, downstream: &DownstreamInfo) -> bool {
    if !policy.reads_sni() {
        return false;
    }
    let mut with_any_name = downstream.clone();
    with_any_name.doubts.server_names = Some(Arc::default());
    with_access_request(&with_any_name, None::<&Request<()>>, None, |access| {
        let decision = mesh::request::authorize(policy, access);
        decision.outcome.is_err() || !decision.external_authorizers.is_empty()
    })
}
