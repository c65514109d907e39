//! The reasons why a PEM file has no usable block of the wanted kind.

/// Why a file is not usable. The message continues a sentence that names the file, and never quotes its content.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The file is DER, or at least a part of it is in an encoding that its byte order mark does not name.
    #[error("is binary or mixes encodings")]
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
    /// A block with this label has lost its first line, or has other text on that line.
    #[error("has a {0:?} block without a BEGIN line of its own")]
    NoBegin(String),
    /// The block with this label is cut off.
    #[error("has a {0:?} block without an END line")]
    Unterminated(String),
    /// The block with this label is damaged.
    #[error("has a line that is not base64 in the {0:?} block")]
    NotBase64(String),
    /// The key needs a password.
    #[error("is encrypted; encrypted private keys are not supported")]
    Encrypted,
    /// A certificate comes with OpenSSL's trust settings, which can also say that it is distrusted.
    #[error("has a \"TRUSTED CERTIFICATE\" block, which is not supported")]
    TrustSettings,
}

impl Error {
    /// Whether the file has no block of the wanted kind, as opposed to a block that is unusable.
    pub fn is_absence(&self) -> bool {
        matches!(self, Self::NoBlock | Self::OtherBlocks { .. })
    }

    /// How to fix the file. `None` for an absence, because only the caller knows what belongs in the file.
    pub fn hint(&self) -> Option<&'static str> {
        match self {
            Self::NoBlock | Self::OtherBlocks { .. } => None,
            Self::Binary => Some("save the whole file as PEM in UTF-8; openssl converts DER with -inform der"),
            Self::NoBegin(_) | Self::Unterminated(_) | Self::NotBase64(_) => {
                Some("copy the whole block again with its line breaks, or remove it")
            }
            Self::Encrypted => Some("decrypt the key with openssl pkey -in <file>"),
            Self::TrustSettings => Some("convert each certificate that you trust with openssl x509 -in <file>"),
        }
    }

    /// The message and its hint, if it has one, on one line.
    pub fn with_hint(&self) -> String {
        self.hint().map_or_else(|| self.to_string(), |hint| format!("{self}; hint: {hint}"))
    }
}
