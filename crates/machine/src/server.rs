//! Where the server of an exported port listens. Pure.

use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// The location of an exported port's server, as given to `hubctl machine export --local`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum Server {
    /// A fixed address. A sidecar serves the port.
    Address(SocketAddr),
    /// A host whose addresses may change. The agent resolves it, and the gateway serves the port (ADR 49).
    Host {
        /// The host's full DNS name, in lower case.
        name: String,
        /// The port on which the server listens.
        port: u16,
    },
}

impl Server {
    /// Returns the server's host name, or `None` if the server has a fixed address.
    pub fn host_name(&self) -> Option<&str> {
        match self {
            Self::Address(_) => None,
            Self::Host { name, .. } => Some(name),
        }
    }

    /// Returns the port on which the server listens.
    pub fn port(&self) -> u16 {
        match self {
            Self::Address(address) => address.port(),
            Self::Host { port, .. } => *port,
        }
    }
}

impl FromStr for Server {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let invalid =
            || "invalid address\nhint: use a port such as 5432, 127.0.0.1:5432, or db.example.com:5432".to_owned();
        let (host, port) = text.rsplit_once(':').unwrap_or(("localhost", text));
        let port = port.parse().ok().filter(|port| *port > 0).ok_or_else(invalid)?;
        if host == "localhost" {
            return Ok(Self::Address((Ipv4Addr::LOCALHOST, port).into()));
        }
        if let Ok(address) = text.parse() {
            return Ok(Self::Address(address));
        }

        let name = host.trim_end_matches('.').to_ascii_lowercase();
        // No top-level domain is a number, so this is a mistyped address.
        if name.contains(':') || name.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.') {
            return Err(invalid());
        }
        federation_crds::external_host_name(&name).map_err(|error| format!("{error}\nhint: {}", error.hint))?;
        Ok(Self::Host { name, port })
    }
}

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Address(address) => address.fmt(f),
            Self::Host { name, port } => write!(f, "{name}:{port}"),
        }
    }
}

impl TryFrom<String> for Server {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<Server> for String {
    fn from(server: Server) -> Self {
        server.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_a_port_an_address_or_a_full_name() {
        for (text, stored) in [
            ("5432", "127.0.0.1:5432"),
            ("localhost:5432", "127.0.0.1:5432"),
            ("[fd00::1]:5432", "[fd00::1]:5432"),
            ("DB.example.com.:5432", "db.example.com:5432"),
        ] {
            let server: Server = text.parse().unwrap();
            assert_eq!(serde_json::to_value(&server).unwrap(), stored);
            assert_eq!(serde_json::from_value::<Server>(stored.into()).unwrap(), server);
        }

        for bad in ["", "0", ":1", "db.example.com", "db:1", "*.example.com:1", "10.0.0.256:1", "fd00::1:1", "a.com:0"]
        {
            assert!(bad.parse::<Server>().unwrap_err().contains("hint: "), "{bad}");
        }
    }
}
