//! Where the calls go that a proxy makes for itself: for token keys, to authorizers and to collectors (ADR 24).

use http::Uri;
use serde::{Deserialize, Serialize};

use super::host::Host;
use super::names::Namespace;

/// What the host of a call refers to. The agent decides this, from the namespaces that the reference trusts.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CallTarget {
    /// A Service or one of its pods, and never a ServiceEntry in its place.
    Service(Host),
    /// A ServiceEntry of one namespace.
    Entry {
        /// The namespace of the ServiceEntry.
        namespace: Namespace,
        /// The full host name, which the ServiceEntry may match with a wildcard.
        host: String,
    },
    /// Nothing in the mesh. Keys are fetched from the address that DNS gives, and a provider cannot be reached.
    Outside,
}

/// The `service` and `port` of an extension provider. Older proxies read it as a `Destination`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderAddress {
    /// The host of its requests.
    pub host: Host,
    /// The service port.
    pub port: u16,
    /// `[<namespace>/]<host>`, as MeshConfig has it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub service: String,
    /// `None` in configuration from an agent before 0.3.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target: Option<CallTarget>,
    /// A gRPC authorizer gets the body in `raw_body` instead of `body`. Older proxies skip this field here, and would deny
    /// requests if it were in any other part of the authorizer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub raw_body: bool,
}

impl ProviderAddress {
    /// The address of a provider that no agent has resolved.
    pub fn new(host: Host, port: u16) -> Self {
        Self { host, port, service: String::new(), target: None, raw_body: false }
    }

    /// `host:port`.
    pub fn authority(&self) -> String {
        format!("{}:{}", self.host.text(), self.port)
    }
}

/// The server of an `http` or `https` URL.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UrlServer {
    /// Its name in lower case without a trailing dot, or its address without brackets.
    pub host: String,
    /// The port of the URL, or the default port of its scheme.
    pub port: u16,
    /// Whether the scheme is `https`.
    pub https: bool,
}

impl UrlServer {
    /// `None` if the text is not such a URL.
    pub fn of(url: &str) -> Option<Self> {
        let uri: Uri = url.parse().ok()?;
        let (https, default_port) = match uri.scheme_str()? {
            "http" => (false, 80),
            "https" => (true, 443),
            _ => return None,
        };
        let host = uri.host()?.trim_matches(['[', ']']).trim_end_matches('.').to_ascii_lowercase();
        Some(Self { host, port: uri.port_u16().unwrap_or(default_port), https })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{Destination, read_document};

    #[test]
    fn urls_name_their_server() {
        let server = |url| UrlServer::of(url).map(|it| format!("{} {} {}", it.host, it.port, it.https));
        assert_eq!(server("http://Login.Bank./keys").unwrap(), "login.bank 80 false");
        assert_eq!(server("https://user@[::1]:8443").unwrap(), "::1 8443 true");
        assert_eq!([server("ftp://a/"), server("issuer"), server("/keys")], [None, None, None]);
    }

    #[test]
    fn proxies_and_agents_of_the_previous_version_exchange_provider_addresses() {
        let (host, port) = (Host::External("authz.example".into()), 80);
        let old = Destination { host: host.clone(), subset: None, port: Some(port) };
        let new = ProviderAddress {
            target: Some(CallTarget::Outside),
            raw_body: true,
            ..ProviderAddress::new(host.clone(), port)
        };
        assert_eq!(read_document::<Destination>(&serde_json::to_vec(&new).unwrap()).unwrap().0, old);
        let read = read_document::<ProviderAddress>(&serde_json::to_vec(&old).unwrap()).unwrap();
        assert_eq!(read, (ProviderAddress::new(host, port), Vec::new()));
    }
}
