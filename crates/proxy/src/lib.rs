//! The L4/L7 engine of sidecars and gateways: listen, detect, decide, connect, copy, record.
//!
//! What it is: the thin shell around the pure decisions of `mesh`. An [`outbound`] engine forwards what a workload
//! sends (HTTP per request, everything else per connection) to a sidecar of the local cluster or, through a local
//! gateway, of another cluster; an [`inbound`] engine terminates mutual TLS in front of a workload. Every hop makes one
//! `mesh` decision, acts on it and records it in [`records`].
//!
//! What it is not: it knows no hub, no Kubernetes and no capture. It is given streams, and watches views and
//! credentials through plain handles.
//!
//! **Invariant:** a request's bytes reach an application at most once unless the request is idempotent and no response
//! byte was received. **Invariant:** a peer's identity comes from its TLS certificate only; the
//! `x-forwarded-client-cert` of a workload or an outside client is removed: only an edge gateway may assert its
//! client's. **Invariant:** nothing here grows with the size of the mesh, only with what the workload connects to;
//! every pool, buffer and label set has a bound.
//!
//! `ARCHITECTURE.md` has the order in which the modules use each other. Start reading at [`outbound`].

#![cfg_attr(test, expect(clippy::disallowed_methods, reason = "tests act as clients, which are not captured"))]

pub mod calls;
pub mod directory;
mod doubts;
pub mod error;
pub mod hbone;
pub mod http;
pub mod http2;
pub mod inbound;
pub mod io;
pub mod outbound;
pub mod overload;
pub mod policy;
pub mod records;
mod remote_key;
pub mod request;
pub mod tls;
pub mod transport;
pub mod udp;
mod upgrade;

pub mod per_view;
