//! The client side.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::{ControlResponse, LINE_MAX, Request};
use crate::link::Status;
use crate::spec::Problems;

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);

/// A request failed.
#[derive(Debug, thiserror::Error)]
pub enum ControlError {
    /// The socket does not accept connections.
    #[error("cannot reach a link at {path}\nhint: check that `isthmus-wan run --control {path}` is running and \
             that this user can write to the socket", path = path.display())]
    Connect {
        /// The path of the control socket.
        path: PathBuf,
        /// The error from the operating system.
        source: io::Error,
    },
    /// The connection broke before a response.
    #[error("the link at {path} did not respond\nhint: see the link's log for details", path = path.display())]
    Talk {
        /// The path of the control socket.
        path: PathBuf,
        /// The error from the operating system.
        source: io::Error,
    },
    /// The link rejected the request; nothing has changed.
    #[error(transparent)]
    Refused(#[from] Problems),
}

/// Sends one request to the control socket `path` and waits for the response. Blocks for at most 15 s.
///
/// # Errors
/// There is no response, or the request is rejected.
pub fn send_request(path: &Path, request: &Request) -> Result<Status, ControlError> {
    let connect = |source| ControlError::Connect { path: path.to_owned(), source };
    let talk = |source| ControlError::Talk { path: path.to_owned(), source };
    let stream = UnixStream::connect(path).map_err(connect)?;
    match exchange(&stream, request).map_err(talk)? {
        ControlResponse::Status(status) => Ok(*status),
        ControlResponse::Refused { problems } => Err(Problems(problems).into()),
    }
}

fn exchange(mut stream: &UnixStream, request: &Request) -> io::Result<ControlResponse> {
    stream.set_read_timeout(Some(RESPONSE_TIMEOUT))?;
    stream.set_write_timeout(Some(RESPONSE_TIMEOUT))?;
    let mut line = serde_json::to_vec(request)?;
    line.push(b'\n');
    stream.write_all(&line)?;
    let mut answer = String::new();
    BufReader::new(stream.take(LINE_MAX as u64)).read_line(&mut answer)?;
    Ok(serde_json::from_str(&answer)?)
}
