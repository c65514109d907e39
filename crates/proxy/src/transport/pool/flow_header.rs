//! What a proxy asks a local gateway for, and what the gateway answers.

use api::tunnel::{Accepted, GroupSelector, Header, Mode, Reply, reply};
use http::{HeaderMap, HeaderName, HeaderValue};
use identity::Credentials;
use mesh::model::Denial;

use super::DialOrder;
use crate::error::UpstreamError;
use crate::hbone::ResponseError;
use crate::http::body::chain;
use crate::remote_key::RemoteKey;
use crate::transport::tunnel::{reply_of, to_header_value};

/// What a gateway reports about a flow that it forwards.
pub(super) fn accepted(headers: &HeaderMap) -> Accepted {
    match reply_of(headers).and_then(|reply| reply.reply) {
        Some(reply::Reply::Accepted(accepted)) => accepted,
        _ => Accepted::default(),
    }
}

pub(super) fn tunnel_header(key: &RemoteKey, order: &DialOrder, credentials: &Credentials) -> Header {
    let mut bytes = 0;
    let fitting = order.avoided_pods.iter().take_while(|pod| {
        bytes += pod.len() + 3;
        bytes <= api::TUNNEL_HEADER_MAX / 2
    });
    Header {
        version: 1,
        namespace: key.service.namespace().to_string(),
        service: key.service.name().to_owned(),
        port: u32::from(key.port),
        cluster: key.cluster.to_string(),
        group: Some(GroupSelector {
            service_account: key.group.service_account.clone(),
            labels: key.group.labels.clone().into_iter().collect(),
            locality: key.group.locality.clone(),
            excluded_labels: key.group.excluded_labels.clone(),
        }),
        pod: key.pod.clone().unwrap_or_default(),
        mode: if key.unmeshed { Mode::Plain } else { Mode::Mesh }.into(),
        source: credentials.svid().map(|svid| svid.id().to_string()).unwrap_or_default(),
        traceparent: String::new(),
        udp: key.udp,
        avoided_pods: fitting.cloned().collect(),
        watch_pods: false,
        is_move: false,
        relay_to: None,
        is_pooled: order.is_pooled,
    }
}

/// Why a gateway did not forward a flow; the reason is in a header of its response.
pub(super) fn refusal(error: &ResponseError, upstream: &str) -> UpstreamError {
    if let ResponseError::Refused(parts) = error
        && let Some(Reply { reply: Some(reply::Reply::Denied(denied)) }) = reply_of(&parts.headers)
        && let Some(denial) = Denial::from_wire(&denied.reason)
    {
        let message = format!("{upstream}: {} denied it ({}): {}", denied.by, denial, denied.message);
        return UpstreamError { is_from_gateway: true, ..UpstreamError::denied(denial, message) };
    }
    UpstreamError::from_connect(error, upstream)
}

/// The headers of the CONNECT for a flow.
pub(super) fn connect_headers(
    header: &Header,
    upstream: &str,
) -> Result<Vec<(HeaderName, HeaderValue)>, UpstreamError> {
    let value =
        to_header_value(header).map_err(|error| UpstreamError::connect(format!("{upstream}: {}", chain(&error))))?;
    Ok(vec![(HeaderName::from_static(api::TUNNEL_HEADER), value)])
}
