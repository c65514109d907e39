//! Real requests from a workload of each importing cluster.

use std::time::{Duration, Instant};

use fleet::call::{Call, CallProtocol, connect_over};
use fleet::dns::RecordType;
use fleet::file::PortProtocol;
use serde_json::Value;
use tokio::io::AsyncReadExt;

use super::probe::{Check, PROBE_TIMEOUT};
use crate::installation::{Cluster, Import, Listener};

/// A refused flow is closed sooner than this.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(300);

/// The name of an import, and one request for each of its ports.
pub(super) fn checks(import: &Import, to: &Cluster) -> Vec<Check> {
    let host = format!("{}.{}.svc.clusterset.local", import.name, import.namespace);
    let mut checks = if to.dns.is_empty() { Vec::new() } else { vec![dns_check(&host, to)] };
    let usable = to.meshed().find(|(_, sidecar)| !matches!(sidecar.outbound, Listener::Absent(_)));
    let Some((pod, sidecar)) = usable else { return checks };
    for (number, protocol) in import.ports.iter().copied() {
        let hop = format!("{}/{} -> {host}:{number}", to.name, pod.workload);
        let host = host.clone();
        if protocol == PortProtocol::Udp {
            checks.push(Check::new(format!("{hop}/udp"), probe_udp(sidecar.admin.clone(), host, number)));
            continue;
        }
        let proxy = sidecar.outbound.clone();
        checks.push(Check::new(hop, async move {
            let started = Instant::now();
            let probe = probe_port(&proxy, &host, number, protocol);
            let seen = tokio::time::timeout(PROBE_TIMEOUT + CLOSE_TIMEOUT, probe)
                .await
                .map_err(|_| "no response in 5 s".to_owned())??;
            Ok(format!("{seen}, {:.1} ms", started.elapsed().as_secs_f64() * 1000.0))
        }));
    }
    checks
}

/// The name of an import, queried from the importing cluster's shim.
fn dns_check(host: &str, to: &Cluster) -> Check {
    let (shim, name) = (to.resolver.clone(), host.to_owned());
    Check::new(format!("{}: dns {host}", to.name), async move {
        let ask = async |kind| shim.resolve(&name, kind, PROBE_TIMEOUT).await.map_err(|error| error.to_string());
        let mut answer = ask(RecordType::A).await?;
        if answer.addresses.is_empty() {
            answer = ask(RecordType::Aaaa).await?;
        }
        match answer.addresses.first() {
            Some(address) => Ok(address.to_string()),
            None => Err(format!("no address (response code {})", answer.code)),
        }
    })
}

async fn probe_port(proxy: &Listener, host: &str, number: u16, protocol: PortProtocol) -> Result<String, String> {
    match protocol {
        PortProtocol::Http => probe_http(proxy, host, number, CallProtocol::Http1).await,
        PortProtocol::Http2 | PortProtocol::Grpc => probe_http(proxy, host, number, CallProtocol::Http2).await,
        PortProtocol::Udp => Err("datagrams are no request".to_owned()),
        PortProtocol::Tcp | PortProtocol::TcpServerFirst => probe_tcp(proxy, host, number, protocol).await,
    }
}

/// Where the sidecar would send datagrams. None is sent: an application need not respond to one that it does not
/// understand.
async fn probe_udp(admin: Listener, host: String, number: u16) -> Result<String, String> {
    let path = format!("/debug/explain?host={host}&port={number}&transport=udp");
    judge_decision(&admin.get_json(&path, PROBE_TIMEOUT).await.map_err(|error| error.to_string())?)
}

fn judge_decision(explained: &Value) -> Result<String, String> {
    let tiers = explained["decision"]["outcome"]["tiers"].as_array().into_iter().flatten();
    let targets = tiers.flat_map(|tier| tier["targets"].as_array().into_iter().flatten()).count();
    let because = explained["because"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let because = because.collect::<Vec<_>>().join("; ");
    match (targets, because.is_empty()) {
        (0, true) => Err("it would be sent nowhere".to_owned()),
        (0, false) => Err(format!("it would be sent nowhere: {because}")),
        (targets, _) => Ok(format!("targets: {targets}; no datagram was sent")),
    }
}

/// Any response of the application is a success; a 5xx without one is the mesh's.
async fn probe_http(proxy: &Listener, host: &str, number: u16, speak: CallProtocol) -> Result<String, String> {
    let in_full = |error: anyhow::Error| format!("{error:#}");
    let mut call = Call::get(proxy.address(), &format!("http://{host}:{number}/")).map_err(in_full)?;
    call.protocol = speak;
    let reply = proxy
        .with_connection(PROBE_TIMEOUT, |stream| async move { call.send_over(stream).await })
        .await
        .map_err(in_full)?;
    let status = reply.status.map(|status| status.as_u16()).unwrap_or_default();
    let body = String::from_utf8_lossy(&reply.body);
    if status < 500 { Ok(format!("HTTP {status}")) } else { Err(format!("HTTP {status}: {}", body.trim())) }
}

/// A server-first server must send something; any other must keep the connection open for a moment.
async fn probe_tcp(proxy: &Listener, host: &str, number: u16, protocol: PortProtocol) -> Result<String, String> {
    let read_timeout = if protocol == PortProtocol::TcpServerFirst { PROBE_TIMEOUT } else { CLOSE_TIMEOUT };
    let read = proxy.with_connection(PROBE_TIMEOUT, |stream| async {
        let mut tunnel = connect_over(stream, proxy.address(), host, number).await?;
        Ok(tokio::time::timeout(read_timeout, tunnel.read(&mut [0])).await)
    });
    match read.await.map_err(|error| error.to_string())? {
        Ok(Ok(1..)) => Ok("connected, the server spoke".to_owned()),
        Ok(Ok(0)) => Err("the connection was closed at once".to_owned()),
        Ok(Err(error)) => Err(format!("the connection broke: {error}")),
        Err(_) if protocol == PortProtocol::TcpServerFirst => Err("the server did not send anything".to_owned()),
        Err(_) => Ok("connected".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn datagrams_need_somewhere_to_go() {
        let to_one =
            json!({"decision": {"outcome": {"outcome": "forward", "tiers": [{"targets": [{}]}]}}, "because": []});
        assert_eq!(judge_decision(&to_one), Ok("targets: 1; no datagram was sent".to_owned()));
        let nowhere = json!({"decision": {"outcome": {"outcome": "refuse"}}, "because": ["no endpoint is ready"]});
        assert_eq!(judge_decision(&nowhere), Err("it would be sent nowhere: no endpoint is ready".to_owned()));
    }
}
