//! CONNECT-UDP flows of peers (RFC 9298): datagrams for a UDP port of the application.

use std::sync::Arc;

use dial::Source;
use http::{HeaderValue, StatusCode};
use tokio::net::UdpSocket;

use super::flow::{InboundConnection, refuse_connect};
use super::{Caller, Engine};
use crate::error::flag;
use crate::hbone::{self, Incoming};
use crate::io::copy::CopyProgress;
use crate::io::when_woken::when_woken;
use crate::overload::{SHED, Share};
use crate::policy::enforcer::FlowContent;
use crate::policy::open_flow::UntilDenied;
use crate::records::access::{ClosedBy, Record};
use crate::udp::flow::{self, DatagramCounters, FlowEnd, LocalEndpoint};
use crate::udp::side_channel::DatagramChannel;

impl Engine {
    /// Serves one flow. Everything is decided before it is accepted, so that its peer gets the reason of a rejection.
    pub(super) async fn serve_connect_udp(
        &self,
        incoming: Incoming,
        caller: Arc<Caller>,
        datagrams: Option<DatagramChannel>,
    ) {
        let authority = incoming.request.uri().authority().cloned();
        let Some((authority, port)) = authority.and_then(|authority| Some((authority.clone(), authority.port_u16()?)))
        else {
            return incoming.refuse(StatusCode::BAD_REQUEST, Vec::new());
        };

        let view = self.config.directory.view();
        let (decision, admitted) = self.authorize_port(&view, &caller, port, true);
        let mut record = self.begin_record("udp", authority.to_string(), &view, &caller);
        Self::apply_decision(&mut record, &view, port, &decision);
        let admitted = match admitted {
            Ok(admitted) => admitted,
            Err(denial) => {
                refuse_connect(incoming, denial);
                return self.record_refused(record, denial, flag::NONE);
            }
        };

        let app = admitted.app.address;
        let source = Some(admitted.app.source).filter(|it| matches!(it, Source::Global(_))).unwrap_or(Source::Default);
        let connection = self.connection(caller, admitted, record, view, incoming.request.headers());
        let Some(mut connection) = self.admit_flow(connection) else {
            return refuse_connect(incoming, mesh::model::Denial::Overloaded);
        };
        let permit = match self.enforce_policy(&mut connection).await {
            Ok(pass) => pass,
            Err((denial, flag)) => {
                refuse_connect(incoming, denial);
                return self.record_refused(connection.record, denial, flag);
            }
        };

        let socket = match self.config.dialer.connect_udp_from(source, app).await {
            Ok(socket) => socket,
            Err(error) => {
                refuse_connect(incoming, mesh::model::Denial::EndpointUnreachable);
                return self.record_unreachable(connection.record, &error);
            }
        };

        let capsules = (hbone::CAPSULE_PROTOCOL, HeaderValue::from_static("?1"));
        if let Ok(io) = incoming.accept(vec![capsules]) {
            let denied = self.until_denied(&connection, FlowContent::Opaque);
            let InboundConnection { record, view, share, .. } = connection;
            drop(view);
            self.relay_datagrams(socket, (io, datagrams), record, denied, &share).await;
        }
        drop(permit);
    }

    async fn relay_datagrams(
        &self,
        socket: UdpSocket,
        (mut io, datagrams): (hbone::H2Io, Option<DatagramChannel>),
        mut record: Record,
        denied: UntilDenied,
        share: &Share,
    ) {
        self.config.recorder.connection_opened(&record);
        let counts = DatagramCounters::default();
        let report = |counts: &DatagramCounters| {
            let moved = CopyProgress { a_to_b: counts.received_bytes(), b_to_a: counts.sent_bytes() };
            self.config.recorder.connection_progress(&mut record, moved);
        };
        let mut local = LocalEndpoint::Socket(socket);
        let relay = async {
            match datagrams {
                Some(mut datagrams) => {
                    flow::relay_protected(&mut local, (&mut io, &mut datagrams), flow::IDLE, &counts, report).await
                }
                None => flow::relay(&mut local, &mut io, flow::IDLE, &counts, report).await,
            }
        };
        let end = tokio::select! {
            biased;
            denied = when_woken(denied) => Err(denied),
            () = share.shed() => Ok(FlowEnd::Idle),
            () = counts.until_refused() => Ok(FlowEnd::Local(Some(std::io::ErrorKind::ConnectionRefused.into()))),
            end = relay => Ok(end),
        };
        if matches!(end, Ok(FlowEnd::Local(Some(_)))) {
            // A clean end tells the client's sidecar that the pod has failed, and not the path to it.
            flow::close(&mut io).await;
        }
        record.bytes_received = counts.received_bytes();
        record.bytes_sent = counts.sent_bytes();
        match end {
            Ok(end) => {
                let (closed_by, error) = match end {
                    FlowEnd::Local(error) => (ClosedBy::Upstream, error),
                    FlowEnd::Stream(error) => (ClosedBy::Downstream, error),
                    FlowEnd::Idle => (ClosedBy::Us, None),
                };
                record.closed_by = closed_by;
                record.error = error.map(|error| error.to_string());
            }
            Err(denied) => denied.record(&mut record),
        }
        if share.is_shed() {
            record.set_overloaded(SHED.to_owned());
        }
        self.config.recorder.count_datagrams(&record, &counts);
        self.config.recorder.connection_closed(record);
    }
}
