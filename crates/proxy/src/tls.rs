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
pub use server::ServerConfigs;
pub use subject_alt_names::{client_cert_header, client_certificate};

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
}

impl<T: AbortableStream> AbortableStream for TlsClose<T> {
    fn abort(&self) {
        self.get_ref().abort();
    }

    fn allow_truncation(&mut self) {
        self.inner_mut().allow_truncation();
    }
}

#[cfg(test)]
mod tests;
