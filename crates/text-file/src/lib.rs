//! Turns the bytes of a file that a user may have saved into text.
//!
//! A byte order mark decides between UTF-8 and UTF-16, which Windows PowerShell writes. A file without a mark is UTF-8.
//! Nothing is guessed.
//!
//! **Invariant:** the text has LF line endings and no byte order marks, so its parser needs to know neither.

pub mod testing;

use std::borrow::Cow;
use std::io;
use std::path::Path;

/// Why bytes are not text. The caller adds the name of the file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}\nhint: {}", Self::HINT)]
pub struct NotText {
    /// What is wrong, and on which line.
    pub message: String,
}

impl NotText {
    /// How to fix the file.
    pub const HINT: &str = "save the file as UTF-8";
}

/// Reads a whole file and decodes it. A [`NotText`] has the kind [`io::ErrorKind::InvalidData`].
pub fn read(path: impl AsRef<Path>) -> io::Result<String> {
    let bytes = std::fs::read(path)?;
    decode(&bytes).map(Cow::into_owned).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

/// Decodes the content of a file. Fails if it has invalid bytes or a NUL character.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, NotText> {
    let Decoded { text, encoding, has_invalid_bytes } = Decoded::from(bytes);
    let line_of = |wanted: char| text.chars().take_while(|it| *it != wanted).filter(|it| *it == '\n').count() + 1;

    if has_invalid_bytes {
        return Err(NotText { message: format!("line {} is not {encoding}", line_of(char::REPLACEMENT_CHARACTER)) });
    }
    // UTF-16 without a mark is valid UTF-8, but a parser could take its first NUL for the end of the file.
    if text.contains('\0') {
        return Err(NotText { message: format!("line {} has a NUL character, so it is not text", line_of('\0')) });
    }
    Ok(text)
}

/// Like [`decode`], but invalid bytes become U+FFFD and NUL characters stay. This is for formats that check their own
/// content and allow any encoding around it, as PEM does.
pub fn decode_lossy(bytes: &[u8]) -> Cow<'_, str> {
    Decoded::from(bytes).text
}

struct Decoded<'a> {
    text: Cow<'a, str>,
    encoding: &'static str,
    has_invalid_bytes: bool,
}

impl<'a> From<&'a [u8]> for Decoded<'a> {
    fn from(bytes: &'a [u8]) -> Self {
        let (mut text, encoding, has_invalid_bytes) = encoding_rs::UTF_8.decode(bytes);

        // Concatenated files have a byte order mark at the start of each part.
        if text.contains('\r') || text.contains('\u{feff}') {
            text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace("\n\u{feff}", "\n").into();
        }
        Self { text, encoding: encoding.name(), has_invalid_bytes }
    }
}

#[cfg(test)]
mod tests {
    use super::testing::{saved_forms, utf16};
    use super::*;

    #[test]
    fn every_saved_form_gives_the_same_text() {
        let text = "a: ü🦀\nb: \u{fffd}\n";
        for bytes in saved_forms(text) {
            assert_eq!(decode(&bytes).unwrap(), text);
            assert_eq!(decode_lossy(&bytes), text);
        }
        assert_eq!(decode("\u{feff}a\r\n\u{feff}b".as_bytes()).unwrap(), "a\nb");
    }

    #[test]
    fn other_bytes_are_rejected_with_their_line_and_a_hint() {
        let marked = utf16("\u{feff}a\nb", u16::to_le_bytes);
        for (bytes, expected) in [
            (b"a\nM\xfcller".as_slice(), "line 2 is not UTF-8"),
            (&marked[..marked.len() - 1], "line 2 is not UTF-16LE"),
            (&marked[2..], "line 1 has a NUL character"),
            (b"\xff\xfe\0\0a\0\0\0", "line 1 has a NUL character"),
        ] {
            let error = decode(bytes).unwrap_err().to_string();
            assert!(error.starts_with(expected) && error.ends_with("\nhint: save the file as UTF-8"), "{error}");
        }
    }
}
