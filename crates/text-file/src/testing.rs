//! Inputs for the tests of code that reads files.

/// A text as editors and shells save it: unchanged, and with CRLF in UTF-8 and in each encoding with a byte order mark.
pub fn saved_forms(text: &str) -> [Vec<u8>; 5] {
    let with_crlf = text.replace('\n', "\r\n");
    let marked = format!("\u{feff}{with_crlf}");
    [text.into(), with_crlf.into(), utf16(&marked, u16::to_le_bytes), utf16(&marked, u16::to_be_bytes), marked.into()]
}

/// Encodes a text as UTF-16, without adding a byte order mark.
pub fn utf16(text: &str, byte_order: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(byte_order).collect()
}
