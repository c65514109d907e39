//! The reasons why a PEM file has no usable block of the wanted kind.

/// Why a file is not usable. The message continues a sentence that names the file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The file is probably DER or UTF-16.
    #[error("is binary, not PEM; convert it with openssl")]
    Binary,
    /// The file has no block.
    #[error("is not PEM: there is no -----BEGIN line")]
    NoBlock,
    /// The file has only blocks of other kinds.
    #[error("contains no {wanted}, only {found}")]
    OtherBlocks {
        /// The kind that is needed.
        wanted: &'static str,
        /// The labels of the blocks.
        found: String,
    },
    /// The block with this label is cut off.
    #[error("has a {0:?} block without an END line")]
    Unterminated(String),
    /// The block with this label is damaged.
    #[error("has a line that is not base64 in the {0:?} block")]
    NotBase64(String),
    /// The key needs a password.
    #[error("is encrypted; encrypted private keys are not supported")]
    Encrypted,
}

impl Error {
    /// Whether the file has no block of the wanted kind, as opposed to a block that is unusable.
    pub fn is_absence(&self) -> bool {
        matches!(self, Self::Binary | Self::NoBlock | Self::OtherBlocks { .. })
    }
}
