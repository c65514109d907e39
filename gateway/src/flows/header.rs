//! The header of a flow, and the replies to it.

use api::tunnel::{Accepted, Denied, Header, Reply, reply};
use mesh::model::Denial;
use mesh::transport::TunnelRequest;

/// A parsed header, not checked against a view yet.
#[derive(Debug)]
pub(crate) struct ParsedHeader {
    pub(crate) header: Header,
    pub(crate) request: TunnelRequest,
}

/// Checks the version and converts the header to the types of `mesh`.
pub(crate) fn parse(header: Header) -> Result<ParsedHeader, (Denial, String)> {
    if !(api::PROTOCOL_MIN..=api::PROTOCOL_MAX).contains(&header.version) {
        let message = format!("protocol version {} is not supported", header.version);
        return Err((Denial::VersionUnsupported, message));
    }
    match TunnelRequest::try_from(&header) {
        Ok(request) => Ok(ParsedHeader { header, request }),
        Err(error) => Err((Denial::BadHeader, error.to_string())),
    }
}

/// A positive reply.
pub(crate) fn accepted_reply(accepted: Accepted) -> Reply {
    Reply { reply: Some(reply::Reply::Accepted(accepted)) }
}

/// A negative reply.
pub(crate) fn denied_reply(denial: Denial, message: String, by: String) -> Reply {
    Reply { reply: Some(reply::Reply::Denied(Denied { reason: denial.as_str().to_owned(), message, by })) }
}
