//! `subscribers DIRECTORY CLIENTS SERVICES CREDENTIAL...`: the discovery clients of many sidecars in one process, for
//! `cargo compare agent`. Each has its own connection, certificate and cache, and subscribes to `load/s0` and to 20 more of
//! the services `load/s1` and so on. The clients take the credentials in turn.
//!
//! It prints `ready`, and then a line whenever a client sees a new marker, with the Unix time in microseconds. A marker is
//! an endpoint of `load/s0` in 10.200.0.0/16, or `change-` and six digits in the configuration of `load/s0` or of the
//! client's workload.
//!
//! After a line on standard input, the clients also report traffic: four of them are one workload, which calls ten
//! workloads and is called by ten. With 0 services they subscribe to nothing, so that any agent can serve them.

use std::collections::BTreeSet;
use std::error::Error;
use std::io::Write;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use admin_api::live::{Counts, EdgeCounts, EdgeKey, Observer, Outcome, Peer};
use discovery::{Client, ClientConfig, ResourcePresence, Role};
use identity::bootstrap::Credential;
use mesh::model::{ServiceName, View};
use tokio::io::AsyncReadExt;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

const SUBSCRIPTIONS: usize = 20;
/// The pods of a workload.
const REPLICAS: usize = 4;
/// The edges of a workload in each direction.
const NEIGHBORS: usize = 10;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let [_, directory, clients, services, credentials @ ..] = &std::env::args().collect::<Vec<_>>()[..] else {
        return Err("usage: subscribers DIRECTORY CLIENTS SERVICES CREDENTIAL...".into());
    };
    telemetry::raise_descriptor_limit();
    identity::install_crypto();
    let services = services.parse::<usize>()?;
    let name = |number| format!("load/s{number}").parse::<ServiceName>();
    let (lines, mut to_print) = mpsc::unbounded_channel();
    let mut started = Vec::new();
    for (number, credential) in credentials.iter().cycle().take(clients.parse()?).enumerate() {
        let cache_dir = Path::new(directory).join(number.to_string());
        let config = ClientConfig {
            role: Role::Sidecar,
            credential: Credential::load(Path::new(credential))?,
            cache_dir,
            dialer: dial::Dialer::unmarked(),
        };
        let client = Client::start(config, CancellationToken::new(), &telemetry::Registry::default())?;
        started.push(client.clone());
        if services == 0 {
            client.ready().await;
            continue;
        }
        for other in number * SUBSCRIPTIONS..(number + 1) * SUBSCRIPTIONS {
            client.keep_service(&name(1 + other % (services - 1))?);
        }
        if client.service(&name(0)?, Duration::from_secs(60)).await != ResourcePresence::Present {
            return Err(format!("client {number} did not get load/s0").into());
        }
        telemetry::spawn(report(client, name(0)?, lines.clone()));
    }
    println!("ready");
    telemetry::spawn(report_traffic(started));
    let mut batch = Vec::new();
    while to_print.recv_many(&mut batch, usize::MAX).await > 0 {
        std::io::stdout().write_all(std::mem::take(&mut batch).concat().as_bytes())?;
    }
    Ok(())
}

async fn report(client: Client, service: ServiceName, lines: mpsc::UnboundedSender<String>) -> Option<()> {
    let mut views = client.view();
    let mut known = BTreeSet::new();
    loop {
        views.changed().await.ok()?;
        let Some(current) = markers(&views.borrow_and_update(), &service) else { continue };
        for marker in current.difference(&known) {
            lines.send(format!("{marker} {}\n", UNIX_EPOCH.elapsed().ok()?.as_micros())).ok()?;
        }
        known = current;
    }
}

fn markers(view: &View, service: &ServiceName) -> Option<BTreeSet<String>> {
    let service = view.services.get(service)?;
    let addresses = service.endpoints.iter().flat_map(|it| it.addresses()).map(|address| address.to_string());
    let config = serde_json::to_string(&(&service.config, &view.workload.as_ref()?.config.inbound)).ok()?;
    let values = config.split('"').filter(|value| value.starts_with("change-")).map(str::to_owned);
    Some(addresses.filter(|address| address.starts_with("10.200.")).chain(values).collect())
}

async fn report_traffic(clients: Vec<Client>) {
    if tokio::io::stdin().read_u8().await.is_ok() {
        for (number, client) in clients.iter().enumerate() {
            let edges = edges_of(number / REPLICAS, clients.len().div_ceil(REPLICAS));
            client.report_traffic(move || edges.clone());
        }
    }
}

/// One report: on each edge 100 requests, whose durations differ by a factor of four.
fn edges_of(workload: usize, workloads: usize) -> Vec<EdgeCounts> {
    let name = |number: usize| format!("workload-{}", number % workloads);
    let peer = |number| Peer { cluster: "east".to_owned(), namespace: "load".to_owned(), workload: name(number) };
    let mut counts =
        Counts { requests: 100, failures: 1, request_bytes: 30_000, response_bytes: 400_000, ..Counts::default() };
    [2, 8, 20, 30, 20, 10, 6, 4].into_iter().zip(20..).for_each(|(count, bucket)| counts.latency.add(bucket, count));
    counts.outcomes.add(Outcome::new(200, None, ""), 99);
    counts.outcomes.add(Outcome::new(500, None, ""), 1);
    let edge = |observer, from, to| {
        let (source, destination, service) = (peer(from), peer(to), format!("load/{}", name(to)));
        let edge = EdgeKey { observer, source, destination, service, mtls: true, ..EdgeKey::default() };
        EdgeCounts { edge, counts: counts.clone() }
    };
    let own = workload + NEIGHBORS * workloads;
    (1..=NEIGHBORS)
        .flat_map(|step| [edge(Observer::Client, own, own + step), edge(Observer::Server, own - step, own)])
        .collect()
}
