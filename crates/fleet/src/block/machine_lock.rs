//! Locks a block against all users of the machine.
//!
//! The lock is an abstract Unix socket. Its name has the same scope as loopback addresses, needs no shared directory, and
//! becomes free when its holder dies. The holder is a sleeping process of the fleet, because the starter exits.

use std::io;
use std::os::fd::OwnedFd;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::process::Stdio;

use anyhow::{Context, Result};

use crate::process::{ENV_INSTANCE, path_with_sbin};

fn name(block: u8) -> io::Result<SocketAddr> {
    SocketAddr::from_abstract_name(format!("isthmus-fleet-block-{block}"))
}

/// Connects, because a trial bind could make another fleet miss a free block.
pub(super) fn is_held(block: u8) -> bool {
    UnixDatagram::unbound().and_then(|socket| socket.connect_addr(&name(block)?)).is_ok()
}

/// `false`: another fleet has the lock.
pub(super) fn acquire(block: u8, instance: &str) -> Result<bool> {
    let socket = match UnixDatagram::bind_addr(&name(block)?) {
        Ok(socket) => socket,
        Err(error) if error.kind() == io::ErrorKind::AddrInUse => return Ok(false),
        Err(error) => return Err(error).context("cannot lock an address block"),
    };
    let mut holder = tokio::process::Command::new("sleep");
    holder.arg("infinity").current_dir("/").process_group(0);
    holder.env("PATH", path_with_sbin()).env(ENV_INSTANCE, instance);
    holder.stdin(OwnedFd::from(socket)).stdout(Stdio::null()).stderr(Stdio::null());
    holder.spawn().context("cannot start `sleep`, which holds the lock on the fleet's addresses")?;
    Ok(true)
}
