//! Datagrams that only the two sidecars of a flow can read, whoever forwards them, in whatever order.
//!
//! The keys come from the mutual TLS of the two (RFC 8446, section 7.5), one for each direction, so that identity and forward
//! secrecy are those of TLS. A protected datagram is its sequence number (8 bytes), the ciphertext and its tag (16 bytes), by
//! ChaCha20-Poly1305 (RFC 8439) with nonces as in TLS 1.3 (RFC 8446, section 5.3): the number XOR a secret IV. The
//! construction is that of DTLS 1.3 and QUIC packets without what those need for handshakes.
//!
//! **Invariant:** a number is used once with a key. **Invariant:** a datagram is delivered once; numbers that are
//! [`REPLAY_WINDOW`] or more behind the highest are rejected. docs/adr/datagram-protection.md is the specification.

use aws_lc_rs::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use bytes::{BufMut, Bytes, BytesMut};

/// What protection adds to a datagram in bytes.
pub const OVERHEAD: usize = SEQUENCE_NUMBER_LEN + TAG_LEN;
/// How far behind the newest a datagram may come.
pub const REPLAY_WINDOW: u64 = 1024;
/// Bytes of keying material for one direction: key and IV.
pub const KEYING_MATERIAL_LEN: usize = 32 + NONCE_LEN;
/// The labels of the exporters of both directions.
const LABELS: [&[u8]; 2] = [b"EXPORTER-isthmus-datagrams-client", b"EXPORTER-isthmus-datagrams-server"];
const SEQUENCE_NUMBER_LEN: usize = 8;
const TAG_LEN: usize = 16;
/// Datagrams that fail authentication before the key is no longer used (RFC 9147, section 4.5.3).
const INTEGRITY_LIMIT: u64 = 1 << 36;

/// The role in the TLS connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TlsRole {
    /// It opened the connection.
    Client,
    /// It accepted the connection.
    Server,
}

/// The TLS connection exported no keys.
#[derive(Debug, thiserror::Error)]
#[error("TLS exported no keys for datagrams")]
pub struct KeyExportError;

/// Derives the keys of both directions; `export` is the TLS connection's exporter.
pub fn derive_keys(
    role: TlsRole,
    export: impl Fn([u8; KEYING_MATERIAL_LEN], &[u8]) -> Result<[u8; KEYING_MATERIAL_LEN], rustls::Error>,
) -> Result<(Encryptor, Decryptor), KeyExportError> {
    let material = |label| export([0; KEYING_MATERIAL_LEN], label).map_err(|_| KeyExportError);
    let (client, server) = (material(LABELS[0])?, material(LABELS[1])?);
    let (own, peer) = if role == TlsRole::Client { (client, server) } else { (server, client) };
    let sealer = Encryptor { key: Key::new(&own)?, next: 0 };
    Ok((sealer, Decryptor { key: Key::new(&peer)?, replay_window: ReplayWindow::default(), forged: 0 }))
}

/// Encrypts outgoing datagrams.
#[derive(Debug)]
pub struct Encryptor {
    key: Key,
    next: u64,
}

/// Decrypts incoming datagrams.
#[derive(Debug)]
pub struct Decryptor {
    key: Key,
    replay_window: ReplayWindow,
    forged: u64,
}

impl Encryptor {
    /// Encrypts a datagram; `None` when the key is used up.
    pub fn seal(&mut self, payload: &[u8]) -> Option<Bytes> {
        let number = self.next;
        self.next = number.checked_add(1)?;
        let mut sealed = BytesMut::with_capacity(payload.len() + OVERHEAD);
        sealed.put_u64(number);
        sealed.put_slice(payload);
        let (nonce, aad) = (self.key.nonce(number), Aad::from(number.to_be_bytes()));
        let tag = self.key.aead.seal_in_place_separate_tag(nonce, aad, &mut sealed[SEQUENCE_NUMBER_LEN..]).ok()?;
        sealed.put_slice(tag.as_ref());
        Some(sealed.freeze())
    }
}

