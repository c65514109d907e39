//! The HTTP/2 client and server of a proxy, and all their windows and limits. Flows of many applications share a connection
//! between proxies, so no limit of such a connection may be within the reach of an application (ADR 18).

mod client;
mod keep_alive;
mod meter;
mod peer_io;
mod queued_frames;
mod receiver;
mod server;
mod settings;
mod stream_counter;
mod unanswered;
mod watchdog;
mod window;

pub(crate) use client::ClientState;
pub use client::{H2Client, HandshakeError};
pub(crate) use keep_alive::KEEP_ALIVE;
pub use keep_alive::{IsRemoved, Pings};
pub(crate) use meter::{ConnectionMeter, StreamMeter};
pub(crate) use queued_frames::QueuedFrames;
pub(crate) use receiver::Receiver;
pub(crate) use server::{Server, ServerState, shed_reason};
pub(crate) use settings::STREAM_WINDOW;
pub use settings::{PeerKind, Settings, WAN_FRAME, WAN_STREAM_WINDOW};
pub(crate) use stream_counter::{StreamCounter, StreamGuard};
pub use watchdog::Watchdog;
pub(crate) use watchdog::{InnerWatch, WatchedConnections};

#[cfg(test)]
pub(crate) use {settings::STREAMS_MAX, unanswered::PENDING_RESETS_MAX};

#[cfg(test)]
mod tests;
