//! Size limits for heads and trailers.
//!
//! An HTTP/2 receiver ends the whole connection when a header block is far too large, and proxies share their connections
//! among all clients. So a message is checked where it enters the mesh, and again after rules have edited it. Proxies accept
//! every block that passes these checks, in any encoding.

use http::{HeaderMap, request};
use mesh::request::{HEAD_MAX, HEADERS_MAX, MESH_HEAD_MAX};

/// Bytes that HTTP/2 counts for each field in addition to its name and value (RFC 9113 §6.5.2).
const FIELD_OVERHEAD: usize = 32;

/// Room for the pseudo-headers and for the fields that are added to each attempt, of which the raw target is the largest.
const ATTEMPT_ALLOWANCE: usize = 10 * 1024;

/// The smallest limit for heads that is common among HTTP/2 servers (gRPC, Netty, Tomcat).
const UNIVERSALLY_ACCEPTED: usize = 8 * 1024;

/// `SETTINGS_MAX_HEADER_LIST_SIZE` on connections that carry the requests of several clients.
///
/// It is twelve times the largest head because h2 also derives from it how many frames a header block may have, assuming
/// frames of the receiver's maximum size. A sender uses frames of 16 KiB until it has read the receiver's settings, and
/// Huffman coding makes a value up to 3.5 times as long.
pub(crate) const SHARED_HEADER_LIST: u32 = 12 * MESH_HEAD_MAX as u32;

fn size(fields: &HeaderMap) -> usize {
    fields.iter().map(|(name, value)| name.as_str().len() + value.len() + FIELD_OVERHEAD).sum()
}

fn request_size(uri: &http::Uri, fields: &HeaderMap) -> usize {
    size(fields) + uri.path_and_query().map_or(0, |target| target.as_str().len())
}

/// Whether an application's response head, interim response or trailers may enter the mesh.
pub(crate) fn may_enter(fields: &HeaderMap) -> bool {
    size(fields) <= HEAD_MAX + HEADERS_MAX * FIELD_OVERHEAD
}

/// Whether a request may be sent after all edits.
pub(crate) fn may_send_request(head: &request::Parts, authority: &str) -> bool {
    request_size(&head.uri, &head.headers) + authority.len() + ATTEMPT_ALLOWANCE <= MESH_HEAD_MAX
}

/// Whether a response may be sent over HTTP/2 after all edits.
pub(crate) fn may_send_response(fields: &HeaderMap) -> bool {
    size(fields) <= MESH_HEAD_MAX
}

/// Whether an HTTP/2 server outside the mesh might close its connection because of this head. Such requests get separate
/// connections, so that ordinary requests are not affected.
pub(crate) fn is_large(uri: &http::Uri, fields: &HeaderMap) -> bool {
    request_size(uri, fields) > UNIVERSALLY_ACCEPTED
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;
    use crate::http2::WAN_FRAME;
    use crate::io::LOCAL_FRAME;

    #[tokio::test]
    async fn the_largest_head_in_its_longest_encoding_is_accepted_as_the_first_of_a_connection() {
        for max_frame in [LOCAL_FRAME, WAN_FRAME] {
            let (client, server) = tokio::io::duplex(8 * MESH_HEAD_MAX);
            let (mut requests, connection) = h2::client::handshake(client).await.unwrap();
            let request = http::Request::get("http://a/").header("x-large", vec![0xf9; MESH_HEAD_MAX]);
            let _response = requests.send_request(request.body(()).unwrap(), true).unwrap();
            telemetry::spawn(connection);
            // The client writes the head before the server's settings exist.
            tokio::task::yield_now().await;
            let mut builder = h2::server::Builder::new();
            builder.max_frame_size(max_frame).max_header_list_size(SHARED_HEADER_LIST);
            let mut server = builder.handshake::<_, Bytes>(server).await.unwrap();
            let (request, _) = server.accept().await.unwrap().unwrap();
            assert_eq!(request.headers()["x-large"].len(), MESH_HEAD_MAX);
        }
    }
}
