//! A PEM block that was found intact.

/// An intact PEM block. It can be **a private key**.
#[derive(Clone, PartialEq, Eq)]
pub struct Block {
    /// The text after `BEGIN`.
    pub label: String,
    /// The content, without white space.
    pub base64: String,
}

impl Block {
    /// Returns the block as PEM text, in a form that every decoder reads.
    pub fn to_pem(&self) -> String {
        let Self { label, base64 } = self;
        format!("-----BEGIN {label}-----\n{base64}\n-----END {label}-----\n")
    }
}

/// Prints only the label, because the content can be a private key.
impl std::fmt::Debug for Block {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Block").field("label", &self.label).finish_non_exhaustive()
    }
}
