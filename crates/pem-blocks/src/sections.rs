//! Prepares a file for the library's reader, which skips indented blocks and fails on damage to blocks of any kind.

use rustls_pki_types::pem::{self, PemObject};

use crate::error::Error;

const BEGIN: &str = "-----BEGIN ";
/// A longer label is taken for content, so that no error message quotes a key.
const LABEL_MAX: usize = 32;
/// The dashes of a UTF-8 block that was appended to a UTF-16 file.
const DASHES_READ_AS_UTF16: &str = "\u{2d2d}\u{2d2d}";

/// The text of a file without byte order marks, indentation and lines that are commented out with `#`.
pub(crate) struct PemText(String);

/// The text from one BEGIN line up to the next, or the text before the first.
pub(crate) struct Section<'a> {
    /// `None` without a valid BEGIN line.
    pub(crate) label: Option<&'a str>,
    pub(crate) text: &'a str,
}

impl PemText {
    pub(crate) fn new(bytes: &[u8]) -> Result<Self, Error> {
        // As in OpenSSL, the text around the blocks can be in any 8-bit encoding.
        let text = text_file::decode_lossy(bytes);
        if text.contains('\0') || text.contains(DASHES_READ_AS_UTF16) {
            return Err(Error::Binary);
        }

        let text = text
            .replace('\u{feff}', "")
            // `cat` puts two markers on one line if the first file does not end in a newline.
            .replace("----------BEGIN ", "-----\n-----BEGIN ")
            // An older label for the same content.
            .replace(" X509 CERTIFICATE-----", " CERTIFICATE-----");
        let lines = text.split(['\n', '\r']).map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
        Ok(Self(lines.flat_map(|line| [line, "\n"]).collect()))
    }

    /// All sections, which together are the whole text.
    pub(crate) fn sections(&self) -> impl Iterator<Item = Section<'_>> {
        let mut rest = self.0.as_str();
        std::iter::from_fn(move || {
            let end = rest.find("\n-----BEGIN ").map_or(rest.len(), |newline| newline + 1);
            let text;
            (text, rest) = rest.split_at(end);

            let label = text.strip_prefix(BEGIN).and_then(|it| it.split_once("-----")).map(|(label, _)| label);
            (!text.is_empty()).then(|| Section { label: label.filter(|label| label.len() <= LABEL_MAX), text })
        })
    }

    /// Decodes all blocks with a label. Fails if there is none; `wanted` names the kind in that error.
    pub(crate) fn decode_all<T: PemObject>(&self, label: &str, wanted: &'static str) -> Result<Vec<T>, Error> {
        let selected = self.sections().filter(|section| section.label == Some(label));
        let blocks: Vec<T> = selected.map(|section| section.decode()).collect::<Result<_, _>>()?;

        if self.count_ends(label) > blocks.len() {
            return Err(Error::NoBegin(label.to_owned()));
        }
        if blocks.is_empty() {
            return Err(self.absence(wanted));
        }
        Ok(blocks)
    }

    /// Counts the END markers with a label, wherever they are.
    pub(crate) fn count_ends(&self, label: &str) -> usize {
        self.0.matches(&format!("-----END {label}-----")).count()
    }

    /// The error for a file without a block of the kind `wanted`.
    pub(crate) fn absence(&self, wanted: &'static str) -> Error {
        let mut found: Vec<_> = self.sections().filter_map(|section| section.label).collect();
        found.dedup();
        if found.is_empty() { Error::NoBlock } else { Error::OtherBlocks { wanted, found: found.join(", ") } }
    }
}

impl Section<'_> {
    pub(crate) fn is_key(&self) -> bool {
        self.label.is_some_and(|label| label.ends_with("PRIVATE KEY"))
    }

    pub(crate) fn is_encrypted(&self) -> bool {
        self.label == Some("ENCRYPTED PRIVATE KEY") || self.text.contains("4,ENCRYPTED\n")
    }

    /// Decodes the block. The library's messages are dropped, because they quote the content.
    pub(crate) fn decode<T: PemObject>(&self) -> Result<T, Error> {
        let label = self.label.unwrap_or_default().to_owned();
        // The library takes a block that was pasted as one line for a BEGIN line with an unknown label.
        if !self.text.starts_with(&format!("{BEGIN}{label}-----\n")) {
            return Err(Error::NoBegin(label));
        }

        T::from_pem_slice(self.text.as_bytes()).map_err(|error| match error {
            pem::Error::IllegalSectionStart { .. } | pem::Error::NoItemsFound => Error::NoBegin(label),
            pem::Error::MissingSectionEnd { .. } => Error::Unterminated(label),
            _ => Error::NotBase64(label),
        })
    }
}
