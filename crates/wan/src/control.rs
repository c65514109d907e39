//! The control socket: one JSON object per line, one response per line.
//!
//! ```text
//! > {"command": "show"}
//! > {"command": "set", "change": {"left-to-right": {"delay": "40ms", "loss": "1%"}, "nat": "left:198.51.100.1"}}
//! > {"command": "rebind", "what": "port"}
//! < {"result": "status", "seed": 7, "link": {…}, "left-to-right": {…}, …}
//! < {"result": "refused", "problems": [{"field": "left-to-right.loss", "message": "…", "hint": "…"}]}
//! ```

mod client;
mod server;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::emulator::{EmulatorError, Handle};
use crate::link::Status;
use crate::nat::Rebind;
use crate::spec::Problem;

pub use client::{ControlError, send_request};
pub use server::serve;

/// The hint for a failure that the client cannot fix.
const LOG_HINT: &str = "see the link's log for details";

/// The longest line of either side, in bytes.
const LINE_MAX: usize = 64 << 10;

/// A request of a client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "command", rename_all = "kebab-case", deny_unknown_fields)]
pub enum Request {
    /// Returns the status.
    Show {},
    /// Changes conditions, all of them or none.
    Set {
        /// As [`LinkSpec::changed`](crate::LinkSpec::changed) takes it.
        change: Map<String, Value>,
    },
    /// Other ports or addresses for translated flows.
    Rebind {
        /// The NAT mappings to replace.
        what: Rebind,
    },
}

/// The response to a client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "result", rename_all = "kebab-case")]
pub enum ControlResponse {
    /// The request succeeded; this is the status now.
    Status(Box<Status>),
    /// The request was rejected, and nothing has changed.
    Refused {
        /// Every problem.
        problems: Vec<Problem>,
    },
}

impl Request {
    /// Executes the request; waits for the link, which responds between two packets.
    fn execute(self, handle: &Handle) -> ControlResponse {
        let result = match self {
            Self::Show {} => handle.status(),
            Self::Set { change } => handle.set(change),
            Self::Rebind { what } => handle.rebind(what),
        };
        let problems = match result {
            Ok(status) => return ControlResponse::Status(Box::new(status)),
            Err(EmulatorError::Refused(problems)) => problems.0,
            Err(EmulatorError::Rebind(error)) => vec![Problem::new("(link)", error.to_string(), error.hint())],
            Err(error @ EmulatorError::Ended) => vec![Problem::new("(link)", error.to_string(), LOG_HINT)],
        };
        ControlResponse::Refused { problems }
    }
}
