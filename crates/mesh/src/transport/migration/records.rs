//! Finds the boundaries between the records of an inner connection, without decoding them.

/// Ends one direction on a flow that the connection leaves. No TLS record begins so, and gateways relay it as an empty capsule.
pub const LEAVE: [u8; 2] = [0x2d, 0];

/// What the bytes of an inner connection consist of.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Framing {
    /// TLS records (RFC 8446, section 5.1).
    Tls,
    /// Capsules (RFC 9297, section 3.2), for a UDP port.
    Capsules,
}

impl Framing {
    /// `None` while the head is incomplete.
    fn payload_length(self, head: &[u8]) -> Option<u64> {
        match (self, head) {
            (Self::Tls, [_, _, _, high, low]) => Some(u16::from_be_bytes([*high, *low]).into()),
            (Self::Tls, _) => None,
            (Self::Capsules, _) => {
                let varint_size = |first: &u8| 1_usize << (first >> 6);
                let (first, rest) = head.get(varint_size(head.first()?)..)?.split_first()?;
                let length = rest.iter().fold(u64::from(first & 0x3f), |sum, byte| sum << 8 | u64::from(*byte));
                (rest.len() + 1 == varint_size(first)).then_some(length)
            }
        }
    }
}

/// A position in a sequence of records.
#[derive(Debug, Clone)]
pub(super) struct RecordCursor {
    framing: Framing,
    /// Room for two varints.
    head: [u8; 16],
    head_length: usize,
    payload_left: usize,
}

impl RecordCursor {
    pub(super) fn new(framing: Framing) -> Self {
        Self { framing, head: [0; 16], head_length: 0, payload_left: 0 }
    }

    pub(super) fn is_between_records(&self) -> bool {
        self.head_length == 0 && self.payload_left == 0
    }

    /// How many bytes can pass without skipping a boundary; at least 1.
    pub(super) fn step(&self) -> usize {
        self.payload_left.max(1)
    }

    /// Moves past `bytes`. Stops at [`LEAVE`], and returns its offset.
    pub(super) fn advance(&mut self, bytes: &[u8]) -> Option<usize> {
        let mut offset = 0;
        loop {
            let skipped = self.payload_left.min(bytes.len() - offset);
            self.payload_left -= skipped;
            offset += skipped;
            let byte = *bytes.get(offset)?;
            if self.head_length == 0 && byte == LEAVE[0] {
                return Some(offset);
            }
            self.head[self.head_length] = byte;
            self.head_length += 1;
            offset += 1;
            if let Some(length) = self.framing.payload_length(&self.head[..self.head_length]) {
                self.head_length = 0;
                self.payload_left = usize::try_from(length).unwrap_or(usize::MAX);
            }
        }
    }
}
