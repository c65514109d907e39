//! Who may read which route of an admin listener. Pure.
//!
//! Debug pages show the configuration, whose headers and conditions can hold API keys. A route is therefore private
//! unless it is listed here.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use admin_api::Failure;
use http::HeaderMap;

/// The probes and metrics of the process.
const PUBLIC_PATHS: [&str; 6] =
    ["/healthz", "/healthz/ready", "/healthz/serving", "/readyz", "/metrics", "/stats/prometheus"];
/// The kubelet's probes and hooks of an application, which return only a status.
const PUBLIC_SUBTREES: [&str; 2] = ["/app-health/", "/app-lifecycle/"];
/// The headers that show that a proxy has relayed a request.
const RELAY_HEADERS: [&str; 5] =
    ["forwarded", "via", "x-forwarded-client-cert", "x-forwarded-for", "x-forwarded-proto"];

/// The addresses of a connection to an admin listener.
#[derive(Debug, Clone, Copy)]
pub(super) struct Connection {
    client: IpAddr,
    listener: IpAddr,
}

impl Connection {
    pub(super) fn new(client: IpAddr, listener: IpAddr) -> Self {
        Self { client: client.to_canonical(), listener: listener.to_canonical() }
    }

    /// Whether the client is in the network namespace of the process.
    pub(super) fn is_local(self) -> bool {
        self.is_from_localhost() || self.client == self.listener
    }

    /// Other loopback addresses do not count, because a sidecar relays the connections of other pods from 127.0.0.6
    /// and from the stand-ins of global addresses.
    fn is_from_localhost(self) -> bool {
        self.client == Ipv4Addr::LOCALHOST || self.client == Ipv6Addr::LOCALHOST
    }
}

/// The clients that may read debug pages.
#[derive(Debug, Clone, Default)]
pub struct DebugClients {
    local: LocalClients,
    listed: Vec<IpAddr>,
}

/// Which clients in the network namespace of the process may read debug pages.
#[derive(Debug, Clone, Copy, Default)]
enum LocalClients {
    #[default]
    All,
    Localhost,
}

impl DebugClients {
    /// The network namespace of the process, and the addresses in `listen.debug_from`.
    pub fn own_namespace_and(listed: &[IpAddr]) -> Self {
        Self { local: LocalClients::All, listed: listed.iter().map(IpAddr::to_canonical).collect() }
    }

    /// Like `own_namespace_and`, but a local client must connect from 127.0.0.1 or `::1`. This is for a machine that
    /// outsiders reach, because a load balancer on that machine relays them from the machine's network address.
    pub fn localhost_and(listed: &[IpAddr]) -> Self {
        Self { local: LocalClients::Localhost, ..Self::own_namespace_and(listed) }
    }

    /// Decides whether a request is answered.
    pub(super) fn admit(&self, connection: Connection, path: &str, headers: &HeaderMap) -> Result<(), Failure> {
        if PUBLIC_PATHS.contains(&path) || PUBLIC_SUBTREES.iter().any(|prefix| path.starts_with(prefix)) {
            return Ok(());
        }

        if let Some(header) = RELAY_HEADERS.into_iter().find(|header| headers.contains_key(*header)) {
            let error = format!("only probes and metrics are public, and a proxy has added {header} to this request");
            return Err(Failure::new(error, "connect without a proxy, or use `kubectl port-forward`"));
        }

        let is_local = match self.local {
            LocalClients::All => connection.is_local(),
            LocalClients::Localhost => connection.is_from_localhost(),
        };
        if is_local || self.listed.contains(&connection.client) {
            return Ok(());
        }

        let error = format!("only probes and metrics are public, and {} may not read debug pages", connection.client);
        let hint = "use `kubectl port-forward`, run `curl --interface 127.0.0.1` on the machine of the process, or add \
                    the client's address to listen.debug_from in the configuration file of the process";
        Err(Failure::new(error, hint))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn admits(clients: &DebugClients, client: &str, path: &str, headers: &HeaderMap) -> bool {
        let connection = Connection::new(client.parse().unwrap(), "::ffff:10.0.0.1".parse().unwrap());
        clients.admit(connection, path, headers).is_ok()
    }

    #[test]
    fn another_machine_gets_only_probes_and_metrics() {
        let is_public = |path| admits(&DebugClients::default(), "10.0.0.2", path, &HeaderMap::new());

        for path in PUBLIC_PATHS.into_iter().chain(["/app-health/web/readyz", "/app-lifecycle/web/prestop"]) {
            assert!(is_public(path), "{path}");
        }
        for path in ["/", "/debug", "/debug/view", "//debug/view", "/metrics/../debug/view", "/a-later-route"] {
            assert!(!is_public(path), "{path}");
        }
    }

    #[test]
    fn debug_pages_answer_local_and_listed_clients() {
        let listed = ["::ffff:10.0.0.3".parse().unwrap()];
        let both = [DebugClients::own_namespace_and(&listed), DebugClients::localhost_and(&listed)];

        for (client, expected) in [
            ("127.0.0.1", [true, true]),
            ("::ffff:127.0.0.1", [true, true]),
            ("::1", [true, true]),
            ("10.0.0.3", [true, true]),
            ("10.0.0.1", [true, false]),
            ("10.0.0.2", [false, false]),
        ] {
            let admitted = both.each_ref().map(|clients| admits(clients, client, "/debug/view", &HeaderMap::new()));
            assert_eq!(admitted, expected, "{client}");
        }
    }

    #[test]
    fn a_relayed_request_is_not_local() {
        let clients = DebugClients::default();
        let stand_ins = [dial::FIRST_STAND_IN.0.to_string(), dial::FIRST_STAND_IN.1.to_string()];

        for client in ["127.0.0.6", "::6", &stand_ins[0], &stand_ins[1]] {
            assert!(!admits(&clients, client, "/debug/view", &HeaderMap::new()), "{client}");
        }
        for header in RELAY_HEADERS {
            let headers = HeaderMap::from_iter([(header.parse().unwrap(), "a".parse().unwrap())]);
            assert!(!admits(&clients, "127.0.0.1", "/debug/view", &headers), "{header}");
            assert!(admits(&clients, "127.0.0.1", "/metrics", &headers), "{header}");
        }
    }
}
