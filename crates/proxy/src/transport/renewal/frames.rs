//! Follows the frames in one direction of an HTTP/2 connection (RFC 9113, section 4.1) without decoding them.

use identity::RENEWAL_PROOF_MAX;

use crate::io::detect::HTTP2_PREFACE;

const HEAD_LENGTH: usize = 9;
/// The type of the extension frame that contains a proof. IANA has not assigned it.
const RENEWAL: u8 = 0xf5;
/// HEADERS, PUSH_PROMISE and CONTINUATION: without `END_HEADERS`, only a CONTINUATION may follow them.
const HEADER_FRAMES: [u8; 3] = [0x1, 0x5, 0x9];
const END_HEADERS: u8 = 0x4;

/// The frame for a proof of at most [`RENEWAL_PROOF_MAX`] bytes.
pub(super) fn renewal_frame(proof: &[u8]) -> Vec<u8> {
    let [.., high, middle, low] = proof.len().to_be_bytes();
    [&[high, middle, low, RENEWAL, 0, 0, 0, 0, 0], proof].concat()
}

/// A position in a sequence of frames.
pub(super) struct FrameCursor {
    head: [u8; HEAD_LENGTH],
    /// How much of the next head has passed.
    head_length: usize,
    /// What is left of the current payload, or of the preface.
    payload_left: usize,
    /// The protocol prescribes the next frame: the first SETTINGS, or a CONTINUATION.
    is_next_reserved: bool,
    /// The current payload so far, if it is a proof.
    proof: Option<Vec<u8>>,
}

impl FrameCursor {
    /// At the start of what a client sends.
    pub(super) fn of_client() -> Self {
        Self { payload_left: HTTP2_PREFACE.len(), ..Self::of_server() }
    }

    /// At the start of what a server sends.
    pub(super) fn of_server() -> Self {
        Self { head: [0; HEAD_LENGTH], head_length: 0, payload_left: 0, is_next_reserved: true, proof: None }
    }

    /// Whether another frame may be inserted here.
    pub(super) fn is_between_frames(&self) -> bool {
        self.head_length == 0 && self.payload_left == 0 && !self.is_next_reserved
    }

    /// How many bytes can pass without skipping a position between frames; at least 1.
    pub(super) fn step(&self) -> usize {
        if self.payload_left > 0 { self.payload_left } else { HEAD_LENGTH - self.head_length }
    }

    /// Moves past `bytes`, and returns the last proof that ends in them.
    pub(super) fn advance(&mut self, mut bytes: &[u8]) -> Option<Vec<u8>> {
        let mut complete = None;
        while !bytes.is_empty() {
            let (part, rest) = bytes.split_at(self.step().min(bytes.len()));
            bytes = rest;
            if self.payload_left == 0 {
                self.advance_in_head(part);
                continue;
            }
            self.payload_left -= part.len();
            if let Some(proof) = &mut self.proof {
                proof.extend_from_slice(part);
                if self.payload_left == 0 {
                    complete = self.proof.take();
                }
            }
        }
        complete
    }

    fn advance_in_head(&mut self, part: &[u8]) {
        self.head[self.head_length..][..part.len()].copy_from_slice(part);
        self.head_length += part.len();
        if self.head_length < HEAD_LENGTH {
            return;
        }
        let [high, middle, low, kind, flags, stream @ ..] = self.head;
        self.head_length = 0;
        self.payload_left = usize::from(high) << 16 | usize::from(middle) << 8 | usize::from(low);
        self.is_next_reserved = HEADER_FRAMES.contains(&kind) && flags & END_HEADERS == 0;
        if kind == RENEWAL && flags == 0 && stream == [0; 4] && (1..=RENEWAL_PROOF_MAX).contains(&self.payload_left) {
            self.proof = Some(Vec::new());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame(kind: u8, flags: u8, payload: &[u8]) -> Vec<u8> {
        let mut frame = renewal_frame(payload);
        (frame[3], frame[4]) = (kind, flags);
        frame
    }

    #[test]
    fn a_frame_may_be_inserted_after_the_settings_and_outside_header_blocks() {
        let parts = [
            (HTTP2_PREFACE.to_vec(), false),
            (frame(0x4, 0, b""), true),
            (frame(0x1, 0, b"first"), false),
            (frame(0x9, 0, b"second"), false),
            (frame(0x9, END_HEADERS, b"third"), true),
            (frame(0x0, 0, &[0; 70_000]), true),
        ];
        let mut cursor = FrameCursor::of_client();
        for (bytes, is_between) in parts {
            for byte in bytes {
                assert!(cursor.advance(&[byte]).is_none());
                assert!(!cursor.is_between_frames() || (is_between && cursor.step() == HEAD_LENGTH));
            }
            assert_eq!(cursor.is_between_frames(), is_between);
        }
    }

    #[test]
    fn only_a_proof_within_the_limit_is_found_however_the_bytes_are_split() {
        let bytes = [
            frame(0x0, 0, &renewal_frame(b"an application's data")),
            renewal_frame(b""),
            renewal_frame(&[1; RENEWAL_PROOF_MAX + 1]),
            frame(RENEWAL, 1, b"a later version"),
            renewal_frame(b"proof"),
            frame(0x0, 0, b"data"),
        ]
        .concat();
        for size in (1..40).chain([bytes.len()]) {
            let mut cursor = FrameCursor::of_server();
            let found: Vec<_> = bytes.chunks(size).filter_map(|chunk| cursor.advance(chunk)).collect();
            assert_eq!(found, [b"proof"], "{size}");
        }
    }
}
