//! The Rust API of a running link.

use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, SyncSender, channel};
use std::time::Duration;

use serde_json::{Map, Value};

use crate::link::{Link, Status};
use crate::nat::{Rebind, RebindError};
use crate::spec::Problems;

/// The most commands that wait for the link.
pub(super) const COMMANDS_MAX: usize = 64;
/// Timeout for a response: the link responds between two packets.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// Changes and shows a running link; clones control the same one.
#[derive(Debug, Clone)]
pub struct Handle {
    commands: SyncSender<Command>,
    wake: Arc<OwnedFd>,
}

/// A command failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EmulatorError {
    /// The change is invalid; nothing has changed.
    #[error(transparent)]
    Refused(#[from] Problems),
    /// The NAT does not support the change.
    #[error(transparent)]
    Rebind(#[from] RebindError),
    /// The link has ended.
    #[error("the link has stopped")]
    Ended,
}

#[derive(Debug)]
pub(super) enum Command {
    Show(Sender<Status>),
    Set(Map<String, Value>, Sender<Result<Status, Problems>>),
    Rebind(Rebind, Sender<Result<Status, RebindError>>),
    Stop,
}

impl Handle {
    pub(super) fn new(commands: SyncSender<Command>, wake: Arc<OwnedFd>) -> Self {
        Self { commands, wake }
    }

    /// The status of the link.
    ///
    /// # Errors
    /// The link has ended.
    pub fn status(&self) -> Result<Status, EmulatorError> {
        self.ask(Command::Show)
    }

    /// Changes the link, as [`LinkSpec::changed`](crate::LinkSpec::changed) says, between two packets.
    ///
    /// # Errors
    /// The change is rejected, or the link has ended.
    pub fn set(&self, change: Map<String, Value>) -> Result<Status, EmulatorError> {
        Ok(self.ask(|reply| Command::Set(change, reply))??)
    }

    /// Makes translated flows leave with another port or address from now on.
    ///
    /// # Errors
    /// The link translates nothing, has no other address, or has ended.
    pub fn rebind(&self, what: Rebind) -> Result<Status, EmulatorError> {
        Ok(self.ask(|reply| Command::Rebind(what, reply))??)
    }

    pub(super) fn stop(&self) {
        // A link that has ended needs no stopping.
        let _ = self.send(Command::Stop);
    }

    fn ask<T>(&self, command: impl FnOnce(Sender<T>) -> Command) -> Result<T, EmulatorError> {
        let (reply, answer): (_, Receiver<T>) = channel();
        self.send(command(reply))?;
        answer.recv_timeout(RESPONSE_TIMEOUT).map_err(|_| EmulatorError::Ended)
    }

    fn send(&self, command: Command) -> Result<(), EmulatorError> {
        self.commands.send(command).map_err(|_| EmulatorError::Ended)?;
        rustix::io::write(&self.wake, &1_u64.to_ne_bytes()).map(drop).map_err(|_| EmulatorError::Ended)
    }
}

impl Command {
    /// Executes it; false if the link is to stop. Responses without a receiver are dropped.
    pub(super) fn execute(self, link: &mut Link) -> bool {
        match self {
            Self::Show(reply) => drop(reply.send(link.status())),
            Self::Set(change, reply) => {
                let next = link.spec().changed(&change);
                let set = next.map(|spec| link.set(std::time::Instant::now(), spec));
                drop(reply.send(set.map(|()| link.status())));
            }
            Self::Rebind(what, reply) => drop(reply.send(link.rebind(what).map(|()| link.status()))),
            Self::Stop => return false,
        }
        true
    }
}
