//! What all HTTP/2 connections between proxies have in common. Flows of many applications share one, so no limit of the
//! connection may be within the reach of an application (ADR 18).

mod backlog;
mod client;
mod keep_alive;
mod peer_io;
mod receiver;
mod settings;
mod stream_counter;
mod unanswered;
mod window;

pub(crate) use client::{Client, ClientState};
pub use keep_alive::{IsRemoved, Pings};
pub(crate) use keep_alive::{KEEP_ALIVE, Liveness};
pub(crate) use peer_io::PeerIo;
pub(crate) use receiver::Receiver;
#[cfg(test)]
pub(crate) use settings::STREAMS_MAX;
pub(crate) use settings::{CONNECTION_WINDOW, STREAM_WINDOW, server_builder};
pub use settings::{LOCAL_FRAME, Settings, WAN_FRAME, WAN_STREAM_WINDOW};
pub(crate) use stream_counter::{StreamCounter, StreamGuard};
pub(crate) use unanswered::PENDING_RESETS_MAX;
pub(crate) use window::StreamWindow;