impl Decryptor {
    /// Decrypts a datagram; `None` if it fails authentication or is a replay.
    pub fn open(&mut self, sealed: &[u8]) -> Option<Bytes> {
        let (number, rest) = sealed.split_first_chunk::<SEQUENCE_NUMBER_LEN>()?;
        let number = u64::from_be_bytes(*number);
        if !self.replay_window.is_new(number) || self.forged >= INTEGRITY_LIMIT {
            return None;
        }
        let mut text = rest.to_vec();
        let opened = self.key.aead.open_in_place(self.key.nonce(number), Aad::from(number.to_be_bytes()), &mut text);
        let Ok(length) = opened.map(|payload| payload.len()) else {
            self.forged += 1;
            return None;
        };
        self.replay_window.mark_received(number);
        text.truncate(length);
        Some(text.into())
    }
}

struct Key {
    aead: LessSafeKey,
    iv: [u8; NONCE_LEN],
}

/// The IV is secret too.
impl std::fmt::Debug for Key {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Key").finish_non_exhaustive()
    }
}

impl Key {
    fn new(material: &[u8; KEYING_MATERIAL_LEN]) -> Result<Self, KeyExportError> {
        let (key, iv) = material.split_last_chunk::<NONCE_LEN>().ok_or(KeyExportError)?;
        let key = UnboundKey::new(&CHACHA20_POLY1305, key).map_err(|_| KeyExportError)?;
        Ok(Self { aead: LessSafeKey::new(key), iv: *iv })
    }

    fn nonce(&self, number: u64) -> Nonce {
        let mut nonce = self.iv;
        nonce[NONCE_LEN - SEQUENCE_NUMBER_LEN..]
            .iter_mut()
            .zip(number.to_be_bytes())
            .for_each(|(own, byte)| *own ^= byte);
        Nonce::assume_unique_for_key(nonce)
    }
}

/// Which numbers were received (RFC 6479).
#[derive(Debug)]
struct ReplayWindow {
    /// One more than the highest.
    next: u64,
    received: [bool; REPLAY_WINDOW as usize],
}

impl Default for ReplayWindow {
    fn default() -> Self {
        Self { next: 0, received: [false; REPLAY_WINDOW as usize] }
    }
}

impl ReplayWindow {
    fn is_new(&self, number: u64) -> bool {
        // No sender uses the last number, and `next` could not move past it.
        if number == u64::MAX {
            return false;
        }
        number >= self.next || (self.next - number <= REPLAY_WINDOW && !self.received[slot(number)])
    }

    /// Marks a new `number` as received.
    fn mark_received(&mut self, number: u64) {
        for passed in self.next.max(number.saturating_sub(REPLAY_WINDOW - 1))..=number {
            self.received[slot(passed)] = false;
        }
        self.next = self.next.max(number.saturating_add(1));
        self.received[slot(number)] = true;
    }
}

