//! Real requests from a workload of each importing cluster to each exporting cluster.

use std::time::{Duration, Instant};

use admin_api::Route as _;
use admin_api::proxy::{Explain, RequestQuery};
use mesh::model::Protocol;
use mesh::model::{ClusterName, Host, ServiceName};
use probe::call::{Call, ConnectError, connect_over};
use probe::dns::RecordType;
use tokio::io::AsyncReadExt;

use super::callers::{Caller, Callers};
use super::judge;
use super::probe::{Check, PROBE_TIMEOUT, Verdict, unanswered};
use crate::installation::{Cluster, ForwardCause, ForwardError, Import, Sidecar};

/// A server that rejects a connection closes it sooner than this.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(300);

/// One port of an import, as one sidecar reaches it.
#[derive(Clone)]
struct Probe {
    sidecar: Sidecar,
    import: Import,
    port: u16,
    protocol: Protocol,
}

/// The name of an import, and one request for each of its ports.
pub(super) fn checks(import: &Import, callers: &Callers<'_>) -> Vec<Check> {
    let host = clusterset_host(import);
    let to = callers.cluster;
    let client = callers.for_namespace(&import.namespace);
    let probe = |sidecar: &Sidecar, (port, protocol)| Probe {
        sidecar: sidecar.clone(),
        import: import.clone(),
        port,
        protocol,
    };
    let first = client.zip(import.ports.first()).map(|(client, port)| probe(&client.sidecar, *port));
    let of_name = || dns_check(&host, to, first).in_group(format!("{}: dns names of imports", to.name), &import.name);
    let mut checks = Vec::from_iter((!to.dns.is_empty()).then(of_name));

    let in_group = |check: Check| check.in_group(format!("{} -> services in {}", to.name, import.from), &import.name);
    let Some(Caller { workload, sidecar }) = client else {
        let why = format!("not tested: no sidecar in {} can send a probe", to.name);
        checks.push(in_group(Check::optional(format!("{} -> {host} in {}", to.name, import.from), async { Err(why) })));
        return checks;
    };
    for (port, protocol) in import.ports.iter().copied() {
        let (transport, tested) = if protocol == Protocol::Udp { ("/udp", " (route only)") } else { ("", "") };
        let hop = format!("{}/{workload} -> {host}:{port}{transport} in {}{tested}", to.name, import.from);
        checks.push(in_group(Check::judged(hop, probe(sidecar, (port, protocol)).run())));
    }
    checks
}

fn clusterset_host(import: &Import) -> String {
    format!("{}.{}.svc.clusterset.local", import.name, import.namespace)
}

/// The name of an import, queried from the importing cluster's shim.
fn dns_check(host: &str, to: &Cluster, probe: Option<Probe>) -> Check {
    let (shim, name) = (to.resolver.clone(), host.to_owned());
    Check::judged(format!("{}: dns {host}", to.name), async move {
        let mut code = String::new();
        for kind in [RecordType::A, RecordType::AAAA] {
            match shim.resolve(&name, kind, PROBE_TIMEOUT).await {
                Ok(answer) if answer.addresses.is_empty() => code = answer.code.to_string(),
                Ok(answer) => return (Verdict::Ok, answer.addresses[0].to_string()),
                Err(error) => return unanswered(&error),
            }
        }
        // A headless Service has no address until one of its pods is ready.
        let has_no_endpoint = match probe {
            Some(probe) => matches!(probe.host().await, Err((Verdict::Warn | Verdict::NotForwarded, _))),
            None => false,
        };
        (if has_no_endpoint { Verdict::Warn } else { Verdict::Fail }, format!("no address (response code {code})"))
    })
}

impl Probe {
    async fn run(self) -> (Verdict, String) {
        let cause = |error: &anyhow::Error| error.downcast_ref::<ForwardError>().map(|forward| forward.cause);
        let mut outcome = self.attempt().await;
        // A stalled port-forward looks like a stalled request. Each attempt first shows that forwarding works.
        if outcome.as_ref().is_err_and(|error| cause(error) == Some(ForwardCause::NoAnswer)) {
            outcome = self.attempt().await;
        }
        outcome.unwrap_or_else(|error| match cause(&error) {
            Some(ForwardCause::NotOpened) => unanswered(&error),
            _ => (Verdict::Fail, format!("{error:#}")),
        })
    }

