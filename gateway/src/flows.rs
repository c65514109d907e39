//! The flows of an east-west gateway.
//!
//! At the [`source`], a workload of the local cluster opens an HBONE flow whose header names a service of another cluster.
//! The gateway checks that the header names the TLS peer as its source, picks a path and forwards the flow as one stream.
//! At the [`destination`], the gateway authorizes the peer's *cluster* against the export, selects an endpoint, and copies
//! the bytes to its mTLS port. For an [`unmeshed`] workload, the gateway does the work of a sidecar.
//!
//! Start reading at `source::handle_flow` and `destination::serve_stream`.

mod accept;
pub(crate) mod context;
mod datagrams;
pub(crate) mod destination;
pub(crate) mod endpoints;
pub(crate) mod header;
pub(crate) mod link_shares;
pub(crate) mod quota;
pub(crate) mod source;
pub(crate) mod unmeshed;
mod unready_pods;
mod withdrawal;
