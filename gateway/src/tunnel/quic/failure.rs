//! Says why a QUIC connection has failed.

use quinn::{ConnectionError, TransportErrorCode};

/// The TLS alert for every certificate that `identity` rejects (RFC 8446, section 6).
const CERTIFICATE_UNKNOWN: u8 = 46;

/// A text for operators. rustls describes a rejected certificate by the names of Rust types.
pub(crate) fn describe(error: &ConnectionError) -> String {
    let rejection = TransportErrorCode::crypto(CERTIFICATE_UNKNOWN);

    match error {
        ConnectionError::ConnectionClosed(close) if close.error_code == rejection => {
            "it does not trust this cluster's certificate".to_owned()
        }
        ConnectionError::TransportError(error) if error.code == rejection => {
            "its certificate is unknown, revoked, or outside its validity".to_owned()
        }
        _ => error.to_string(),
    }
}
