//! Listeners of this process that nobody may reach through it.
//!
//! Routes, DNS answers and clients of the explicit proxy can all name a loopback address. Every connection of a proxy is
//! opened here, so one check covers them all.

use std::io;
use std::net::SocketAddr;
use std::sync::{PoisonError, RwLock};

static PRIVATE: RwLock<Vec<SocketAddr>> = RwLock::new(Vec::new());

/// While it exists, no [`crate::Dialer`] of this process connects to the address.
#[derive(Debug)]
pub struct PrivateListener(SocketAddr);

impl PrivateListener {
    /// Protects the listener at `address`.
    pub fn new(address: SocketAddr) -> Self {
        PRIVATE.write().unwrap_or_else(PoisonError::into_inner).push(address);
        Self(address)
    }
}

impl Drop for PrivateListener {
    fn drop(&mut self) {
        let mut all = PRIVATE.write().unwrap_or_else(PoisonError::into_inner);
        if let Some(index) = all.iter().position(|address| *address == self.0) {
            all.swap_remove(index);
        }
    }
}

pub(crate) fn check(target: SocketAddr) -> io::Result<()> {
    // The kernel treats an IPv4-mapped address as IPv4, and the unspecified address as a local one.
    let ip = target.ip().to_canonical();
    let is_meant = |own: &SocketAddr| own.port() == target.port() && (ip == own.ip() || ip.is_unspecified());
    if PRIVATE.read().unwrap_or_else(PoisonError::into_inner).iter().any(is_meant) {
        return Err(io::Error::new(io::ErrorKind::ConnectionRefused, "this is the proxy's own control listener"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;
    use crate::Dialer;

    #[tokio::test]
    async fn a_private_listener_is_unreachable_under_every_spelling() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let private = PrivateListener::new(address);
        for host in ["127.0.0.1", "0.0.0.0", "[::ffff:127.0.0.1]", "[::ffff:0.0.0.0]"] {
            let error = Dialer::unmarked().connect_to(&format!("{host}:{}", address.port())).await.unwrap_err();
            assert!(error.to_string().contains("control listener"), "{host}: {error}");
        }
        drop(private);
        Dialer::unmarked().connect(address).await.unwrap();
    }
}
