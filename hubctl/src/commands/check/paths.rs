//! The hop from a gateway to the gateways of another cluster.

use std::collections::BTreeMap;
use std::future::ready;
use std::sync::Arc;

use ::mesh::transport::Transport;
use admin_api::gateway::{GetPaths, GetReverseConnections, PathRow};
use tokio::sync::OnceCell;

use super::super::mesh::standing::Standing;
use super::probe::{Check, PROBE_TIMEOUT, Verdict, unanswered};
use crate::installation::{Cluster, Process};

/// The paths of a gateway by remote cluster, or the row that says why they are not known.
type Probed = Result<BTreeMap<String, Vec<PathRow>>, (Verdict, String)>;

/// A gateway that is asked once to probe all its paths, however many rows show them.
#[derive(Clone)]
pub(super) struct ProbingGateway {
    process: Process,
    probed: Arc<OnceCell<Probed>>,
}

impl ProbingGateway {
    pub(super) fn new(process: &Process) -> Self {
        Self { process: process.clone(), probed: Arc::default() }
    }

    async fn paths_to(&self, remote: &str) -> Result<Vec<PathRow>, (Verdict, String)> {
        let by_cluster = self.probed.get_or_init(|| self.probe()).await.as_ref().map_err(Clone::clone)?;
        Ok(by_cluster.get(remote).cloned().unwrap_or_default())
    }

    async fn probe(&self) -> Probed {
        let paths = self.process.admin.get_document(&GetPaths { probe: true }, PROBE_TIMEOUT).await;

        let mut by_cluster = BTreeMap::<_, Vec<_>>::new();
        for path in paths.map_err(|error| unanswered(&error))? {
            by_cluster.entry(path.cluster.clone()).or_default().push(path);
        }
        Ok(by_cluster)
    }
}

/// The probe results of one gateway for each gateway of another cluster.
pub(super) fn check(
    cluster: &Cluster,
    gateway: &ProbingGateway,
    (remote, of_remote): (&str, &[Process]),
    standing: &Standing,
) -> Check {
    let hop = format!("{}/{} -> {remote} (QUIC)", cluster.name, gateway.process.name);
    if let Some(why) = standing.revocation_between(&cluster.name, remote) {
        return Check::optional(hop, async move { Err(format!("not tested: {why}")) });
    }
    if standing.observations.get(&cluster.name).is_some_and(|it| it.lacking_relay.contains(remote)) {
        let why = "both clusters are outbound-only, and they have no common relay; hint: name a reachable cluster in \
                   `relays` of both, and both in its `relayFor`";
        return Check::judged(hop, ready((Verdict::Fail, why.to_owned())));
    }

    if let Some(problem) = standing.problem(&cluster.name).filter(|_| standing.is_removed(&cluster.name)) {
        return Check::judged(hop, ready((Verdict::Fail, problem)));
    }

    let problem = standing.problem(remote).or_else(|| standing.problem(&cluster.name));
    let reaches = |from: &str, to: &str| standing.observations.get(from)?.reachable.get(to).copied();
    let may_call_out = reaches(remote, &cluster.name) != Some(false);
    let trusted_by_remote = standing.observations.get(remote).and_then(|it| it.trusted.as_ref());
    let is_untrusted = trusted_by_remote.is_some_and(|trusted| !trusted.contains(&cluster.name));

    let own = cluster.name.clone();
    let gateway = gateway.clone();
    let remote = remote.to_owned();
    let of_remote = of_remote.to_vec();
    Check::judged(hop, async move {
        let mut paths = match gateway.paths_to(&remote).await {
            Ok(paths) => paths,
            Err(row) => return row,
        };
        if let Some(problem) = problem.filter(|_| paths.is_empty()) {
            return (Verdict::Fail, problem);
        }
        for path in paths.iter_mut().filter(|path| path.reverse && !path.usable) {
            let dialler = of_remote.iter().find(|it| it.name == path.remote_gateway);
            path.last_error = error_of_dialler(dialler, (&own, &gateway.process.name)).await.or(path.last_error.take());
        }
        let (verdict, mut detail) = judge_paths(&paths, &remote);
        if is_untrusted && accepts_nothing(&paths) {
            detail.push_str(&format!(
                "; hint: {remote} does not trust {own}; with manual acceptance, run `hubctl trust accept {own}` for {remote}"
            ));
        } else if may_call_out && accepts_nothing(&paths) {
            detail.push_str(&format!(
                "; hint: if {remote} can only call out, run `hubctl join-cluster` for it with --outbound-only"
            ));
        }
        (verdict, detail)
    })
}

/// Only the gateway that dials knows why it cannot.
async fn error_of_dialler(dialler: Option<&Process>, (cluster, gateway): (&str, &str)) -> Option<String> {
    let rows = dialler?.admin.get_document(&GetReverseConnections, PROBE_TIMEOUT).await.ok()?;
    let error = rows.into_iter().find(|row| row.cluster == cluster && row.remote_gateway == gateway)?.last_error?;
    Some(format!("it cannot dial {cluster}: {error}"))
}

fn accepts_nothing(paths: &[PathRow]) -> bool {
    !paths.is_empty()
        && paths.iter().all(|path| !path.usable && !path.reverse && !path.proxied && path.relays.is_empty())
}