    async fn attempt(&self) -> anyhow::Result<(Verdict, String)> {
        let host = match self.host().await {
            Ok(host) => host,
            Err(settled) => return Ok(settled),
        };
        let started = Instant::now();
        let judged = match self.protocol {
            // An application need not respond to a datagram that it does not understand.
            Protocol::Udp => return Ok((Verdict::Ok, "a route exists; no datagram was sent".to_owned())),
            Protocol::Http | Protocol::Http2 | Protocol::Grpc => self.send_request(&host).await?,
            Protocol::Auto | Protocol::Tcp | Protocol::TcpServerFirst => self.connect(&host).await?,
        };
        Ok(match judged {
            (Verdict::Ok, seen) => (Verdict::Ok, format!("{seen}, {:.1} ms", started.elapsed().as_secs_f64() * 1000.0)),
            other => other,
        })
    }

    /// A host that only the exporting cluster can answer for, or the result of the row if there is none.
    async fn host(&self) -> Result<String, (Verdict, String)> {
        let Import { namespace, name, from, .. } = &self.import;
        let invalid = |error: mesh::model::NameError| (Verdict::Fail, error.to_string());
        let service = format!("{namespace}/{name}").parse::<ServiceName>().map_err(invalid)?;
        let host = Host::probe(service, ClusterName::new(from).map_err(invalid)?).text();
        self.check_route(&host).await?;
        Ok(host)
    }

    async fn check_route(&self, host: &str) -> Result<(), (Verdict, String)> {
        let udp = self.protocol == Protocol::Udp;
        let query = RequestQuery { host: host.to_owned(), port: Some(self.port), udp, ..RequestQuery::default() };
        let route = Explain(query);

        let admin = &self.sidecar.admin;
        let (status, body) = admin.get(&route.target(), PROBE_TIMEOUT).await.map_err(|error| unanswered(&error))?;
        if status.is_success() && judge::has_target(&body) {
            return Ok(());
        }

        let answer = probe::http::parse_document(admin.address(), &route, (status, body));
        let answer = answer.map_err(|error| unanswered(&error.into()))?;
        let explained = answer.into_result().map_err(|failure| (Verdict::Fail, failure.error))?;
        judge::probe_route(&explained, &self.import.from)
    }

    /// The server's sidecar speaks the declared version of HTTP to the application.
    async fn send_request(&self, host: &str) -> anyhow::Result<(Verdict, String)> {
        let proxy = &self.sidecar.outbound;
        let call = Call::get(proxy.address(), &format!("http://{host}:{}/", self.port))?;
        let reply = proxy.call(&call, PROBE_TIMEOUT).await?;
        let status = reply.status.map(|status| status.as_u16()).unwrap_or_default();
        Ok(judge::response(status, &reply.headers, &String::from_utf8_lossy(&reply.body)))
    }

    /// A server-first server must send something; any other must keep the connection open for a moment.
    async fn connect(&self, host: &str) -> anyhow::Result<(Verdict, String)> {
        let proxy = &self.sidecar.outbound;
        let speaks_first = self.protocol == Protocol::TcpServerFirst;
        let read_timeout = if speaks_first { PROBE_TIMEOUT } else { CLOSE_TIMEOUT };
        let probe = |stream| async {
            let mut tunnel = match connect_over(stream, proxy.address(), host, self.port).await {
                Err(ConnectError::Refused { answer, .. }) => return Ok(judge::refused_connection(&answer)),
                connected => connected?,
            };
            Ok(match tokio::time::timeout(read_timeout, tunnel.read(&mut [0])).await {
                Ok(Ok(1..)) => (Verdict::Ok, "connected, and the server sent data".to_owned()),
                Ok(Ok(0)) => (Verdict::Fail, "the connection was closed immediately".to_owned()),
                Ok(Err(error)) => (Verdict::Fail, format!("the connection broke: {error}")),
                Err(_) if speaks_first => (Verdict::Fail, "the server did not send anything".to_owned()),
                Err(_) => (Verdict::Ok, "connected".to_owned()),
            })
        };
        proxy.with_connection(PROBE_TIMEOUT + CLOSE_TIMEOUT, probe).await
    }
}