fn slot(number: u64) -> usize {
    usize::try_from(number % REPLAY_WINDOW).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Both ends of one TLS connection; another `secret` is another connection.
    fn ends(secret: u8) -> ((Encryptor, Decryptor), (Encryptor, Decryptor)) {
        let export = |mut material: [u8; KEYING_MATERIAL_LEN], label: &[u8]| {
            material.fill(secret);
            material[0] = label[label.len() - 1];
            Ok(material)
        };
        (derive_keys(TlsRole::Client, export).unwrap(), derive_keys(TlsRole::Server, export).unwrap())
    }

    #[test]
    fn only_the_peer_decrypts_a_datagram_and_only_once() {
        let ((mut sealer, mut own), (_, mut opener)) = ends(1);
        let sealed = sealer.seal(b"ask").unwrap();
        assert_eq!(sealed.len(), 3 + OVERHEAD);
        assert!(!sealed.windows(3).any(|part| part == b"ask"), "it cannot be read");
        assert_eq!(own.open(&sealed), None, "the directions have keys of their own");
        assert_eq!(ends(2).1.1.open(&sealed), None, "and so has each connection");
        assert_eq!(opener.open(&sealed).as_deref(), Some(&b"ask"[..]));
        assert_eq!(opener.open(&sealed), None, "it is a replay");
        for at in 0..sealed.len() {
            let mut changed = sealer.seal(b"ask").unwrap().to_vec();
            changed[at] ^= 1;
            assert_eq!(opener.open(&changed), None, "byte {at}");
        }
        for length in 0..OVERHEAD {
            assert_eq!(opener.open(&vec![0; length]), None);
        }
        assert_eq!(opener.open(&sealer.seal(b"").unwrap()).as_deref(), Some(&b""[..]));
    }

    #[test]
    fn datagrams_may_be_reordered_within_the_replay_window() {
        let ((mut sealer, _), (_, mut opener)) = ends(1);
        let sealed: Vec<Bytes> = (0..=2 * REPLAY_WINDOW).map(|_| sealer.seal(b"x").unwrap()).collect();
        let mut opens = |number: u64| opener.open(&sealed[usize::try_from(number).unwrap()]).is_some();
        assert!(opens(5) && opens(3) && opens(REPLAY_WINDOW));
        assert!(opens(1), "less than {REPLAY_WINDOW} behind is within the window");
        assert!(!opens(0), "one more is not");
        assert!(!opens(3) && !opens(5));
        assert!(opens(2 * REPLAY_WINDOW) && !opens(REPLAY_WINDOW) && opens(REPLAY_WINDOW + 1));
    }

    #[test]
    fn the_last_number_cannot_be_replayed() {
        let mut window = ReplayWindow::default();
        window.mark_received(u64::MAX);
        assert!(!window.is_new(u64::MAX));
    }

    #[test]
    fn keys_end_at_their_limits() {
        let ((mut sealer, _), (_, mut opener)) = ends(1);
        (sealer.next, opener.forged) = (u64::MAX - 2, INTEGRITY_LIMIT - 1);
        let (first, last) = (sealer.seal(b"x").unwrap(), sealer.seal(b"x").unwrap());
        assert_eq!(sealer.seal(b"x"), None);
        assert!(opener.open(&first).is_some());
        assert_eq!(opener.open(&last[..OVERHEAD]), None);
        assert_eq!(opener.open(&last), None, "that was the last forgery that the key may see");
    }

    #[test]
    fn keying_material_is_never_printed() {
        let printed = format!("{:?}", ends(171).0.0);
        assert!(!printed.contains("171"), "{printed}");
    }

    #[test]
    fn the_test_vector_of_the_documentation_holds() {
        let field = |name: &str| {
            let mut lines = include_str!("../../../../docs/adr/datagram-protection.md").lines();
            lines.find_map(|line| line.strip_prefix(name)?.trim_start().strip_prefix("= ")).unwrap()
        };
        let bytes = |name: &str| -> Vec<u8> {
            let hex = field(name).replace(' ', "");
            (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect()
        };
        let export = |other: [u8; KEYING_MATERIAL_LEN], label: &[u8]| {
            Ok(if label == field("label").as_bytes() { bytes("exported").try_into().unwrap() } else { other })
        };
        let mut sealer = derive_keys(TlsRole::Client, export).unwrap().0;
        sealer.next = field("number").parse().unwrap();
        let sealed = sealer.seal(&bytes("payload")).unwrap();
        assert_eq!(sealed, bytes("protected"));
        assert_eq!(derive_keys(TlsRole::Server, export).unwrap().1.open(&sealed).unwrap(), bytes("payload"));
        let mut capsule = BytesMut::new();
        crate::udp::capsule::put_capsule(crate::udp::capsule::DATAGRAM, &sealed, &mut capsule);
        assert_eq!(capsule, bytes("capsule"));
    }

    proptest! {
        #[test]
        fn each_number_is_new_once(numbers in proptest::collection::vec(0_u64..3000, 0..200)) {
            let (mut window, mut before, mut highest) = (ReplayWindow::default(), std::collections::BTreeSet::new(), 0);
            for number in numbers {
                let expected = !before.contains(&number) && (number >= highest || highest - number < REPLAY_WINDOW);
                prop_assert_eq!(window.is_new(number), expected, "{} after {:?}", number, before);
                if expected {
                    window.mark_received(number);
                    before.insert(number);
                    highest = highest.max(number);
                }
            }
        }
    }
}
