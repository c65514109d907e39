//! HTTP on one hop: serving it, and the heads, bodies and local replies of its messages.

pub mod body;
pub(crate) mod decline;
pub(crate) mod extended_connect;
pub(crate) mod framing;
pub mod grpc_web;
pub(crate) mod h2body;
pub(crate) mod head_size;
pub mod headers;
pub(crate) mod http1_client;
pub(crate) mod interim;
pub mod peer_report;
pub mod reply;
pub(crate) mod request_copy;
pub mod serve;
pub mod target;
pub(crate) mod timing;
pub(crate) mod unpooled;
