//! Remembers which key set has verified a token, because a client sends the same token with many requests.
//!
//! **Guarantee:** a signature counts as verified only for exactly the same text, and only by the key set that has verified
//! it. No other verdict is remembered, so the time and the audience are checked for each request.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock, Weak};

use jwt::{KeySet, Token, TokenError};
use mesh::request::Claims;
use parking_lot::RwLock;

/// The most bytes of all remembered texts. Their claims take a few times as much.
const BYTES_MAX: usize = 1 << 20;

/// The tokens with a valid signature. Only an issuer can make such a token, so forged ones displace nothing.
#[derive(Default)]
pub(super) struct Signatures(RwLock<Remembered>);

#[derive(Default)]
struct Remembered {
    by_text: HashMap<Box<str>, ParsedToken>,
    bytes: usize,
}

/// A token, and the key set that is known to have signed it.
#[derive(Clone)]
pub(super) struct ParsedToken {
    pub(super) token: Arc<Token>,
    /// The token's claims, for the rules that split no further claim into a list.
    pub(super) usual_claims: Arc<OnceLock<Arc<Claims>>>,
    /// While this pointer exists, no other key set gets its address.
    verified_by: Weak<KeySet>,
}

impl Signatures {
    pub(super) fn parse(&self, text: &str) -> Result<ParsedToken, TokenError> {
        if let Some(known) = self.0.read().by_text.get(text) {
            return Ok(known.clone());
        }
        Ok(ParsedToken { token: Arc::new(Token::parse(text)?), usual_claims: Arc::default(), verified_by: Weak::new() })
    }

    /// Accepts the token of this `text` if one of the keys has signed it.
    pub(super) fn check(&self, text: &str, parsed: &ParsedToken, keys: &Arc<KeySet>) -> Result<(), TokenError> {
        if parsed.is_verified_by(keys) {
            return Ok(());
        }

        parsed.token.check_signature(keys)?;
        let verified = ParsedToken { verified_by: Arc::downgrade(keys), ..parsed.clone() };
        // What is displaced is freed after the lock.
        let _displaced = self.0.write().insert(text, verified);
        Ok(())
    }

    #[cfg(test)]
    pub(super) fn bytes(&self) -> usize {
        self.0.read().by_text.keys().map(|text| text.len()).sum()
    }
}

impl ParsedToken {
    pub(super) fn is_verified_by(&self, keys: &Arc<KeySet>) -> bool {
        std::ptr::eq(self.verified_by.as_ptr(), Arc::as_ptr(keys))
    }
}

impl Remembered {
    /// Begins again when it is full, and returns what it has forgotten then.
    fn insert(&mut self, text: &str, verified: ParsedToken) -> Option<Self> {
        let displaced = (self.bytes + text.len() > BYTES_MAX).then(|| std::mem::take(self));
        if self.by_text.insert(text.into(), verified).is_none() {
            self.bytes += text.len();
        }
        displaced
    }
}
