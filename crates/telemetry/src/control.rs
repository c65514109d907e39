//! The control listener: tap and the log level (ADR 22).
//!
//! It has no authentication, so it listens only on loopback, and the process never connects to it on behalf of a client.
//! On Kubernetes, `pods/portforward` is therefore the permission to use it.

mod requests;

use std::hash::{BuildHasher, RandomState};
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use admin_api::live::{ControlAddress, GetControl};
use dial::{Access, OwnListener};
use parking_lot::{Mutex, MutexGuard};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::admin::Admin;
use crate::shutdown::Shutdown;
use requests::Handlers;
pub use requests::OpenTap;

/// The usual port. Istio reserves it for Envoy's admin interface, so meshed applications avoid it.
pub const CONTROL_PORT: u16 = 15000;
/// How many connections are served at a time; more are closed at once.
const CONNECTIONS_MAX: usize = 32;

/// The control listener of a process; clones share it. It stops when the last clone is dropped.
#[derive(Clone)]
pub struct Control {
    ip: IpAddr,
    handlers: Arc<Handlers>,
    ended: CancellationToken,
    listening: Arc<Mutex<Option<Listening>>>,
}

struct Listening {
    address: SocketAddr,
    _stop: DropGuard,
}

impl Control {
    /// Listens on [`CONTROL_PORT`], or on any free port if that one is taken. The process does not depend on it, so a
    /// failure is only a warning. Processes that share a machine by loopback addresses use that of their admin listener.
    pub fn start(admin: SocketAddr, tap: Option<OpenTap>, shutdown: &Shutdown) -> Self {
        let ip = Some(admin.ip()).filter(IpAddr::is_loopback).unwrap_or(Ipv4Addr::LOCALHOST.into());
        let instance = format!("{:016x}", RandomState::new().hash_one(std::process::id()));
        let handlers = Arc::new(Handlers { instance, tap });
        let control = Self { ip, handlers, ended: shutdown.ended(), listening: Arc::default() };
        if control.listen(CONTROL_PORT).is_err() {
            control.listen_anywhere();
        }
        control
    }

    /// Releases [`CONTROL_PORT`] for an application that needs it, and moves to another port.
    pub async fn release_usual_port(&self) {
        if self.address().is_some_and(|own| own.address.port() == CONTROL_PORT) {
            self.listen_anywhere();
            // The accept task closes the old socket when it runs next.
            tokio::task::yield_now().await;
        }
    }

    /// Where it listens.
    pub fn address(&self) -> Option<ControlAddress> {
        let address = self.listening().as_ref()?.address;
        Some(ControlAddress { address, instance: self.handlers.instance.clone() })
    }

    /// Adds the route that tells `hubctl` the address. The admin interface keeps the listener running.
    pub fn announce_on(&self, admin: Admin) -> Admin {
        let control = self.clone();
        admin.document(move |GetControl| std::future::ready(control.address()))
    }

    fn listen_anywhere(&self) {
        if let Err(error) = self.listen(0) {
            *self.listening() = None;
            tracing::warn!(%error, "cannot open the control listener, so `hubctl tap` and `hubctl log-level` will fail");
        }
    }

    fn listen(&self, port: u16) -> io::Result<()> {
        let listener = std::net::TcpListener::bind((self.ip, port))?;
        listener.set_nonblocking(true)?;
        let (address, stop) = (listener.local_addr()?, self.ended.child_token());
        let own = OwnListener::new(address, Access::Control);
        let accepting = accept(TcpListener::from_std(listener)?, own, Arc::clone(&self.handlers), self.ended.clone());
        crate::spawn(stop.clone().run_until_cancelled_owned(accepting));
        *self.listening() = Some(Listening { address, _stop: stop.drop_guard() });
        Ok(())
    }

    fn listening(&self) -> MutexGuard<'_, Option<Listening>> {
        self.listening.lock()
    }
}

async fn accept(listener: TcpListener, _own: OwnListener, handlers: Arc<Handlers>, ended: CancellationToken) {
    let slots = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    loop {
        let Ok((stream, peer)) = listener.accept().await else {
            tokio::time::sleep(Duration::from_millis(50)).await;
            continue;
        };
        // With `route_localnet`, other hosts can send packets to a loopback address.
        let Some(slot) = Arc::clone(&slots).try_acquire_owned().ok().filter(|_| peer.ip().is_loopback()) else {
            continue;
        };
        let handlers = Arc::clone(&handlers);
        crate::spawn(ended.clone().run_until_cancelled_owned(async move {
            handlers.serve(stream).await;
            drop(slot);
        }));
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpStream;

    use super::*;
    use bytes::Bytes;
    use tokio::sync::mpsc;

    async fn post_tap(address: SocketAddr, instance: &str, body: &str) -> String {
        let mut stream = TcpStream::connect(address).await.unwrap();
        let head = format!("host: a\r\nx-isthmus-instance: {instance}\r\ncontent-length: {}", body.len());
        stream.write_all(format!("POST /tap HTTP/1.1\r\n{head}\r\n\r\n{body}").as_bytes()).await.unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        response
    }

    #[tokio::test]
    async fn it_works_when_its_port_is_taken_and_rejects_requests_for_another_process() {
        let (shutdown, admin) = (Shutdown::manual(), "127.0.0.1:0".parse().unwrap());
        let _first = Control::start(admin, None, &shutdown);
        let tap: OpenTap = Box::new(|_| {
            let (lines, receiver) = mpsc::channel(1);
            lines.try_send(Bytes::from_static(b"a line\n")).unwrap();
            Ok(receiver)
        });
        let control = Control::start(admin, Some(tap), &shutdown);
        control.release_usual_port().await;
        let ControlAddress { address, instance } = control.address().unwrap();
        assert!(address.ip().is_loopback() && address.port() != CONTROL_PORT, "{address}");
        assert!(post_tap(address, &instance, "{}").await.contains("a line"));
        assert!(post_tap(address, "other", "{}").await.starts_with("HTTP/1.1 421"));
        assert!(post_tap(address, &instance, r#"{"filter": {"newer": 1}}"#).await.starts_with("HTTP/1.1 400"));
        assert!(dial::Dialer::unmarked().connect(address).await.is_err());
    }
}
