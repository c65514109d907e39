//! The control listener of a process, which only listens on loopback: tap and the log level.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};

use crate::route::route;

route! {
    /// Where the control listener of the process is; null if it has none.
    GetControl, "/debug/control", Option<ControlAddress>
}

/// `POST` takes [`super::TapOptions`], and answers with one [`super::TapItem`] a line.
pub const TAP_PATH: &str = "/tap";
/// `POST` takes a [`LogLevelChange`], and answers with the [`LogLevel`].
pub const LOG_LEVEL_PATH: &str = "/log-level";
/// Every request to the control listener carries [`ControlAddress::instance`] in this header.
pub const INSTANCE_HEADER: &str = "x-isthmus-instance";

/// Where the control listener of a process is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ControlAddress {
    /// A loopback address in the network namespace of the process.
    pub address: SocketAddr,
    /// Tells the process from another one that has the same loopback address elsewhere. It is not a secret.
    pub instance: String,
}

/// What a process logs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct LogLevel {
    /// The filter in effect, such as `info,proxy=debug`.
    pub level: String,
    /// The filter that the process started with.
    pub initial: String,
    /// The time until the process returns to the initial filter.
    pub resets_in_seconds: Option<u64>,
}

/// A request about the log level.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "action", rename_all = "lowercase")]
pub enum LogLevelChange {
    /// Changes nothing.
    Get,
    /// Replaces the filter.
    Set {
        /// The new filter.
        level: String,
        /// How long it applies; `None`: until the process restarts.
        seconds: Option<u64>,
    },
    /// Returns to the initial filter.
    Reset,
}
