//! How libpq is sent on to its next host (ADR 45).
//!
//! A sidecar accepts a connection before it has reached the server, and libpq treats a reset after that as fatal. It tries
//! the next host only when its `connect_timeout` has passed, or when a server says that it cannot take connections now.

/// The answer to an [`PostgresHello::EncryptionRequest`] that declines it.
pub const NO_ENCRYPTION: &[u8] = b"N";

/// What a PostgreSQL client sends first. It then waits for an answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PostgresHello {
    /// An SSLRequest or a GSSENCRequest.
    EncryptionRequest,
    /// A StartupMessage of protocol 3.
    Startup,
}

impl PostgresHello {
    /// `None` for the first bytes of any other protocol.
    pub fn of(first: &[u8]) -> Option<Self> {
        match first {
            [0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f | 0x30] => Some(Self::EncryptionRequest),
            // libpq names the user first.
            [0, 0, _, _, 0, 3, 0, _, parameters @ ..] => parameters.starts_with(b"user\0").then_some(Self::Startup),
            _ => None,
        }
    }
}

/// The ErrorResponse `cannot_connect_now`, as a server sends it while it starts.
pub fn cannot_connect_now() -> Vec<u8> {
    let fields = b"SFATAL\0VFATAL\0C57P03\0Mthe sidecar could not connect to the server\0HSee the access log of the sidecar.\0\0";
    let length = u32::try_from(fields.len() + 4).unwrap_or(u32::MAX);
    [&b"E"[..], &length.to_be_bytes(), fields].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn postgres_is_told_from_other_protocols() {
        for request in [b"\0\0\0\x08\x04\xd2\x16\x2f", b"\0\0\0\x08\x04\xd2\x16\x30"] {
            assert_eq!(PostgresHello::of(request), Some(PostgresHello::EncryptionRequest));
        }
        assert_eq!(PostgresHello::of(b"\0\0\0\x17\0\x03\0\0user\0"), Some(PostgresHello::Startup));

        // The last is Kafka's ApiVersions, and the one before it Kafka's Metadata.
        let others: [&[u8]; 5] = [
            b"",
            b"\x16\x03\x01\x02\0\x01",
            b"*1\r\n$4\r\n",
            b"\0\0\0\x20\0\x03\0\0\0\0\0\x01",
            b"\0\0\0\x20\0\x12\0\x03",
        ];
        assert_eq!(others.map(PostgresHello::of), [None; 5]);
    }
}
