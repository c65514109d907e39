//! Verifies JSON Web Tokens: those of requests in the proxies, and those of joining clusters in the hub.
//!
//! It does no I/O, because its users differ in when and how they fetch keys. The tests of the proxies' RequestAuthentication
//! cover it.

mod discovery;
mod key_set;
mod signature;
mod token;

pub use discovery::{Discovered, discover, discovery_url, keys_url};
pub use key_set::KeySet;
pub use token::{Token, TokenError};