/// A usable path, with its round trip and with who has dialled, unless that was the local gateway.
fn describe(path: &PathRow) -> String {
    let parts = [
        Some(path.remote_gateway.clone()),
        path.rtt_ms.map(|rtt| format!("{rtt:.1} ms")),
        path.reverse.then(|| format!("dialled by {}", path.cluster)),
        path.proxied.then(|| "through an HTTP proxy".to_owned()),
        (!path.relays.is_empty()).then(|| format!("via {}", path.relays.join(" or "))),
        path.idle.then(|| "(connects on first use)".to_owned()),
    ];
    Vec::from_iter(parts.into_iter().flatten()).join(" ")
}

/// All paths to a cluster must be usable: if one of two fails, traffic still flows, but the hop is broken.
fn judge_paths(paths: &[PathRow], remote: &str) -> (Verdict, String) {
    let to_remote = paths.iter().filter(|path| path.cluster == remote);
    let mut usable = Vec::new();
    let mut lossy = Vec::new();
    let mut broken = Vec::new();
    let mut over_tcp = Vec::new();
    for path in to_remote {
        let name = &path.remote_gateway;
        if path.usable && !path.unreachable_services.is_empty() {
            broken.push(format!("{name}: cannot reach the pods of {}", path.unreachable_services.join(", ")));
        } else if path.usable && path.lossy {
            lossy.push(name.as_str());
        } else if path.usable {
            let has_fallen_back = path.transport == Transport::Tcp && !path.proxied && path.relays.is_empty();
            if has_fallen_back { &mut over_tcp } else { &mut usable }.push(describe(path));
        } else {
            let why = path.last_error.as_deref().unwrap_or("probes get no response");
            broken.push(format!("{name}: {why}"));
        }
    }
    if !broken.is_empty() {
        (Verdict::Fail, broken.join("; "))
    } else if !lossy.is_empty() {
        (
            Verdict::Warn,
            format!(
                "heavy packet loss: {}; hint: unless the link is full, check the nodes of both gateways",
                lossy.join(", ")
            ),
        )
    } else if !over_tcp.is_empty() {
        (
            Verdict::Warn,
            format!("over TCP instead of QUIC: {}; hint: allow UDP between the gateways", over_tcp.join(", ")),
        )
    } else if usable.is_empty() {
        let hint = "see `hubctl gateways`, and the rows about that cluster's state and facts";
        (Verdict::Fail, format!("no gateway is known in that cluster; hint: {hint}"))
    } else {
        (Verdict::Ok, usable.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::join_all;
    use serde_json::{from_value, json};
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;

    use super::*;
    use crate::installation::Listener;

    #[tokio::test]
    async fn a_gateway_probes_once_for_the_rows_of_all_members() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let admin = Listener::Socket(listener.local_addr().unwrap());
        let gateway = ProbingGateway::new(&Process { name: "gateway-1".to_owned(), node: String::new(), admin });
        let sites = Vec::from_iter((0..200).map(|number| format!("site-{number}")));
        let body = json!(Vec::from_iter(sites.iter().map(|site| json!({"cluster": site})))).to_string();

        let answer_once = async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            stream.read_u8().await.unwrap();
            let response = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len());
            stream.write_all(response.as_bytes()).await.unwrap();
            stream
        };
        let (_open, rows) = tokio::join!(answer_once, join_all(sites.iter().map(|site| gateway.paths_to(site))));

        for (site, paths) in sites.iter().zip(rows) {
            assert!(matches!(&paths.unwrap()[..], [only] if only.cluster == *site), "{site}");
        }
    }

    #[test]
    fn one_broken_path_of_two_is_named() {
        let paths: Vec<PathRow> = from_value(json!([
            {"path": "a", "cluster": "west", "remote_gateway": "gateway-1", "usable": true, "rtt_ms": 0.42},
            {"path": "b", "cluster": "west", "remote_gateway": "gateway-2", "usable": false, "last_error": "timed out"},
            {"path": "c", "cluster": "north", "remote_gateway": "gateway-1", "usable": true, "rtt_ms": 1.0},
            {"path": "d", "cluster": "dark", "remote_gateway": "gateway-1", "usable": true, "transport": "tcp"},
            {"cluster": "cut", "remote_gateway": "gateway-1", "usable": true, "unreachable_services": ["shop/store"]},
            {"cluster": "bad", "remote_gateway": "gateway-2", "usable": true, "lossy": true},
        ]))
        .unwrap();
        assert_eq!(judge_paths(&paths, "west"), (Verdict::Fail, "gateway-2: timed out".to_owned()));
        assert_eq!(judge_paths(&paths, "dark").0, Verdict::Warn, "QUIC does not work there");
        assert_eq!(judge_paths(&paths, "north"), (Verdict::Ok, "gateway-1 1.0 ms".to_owned()));
        assert_eq!(
            judge_paths(&paths, "cut"),
            (Verdict::Fail, "gateway-1: cannot reach the pods of shop/store".to_owned())
        );
        assert!(judge_paths(&paths, "bad").1.starts_with("heavy packet loss: gateway-2"));
        let (verdict, why) = judge_paths(&paths, "south");
        assert!(verdict == Verdict::Fail && why.starts_with("no gateway is known in that cluster"), "{why}");
    }
}
