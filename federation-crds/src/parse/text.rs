//! From the bytes of a file to its text.

use crate::error::ManifestErrors;

/// The maximum size of a file of manifests in bytes: some 15,000 Services as an API server lists them.
pub const FILE_MAX: usize = 16 * 1024 * 1024;

/// The text of a file in an encoding that `kubectl` reads: UTF-8, or UTF-16 with a byte-order mark, which Windows
/// PowerShell writes. Marks are removed, also those of files that were joined. `origin` is part of the errors.
pub fn decode(bytes: &[u8], origin: &str) -> Result<String, ManifestErrors> {
    if bytes.len() > FILE_MAX {
        return Err(too_large(origin));
    }
    let text = match bytes {
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes),
        _ => std::str::from_utf8(bytes).map(str::to_owned).map_err(|error| {
            format!("line {} is not UTF-8", bytes[..error.valid_up_to()].split(|byte| *byte == b'\n').count())
        }),
    };
    let refuse = |message| ManifestErrors::of_text(origin, message, "save the file as UTF-8");
    let text = text.map_err(refuse)?;
    if text.chars().take(2).any(|character| character == '\0') {
        return Err(refuse("looks like UTF-32, or UTF-16 without a byte-order mark".to_owned()));
    }
    // Lines may end in a carriage return alone.
    let text = if text.contains('\n') { text } else { text.replace('\r', "\n") };
    Ok(text.trim_start_matches('\u{feff}').replace("\n\u{feff}", "\n"))
}

/// The error for a file of more than [`FILE_MAX`] bytes.
pub fn too_large(origin: &str) -> ManifestErrors {
    let message = format!("is longer than {FILE_MAX} bytes ({} MiB)", FILE_MAX >> 20);
    ManifestErrors::of_text(origin, message, "split it into several files")
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, String> {
    let (pairs, rest) = bytes.as_chunks();
    let text: Result<String, _> = char::decode_utf16(pairs.iter().copied().map(unit)).collect();
    text.ok().filter(|_| rest.is_empty()).ok_or_else(|| "starts as UTF-16 but is not valid UTF-16".to_owned())
}
