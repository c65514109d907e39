//! The first messages on a flow that continues an inner connection: the client's claim, the server's verdict, and [`ENTER`].
//!
//! Each is a valid capsule, so that gateways also relay it on the flow of a UDP port.

use std::io;

use aws_lc_rs::hmac;
use bytes::Buf;
use rustls::ConnectionCommon;
use tokio::io::{AsyncRead, AsyncReadExt};

const EXPORTER_LABEL: &[u8] = b"EXPORTER-isthmus-move";
/// The type and the length of a claim.
const HEAD: [u8; 2] = [0x2c, 48];
/// The bytes of a claim that its proof covers.
const SIGNED: usize = 34;
const PROOF: usize = 16;
/// The client has taken the flow. Until then, a failure of the flow leaves the connection where it was.
pub(crate) const ENTER: [u8; 2] = [0x2e, 0];

/// Names a connection at its server.
pub(super) type ConnectionId = u128;

/// A secret of the two ends of an inner TLS connection. It is never sent.
pub(crate) struct MoveKey {
    pub(super) id: ConnectionId,
    pub(super) secret: [u8; 32],
}

impl MoveKey {
    /// `None` unless both ends have agreed that the connection can move.
    pub(crate) fn of<D>(tls: &ConnectionCommon<D>) -> Option<Self> {
        tls.alpn_protocol().filter(|protocol| *protocol == api::MOVABLE_ALPN)?;
        let material = tls.export_keying_material([0; 48], EXPORTER_LABEL, None).ok()?;
        Some(Self { id: material.as_slice().get_u128(), secret: *material.last_chunk()? })
    }

    /// The claim of an attempt, counted from 1, for a connection that has made so many `moves`.
    pub(crate) fn claim(&self, attempt: u64, moves: u64) -> Claim {
        let mut bytes = [&HEAD[..], &self.id.to_be_bytes(), &attempt.to_be_bytes(), &moves.to_be_bytes()].concat();
        bytes.extend_from_slice(&self.sign(&bytes).as_ref()[..PROOF]);
        Claim(bytes)
    }

    pub(super) fn has_signed(&self, claim: &Claim) -> bool {
        let (signed, proof) = claim.0.split_at(SIGNED);
        aws_lc_rs::constant_time::verify_slices_are_equal(&self.sign(signed).as_ref()[..PROOF], proof).is_ok()
    }

    fn sign(&self, bytes: &[u8]) -> hmac::Tag {
        hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &self.secret), bytes)
    }
}

/// A request to continue a connection on the flow that carries it.
#[derive(Debug, Clone)]
pub struct Claim(Vec<u8>);

impl Claim {
    pub(super) const FIRST_BYTE: u8 = HEAD[0];

    /// Reads the beginning of a flow, and fails if that is not a claim.
    pub async fn read(flow: &mut (impl AsyncRead + Unpin)) -> io::Result<Self> {
        let mut bytes = vec![0; SIGNED + PROOF];
        flow.read_exact(&mut bytes).await?;
        if !bytes.starts_with(&HEAD) {
            return Err(io::Error::new(io::ErrorKind::InvalidData, "a move must begin with a claim"));
        }
        Ok(Self(bytes))
    }

    /// As it is sent.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    pub(super) fn connection(&self) -> ConnectionId {
        (&self.0[2..]).get_u128()
    }

    pub(super) fn attempt(&self) -> u64 {
        (&self.0[18..]).get_u64()
    }

    pub(super) fn moves(&self) -> u64 {
        (&self.0[26..]).get_u64()
    }
}

/// The server's answer to a claim.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    Confirmed = 0,
    /// It has no such connection, or the proof is wrong.
    Unknown = 1,
    /// A later attempt may succeed.
    NotNow = 2,
}

impl Verdict {
    pub(super) fn to_bytes(self) -> [u8; 3] {
        [0x2f, 1, self as u8]
    }

    pub(crate) async fn read(flow: &mut (impl AsyncRead + Unpin)) -> io::Result<Self> {
        let mut bytes = [0; 3];
        flow.read_exact(&mut bytes).await?;
        Ok([Self::Confirmed, Self::Unknown].into_iter().find(|it| it.to_bytes() == bytes).unwrap_or(Self::NotNow))
    }
}
