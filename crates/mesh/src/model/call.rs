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

/// The `service` and `port` of an extension provider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderAddress {
    /// The host of its requests.
    pub host: Host,
    /// The service port.
    pub port: u16,
    /// `[<namespace>/]<host>`, as MeshConfig has it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub service: String,
    /// What the host means. `None` until the agent has resolved it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target: Option<CallTarget>,
    /// A gRPC authorizer gets the body in `raw_body` instead of `body`.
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
    /// Whether the name has a trailing dot, so that it is not short for any other name.
    pub absolute: bool,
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
        Some(Self { host, port: uri.port_u16().unwrap_or(default_port), https, absolute: uri.host()?.ends_with('.') })
    }
}

/// Top-level domains that are in wide use, on the internet or in private networks. Those that are also plausible names of
/// namespaces, such as `shop`, `dev`, `internal` and country codes, are left out: references to their Services must keep
/// working. `docs/concepts/own-calls.md` has the list.
const TOP_LEVEL_DOMAINS: &str = "com net org edu gov mil biz io co xyz corp lan localdomain";

/// Whether a name in lower case has several labels and ends with a well-known top-level domain.
pub fn has_top_level_domain(name: &str) -> bool {
    name.rsplit_once('.').is_some_and(|(_, last)| TOP_LEVEL_DOMAINS.split(' ').any(|known| known == last))
}

/// Whether a call to a name that reads as a Service's name may go to that Service. `okta.com` is also the Service `okta` of
/// a namespace `com`, which anyone who can create namespaces could add.
///
/// `trusted` are the namespaces whose objects apply to the call, and `has_entry` says whether one of them has a ServiceEntry
/// for the name. No other namespace has a say, so none can take over or break a reference.
pub fn may_mean_service(name: &str, absolute: bool, trusted: &[&str], has_entry: bool) -> bool {
    match name.split('.').collect::<Vec<_>>().as_slice() {
        [_, namespace] => !absolute && !has_entry && (trusted.contains(namespace) || !has_top_level_domain(name)),
        [_] | [_, _, _] => !absolute,
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_name_their_server() {
        let server = |url| UrlServer::of(url).map(|it| format!("{} {} {}", it.host, it.port, it.https));
        assert_eq!(server("http://Login.Bank./keys").unwrap(), "login.bank 80 false");
        assert_eq!(server("https://user@[::1]:8443").unwrap(), "::1 8443 true");
        assert_eq!([server("ftp://a/"), server("issuer"), server("/keys")], [None, None, None]);
    }

    #[test]
    fn the_manual_lists_the_top_level_domains() {
        let manual = include_str!("../../../../docs/concepts/own-calls.md").replace('\n', " ");
        let (_, after) = manual.split_once("```text").unwrap();
        assert!(after.split_once("```").unwrap().0.split_whitespace().eq(TOP_LEVEL_DOMAINS.split(' ')));
    }
}
