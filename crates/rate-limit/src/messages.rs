//! What a proxy and the agent say to each other.

use aws_lc_rs::digest::{Context, SHA256};

/// The most [`TokenRequest`]s in one call. It bounds how long one call delays the others.
pub const REQUESTS_PER_CALL: usize = 256;

/// The first half of a SHA-256 digest.
pub(crate) type Key = [u8; 16];

/// One bucket of one limit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BucketId {
    /// See `RateLimit::id`.
    pub limit: String,
    /// A digest of the request's values, which may be API keys.
    pub key: Key,
}

/// A proxy's request for tokens of one bucket.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TokenRequest {
    /// The bucket.
    pub bucket: BucketId,
    /// How many tokens the proxy needs now. It may get more, unless this is 0.
    pub wanted: u32,
    /// Tokens of earlier grants that the proxy will not spend.
    pub returned: u32,
}

/// The answer to a [`TokenRequest`].
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Grant {
    /// Tokens that now belong to the proxy.
    pub tokens: u32,
    /// What is left in the shared bucket.
    pub left: f64,
}

impl BucketId {
    /// The bucket for these values. The digest includes the limit, so one API key looks different in each limit.
    pub fn new(limit: String, values: &[&str]) -> Self {
        let mut context = Context::new(&SHA256);
        for text in std::iter::once(&limit.as_str()).chain(values) {
            context.update(text.as_bytes());
            context.update(&[0]);
        }
        Self { limit, key: context.finish().as_ref().first_chunk().copied().unwrap_or_default() }
    }

    /// The namespace of the policy.
    pub(crate) fn namespace(&self) -> &str {
        self.limit.split('/').next().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proxies_of_all_versions_compute_the_same_key() {
        let bucket = BucketId::new("shop/quota/keys".into(), &["3:ann"]);
        assert_eq!(u128::from_be_bytes(bucket.key), 0x03cdfc0d3b13537983ae7b90b02960e4);
    }
}
