//! TLS outside the mesh's own mTLS: originated to external servers, terminated at ingress and egress gateways.
//!
//! [`TlsOriginator`] is the client side (`DestinationRule.trafficPolicy.tls`), [`ServerConfigs`] the server side
//! (`Gateway.servers[].tls`). Both read certificates from the view's secrets or from files and check them for each
//! handshake, so that the next connection uses renewed ones; open connections continue. Pools give no more requests to a
//! connection whose certificates have changed since its handshake.

mod client_hello;
mod close;
mod legacy_certificates;
mod material;
mod origination;
mod server;
mod subject_alt_names;
mod trust;

pub use client_hello::{ClientHelloInfo, read_client_hello};
pub use close::TlsClose;
pub use material::MaterialError;
pub(crate) use material::MaterialVersion;
pub use origination::TlsOriginator;
pub use server::{ClientCheck, ServerConfigs};
pub use subject_alt_names::{client_cert_header, client_certificate};

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use crate::io::copy::ChunkStream;
use crate::io::stream::AbortableStream;

impl<T: ChunkStream> ChunkStream for tokio_rustls::server::TlsStream<T> {}

impl<T: ChunkStream> ChunkStream for TlsClose<T> {}

impl<T: AbortableStream> AbortableStream for tokio_rustls::server::TlsStream<T> {
    fn abort(&self) {
        self.get_ref().0.abort();
    }

    fn allow_truncation(&mut self) {
        self.get_mut().0.allow_truncation();
    }

    /// nginx 1.22 takes a reset below TLS for the end of the data. No client accepts a fatal alert, whether it reads the alert or
    /// fails to decrypt it. rustls has no function that encrypts one.
    fn poll_signal_failure(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        const INTERNAL_ERROR_ALERT: [u8; 7] = [21, 3, 3, 0, 2, 2, 80];
        let written = ready!(Pin::new(self.get_mut().0).poll_write(cx, &INTERNAL_ERROR_ALERT));
        if written.is_ok_and(|count| count == INTERNAL_ERROR_ALERT.len()) {
            self.allow_truncation();
        }
        Poll::Ready(())
    }
}

impl<T: AbortableStream> AbortableStream for TlsClose<T> {
    fn abort(&self) {
        self.get_ref().abort();
    }

    fn allow_truncation(&mut self) {
        self.inner_mut().allow_truncation();
    }

    fn poll_signal_failure(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        self.inner_mut().poll_signal_failure(cx)
    }
}

#[cfg(test)]
mod tests;
