//! Which address an application sees for its clients.

use std::net::IpAddr;

use dial::Source;
use mesh::model::SpiffeId;

/// Istio's `interceptionMode`: which address an application sees for its clients, where its connections are captured.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum InterceptionMode {
    /// 127.0.0.6 or `::6`.
    #[default]
    Redirect,
    /// The address of the client, if that is in the local cluster.
    Tproxy,
}

/// A text that names no [`InterceptionMode`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid value {0:?}: expected REDIRECT or TPROXY")]
pub struct InvalidInterceptionMode(String);

impl std::str::FromStr for InterceptionMode {
    type Err = InvalidInterceptionMode;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "REDIRECT" => Ok(Self::Redirect),
            "TPROXY" => Ok(Self::Tproxy),
            _ => Err(InvalidInterceptionMode(text.to_owned())),
        }
    }
}

impl InterceptionMode {
    /// The source for a client that connected from `address`, with the identity `peer` unless it uses plain text. A
    /// client of another cluster arrives from a gateway's address, which must not get the trust of a local pod.
    pub(super) fn source(self, address: IpAddr, peer: Option<&SpiffeId>, own: Option<&SpiffeId>) -> Source {
        let is_local = peer.is_none_or(|peer| own.is_some_and(|own| own.trust_domain() == peer.trust_domain()));
        if self == Self::Tproxy && is_local { Source::Client(address.to_canonical()) } else { Source::Placeholder }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_tproxy_shows_a_client_and_only_one_of_the_local_cluster() {
        let id = |cluster: &str| format!("spiffe://{cluster}.demo/ns/default/sa/web").parse::<SpiffeId>().unwrap();
        let (east, west, mapped) = (id("east"), id("west"), "::ffff:10.0.0.1".parse().unwrap());
        let client = Source::Client([10, 0, 0, 1].into());
        for (peer, expected) in [(None, client), (Some(&east), client), (Some(&west), Source::Placeholder)] {
            assert_eq!(InterceptionMode::Tproxy.source(mapped, peer, Some(&east)), expected);
            assert_eq!(InterceptionMode::Redirect.source(mapped, peer, Some(&east)), Source::Placeholder);
        }
    }
}
