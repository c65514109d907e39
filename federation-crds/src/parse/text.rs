//! From the bytes of a file to its text.

use text_file::NotText;

use crate::error::ManifestErrors;

/// The maximum size of a file of manifests in bytes: some 15,000 Services as an API server lists them.
pub const FILE_MAX: usize = 16 * 1024 * 1024;

/// Whether a file in a directory counts as a manifest. Agents and `hubctl` must agree, or a policy that was checked is not applied.
pub fn is_manifest_name(name: &str) -> bool {
    let is_known = |extension: &str| ["yaml", "yml", "json"].iter().any(|known| extension.eq_ignore_ascii_case(known));
    !name.starts_with('.') && name.rsplit_once('.').is_some_and(|(_, extension)| is_known(extension))
}

/// Decodes a file of manifests. `origin` is part of the errors.
pub fn decode(bytes: &[u8], origin: &str) -> Result<String, ManifestErrors> {
    if bytes.len() > FILE_MAX {
        return Err(too_large(origin));
    }
    let text =
        text_file::decode(bytes).map_err(|error| ManifestErrors::of_text(origin, error.message, NotText::HINT))?;

    // Such a file is one line to the reader of documents, so a leading comment would hide all its objects.
    if !text.contains('\n') && text.trim_end().contains('\r') {
        let message = "its lines end in a carriage return alone".to_owned();
        return Err(ManifestErrors::of_text(origin, message, "save the file with LF or CRLF line endings"));
    }
    Ok(text.into_owned())
}

/// The error for a file of more than [`FILE_MAX`] bytes.
pub fn too_large(origin: &str) -> ManifestErrors {
    let message = format!("is longer than {FILE_MAX} bytes ({} MiB)", FILE_MAX >> 20);
    ManifestErrors::of_text(origin, message, "split it into several files")
}
