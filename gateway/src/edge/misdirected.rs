//! Requests for a host that their connection may not reach. The client may retry on another one (RFC 9110 §15.5.20).

use http::{Response, StatusCode};
use mesh::model::{Denial, Listener, Reason};
use proxy::error::flag;
use proxy::http::body::Body;
use proxy::http::reply;
use proxy::policy::enforcer::Refusal;
use proxy::records::access::OpenRecord;

use super::client_auth::satisfies_client_auth;
use super::connection_info::ConnectionInfo;
use super::servers::is_misdirected;

#[derive(Clone, Copy)]
pub(super) enum Misdirected {
    LacksClientAuthentication,
    OtherListener,
}

impl Misdirected {
    pub(super) fn check(listener: &Listener, connection: &ConnectionInfo, host: &str) -> Option<Self> {
        if !satisfies_client_auth(connection, listener, host) {
            return Some(Self::LacksClientAuthentication);
        }
        is_misdirected(listener, connection, host).then_some(Self::OtherListener)
    }

    pub(super) fn respond(self, mut record: OpenRecord, grpc: bool) -> Response<Body> {
        let status = StatusCode::MISDIRECTED_REQUEST;
        let details = "misdirected".into();
        match self {
            Self::LacksClientAuthentication => {
                let denial = Denial::MtlsRequired;
                let text = "this host requires client authentication that this connection lacks";
                let response = reply::denied(status, denial, text, grpc);
                let reasons = vec![Reason::Denied { denial }];
                Refusal { response, denial, flag: flag::NONE, details, reasons, audit: false }.respond(record)
            }
            Self::OtherListener => {
                record.update(|record| record.response_code_details = details);
                record.local_reply(reply::text_or_grpc(status, "another listener serves this host", grpc))
            }
        }
    }
}
