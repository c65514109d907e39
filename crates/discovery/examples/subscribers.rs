//! `subscribers CREDENTIAL DIRECTORY CLIENTS SERVICES`: the discovery clients of many sidecars in one process, for
//! `cargo compare agent`. Each has its own connection, certificate and cache, and subscribes to `load/s0` and to 20 more of
//! the services `load/s1` and so on.
//!
//! It prints `ready`, and then a line whenever a client sees a new first endpoint of `load/s0`: its address, and the Unix
//! time in microseconds.
//!
//! After a line on standard input, the clients also report traffic: four of them are one workload, which calls ten
//! workloads and is called by ten. With 0 services they subscribe to nothing, so that any agent can serve them.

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
    let [_, credential, directory, clients, services] = &std::env::args().collect::<Vec<_>>()[..] else {
        return Err("usage: subscribers CREDENTIAL DIRECTORY CLIENTS SERVICES".into());
    };
    telemetry::raise_descriptor_limit();
    identity::install_crypto();
    let (credential, services) = (Credential::load(Path::new(credential))?, services.parse::<usize>()?);
    let name = |number| format!("load/s{number}").parse::<ServiceName>();
    let (lines, mut to_print) = mpsc::unbounded_channel();
    let mut started = Vec::new();
    for number in 0..clients.parse::<usize>()? {
        let cache_dir = Path::new(directory).join(number.to_string());
        let config = ClientConfig {
            role: Role::Sidecar,
            credential: credential.clone(),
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
    let first = |view: &View| view.services.get(&service)?.endpoints.first()?.addresses().next();
    let mut views = client.view();
    let mut known = first(&views.borrow());
    loop {
        known = first(&views.wait_for(|view| first(view) != known).await.ok()?.clone());
        lines.send(format!("{} {}\n", known?, UNIX_EPOCH.elapsed().ok()?.as_micros())).ok()?;
    }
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
