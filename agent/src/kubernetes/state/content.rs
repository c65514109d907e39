//! A file as the content of Secrets: compressed, and in pieces if it is large. Pure.
//!
//! Pieces end where the content says so, not at fixed offsets. A change in the middle of a file so changes one or two of
//! them, and only those are written again.

use std::io::{self, Read, Write};

use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;

/// The largest file: about 100,000 exports.
pub(super) const MAX_FILE: usize = 32 << 20;
/// A file up to this size stays whole, about 1,500 exports.
const MAX_WHOLE: usize = 512 << 10;
/// A piece ends after this many bytes at the earliest …
const MIN_PIECE: usize = 64 << 10;
/// … and after these at the latest. Even if it cannot be compressed, it fits into a Secret, which holds 1 MiB.
const MAX_PIECE: usize = 900 << 10;
/// After [`MIN_PIECE`] one byte in this many is the last of its piece.
const END_ODDS: u64 = 192 << 10;

/// Cuts a text into pieces, at least one. A file of usual size is a single one.
pub(super) fn pieces(text: &[u8]) -> Vec<&[u8]> {
    if text.len() <= MAX_WHOLE {
        return vec![text];
    }
    let mut pieces = Vec::new();
    let mut rest = text;
    loop {
        let (piece, next) = rest.split_at(piece_end(rest));
        pieces.push(piece);
        rest = next;
        if rest.is_empty() {
            return pieces;
        }
    }
}

/// Where the first piece ends: decided by the 64 bytes before.
fn piece_end(text: &[u8]) -> usize {
    let end = text.len().min(MAX_PIECE);
    let mut hash = 0_u64;
    for (at, byte) in text[..end].iter().enumerate().skip(MIN_PIECE.saturating_sub(64)) {
        // The multiplier of Fibonacci hashing spreads a byte over the word; the shift forgets it after 64 more.
        hash = (hash << 1).wrapping_add((u64::from(*byte) + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15));
        if at >= MIN_PIECE && (hash >> 32).is_multiple_of(END_ODDS) {
            return at;
        }
    }
    end
}

/// Compresses a piece.
pub(super) fn compress(piece: &[u8]) -> io::Result<Vec<u8>> {
    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(piece)?;
    encoder.finish()
}

/// Reverses [`compress`].
pub(super) fn decompress(bytes: &[u8]) -> io::Result<Vec<u8>> {
    let mut piece = Vec::new();
    // Nobody else writes these Secrets, but a damaged one must not take all memory.
    DeflateDecoder::new(bytes).take(MAX_FILE as u64).read_to_end(&mut piece)?;
    Ok(piece)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Lines as they are in a state file: names that repeat, and signatures that do not.
    fn exports(count: u64) -> Vec<u8> {
        let line = |number: u64| {
            let signature: String = (0..6).map(|part| format!("{:016x}", rand_of(number * 6 + part))).collect();
            format!("\"team-{}/service-{number}\":\"{signature}\",", number % 40)
        };
        (0..count).map(line).collect::<String>().into_bytes()
    }

    fn rand_of(number: u64) -> u64 {
        let mixed = (number + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        (mixed ^ (mixed >> 29)).wrapping_mul(0xbf58_476d_1ce4_e5b9)
    }

    #[test]
    fn every_piece_fits_and_together_they_are_the_file() {
        for text in [Vec::new(), b"{}".to_vec(), exports(1_000), exports(20_000), vec![b' '; 3 << 20]] {
            let cut = pieces(&text);
            assert_eq!(cut.concat(), text);
            for piece in &cut {
                assert!(piece.len() <= MAX_PIECE);
                assert_eq!(decompress(&compress(piece).expect("compressed")).expect("whole"), *piece);
            }
        }
    }

    #[test]
    fn a_change_in_a_large_file_changes_few_pieces() {
        let text = exports(40_000);
        let before = pieces(&text);
        assert!(before.len() > 5, "{}", before.len());
        for at in [10, text.len() / 2, text.len() - 10] {
            let mut changed = text.clone();
            changed.splice(at..at + 3, *b"another text");
            let new = pieces(&changed).into_iter().filter(|piece| !before.contains(piece)).count();
            assert!((1..=2).contains(&new), "{new} at {at}");
        }
    }
}
