//! Applies [`OvertakingFilter`] to received packets. Decryption is the only place where quinn shows their numbers, so this
//! wraps its keys; a packet that is dropped looks to quinn like one that is not authentic. Nothing changes on the wire.

use std::any::Any;
use std::sync::Arc;
use std::time::Instant;

use bytes::BytesMut;
use parking_lot::Mutex;
use quinn::crypto::{
    ClientConfig, CryptoError, ExportKeyingMaterialError, HeaderKey, KeyPair, Keys, PacketKey, ServerConfig, Session,
    UnsupportedVersion,
};
use quinn::{ConnectError, ConnectionId, Side};
use quinn_proto::TransportError;
use quinn_proto::transport_parameters::TransportParameters;
use wan_congestion::OvertakingFilter;

/// A configuration or a session whose keys filter.
pub(super) struct Filtering<T>(pub(super) T);

impl<T: ClientConfig> ClientConfig for Filtering<Arc<T>> {
    fn start_session(
        self: Arc<Self>,
        version: u32,
        server_name: &str,
        parameters: &TransportParameters,
    ) -> Result<Box<dyn Session>, ConnectError> {
        Ok(Box::new(Filtering(Arc::clone(&self.0).start_session(version, server_name, parameters)?)))
    }
}

impl<T: ServerConfig> ServerConfig for Filtering<Arc<T>> {
    fn initial_keys(&self, version: u32, id: &ConnectionId) -> Result<Keys, UnsupportedVersion> {
        self.0.initial_keys(version, id)
    }

    fn retry_tag(&self, version: u32, id: &ConnectionId, packet: &[u8]) -> [u8; 16] {
        self.0.retry_tag(version, id, packet)
    }

    fn start_session(self: Arc<Self>, version: u32, parameters: &TransportParameters) -> Box<dyn Session> {
        Box::new(Filtering(Arc::clone(&self.0).start_session(version, parameters)))
    }
}

impl Session for Filtering<Box<dyn Session>> {
    fn write_handshake(&mut self, buffer: &mut Vec<u8>) -> Option<Keys> {
        self.0.write_handshake(buffer).map(|Keys { header, packet }| Keys { header, packet: filtering(packet) })
    }

    fn next_1rtt_keys(&mut self) -> Option<KeyPair<Box<dyn PacketKey>>> {
        self.0.next_1rtt_keys().map(filtering)
    }

    fn initial_keys(&self, id: &ConnectionId, side: Side) -> Keys {
        self.0.initial_keys(id, side)
    }

    fn handshake_data(&self) -> Option<Box<dyn Any>> {
        self.0.handshake_data()
    }

    fn peer_identity(&self) -> Option<Box<dyn Any>> {
        self.0.peer_identity()
    }

    fn early_crypto(&self) -> Option<(Box<dyn HeaderKey>, Box<dyn PacketKey>)> {
        self.0.early_crypto()
    }

    fn early_data_accepted(&self) -> Option<bool> {
        self.0.early_data_accepted()
    }

    fn is_handshaking(&self) -> bool {
        self.0.is_handshaking()
    }

    fn read_handshake(&mut self, bytes: &[u8]) -> Result<bool, TransportError> {
        self.0.read_handshake(bytes)
    }

    fn transport_parameters(&self) -> Result<Option<TransportParameters>, TransportError> {
        self.0.transport_parameters()
    }

    fn is_valid_retry(&self, id: &ConnectionId, header: &[u8], payload: &[u8]) -> bool {
        self.0.is_valid_retry(id, header, payload)
    }

    fn export_keying_material(
        &self,
        output: &mut [u8],
        label: &[u8],
        context: &[u8],
    ) -> Result<(), ExportKeyingMaterialError> {
        self.0.export_keying_material(output, label, context)
    }
}

fn filtering(KeyPair { local, remote }: KeyPair<Box<dyn PacketKey>>) -> KeyPair<Box<dyn PacketKey>> {
    KeyPair { local, remote: Box::new(FilteringKey { inner: remote, filter: Mutex::default() }) }
}

struct FilteringKey {
    inner: Box<dyn PacketKey>,
    /// Used under the lock of the connection; never contended.
    filter: Mutex<OvertakingFilter>,
}

impl PacketKey for FilteringKey {
    fn decrypt(&self, number: u64, header: &[u8], payload: &mut BytesMut) -> Result<(), CryptoError> {
        // First, so that nobody but the peer moves the filter.
        self.inner.decrypt(number, header, payload)?;
        let mut filter = self.filter.lock();
        if filter.admit(Instant::now(), number) { Ok(()) } else { Err(CryptoError) }
    }

    fn encrypt(&self, number: u64, buffer: &mut [u8], header_length: usize) {
        self.inner.encrypt(number, buffer, header_length);
    }

    fn tag_len(&self) -> usize {
        self.inner.tag_len()
    }

    fn confidentiality_limit(&self) -> u64 {
        self.inner.confidentiality_limit()
    }

    fn integrity_limit(&self) -> u64 {
        self.inner.integrity_limit()
    }
}
