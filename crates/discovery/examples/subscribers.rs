//! `subscribers CREDENTIAL DIRECTORY CLIENTS SERVICES`: the discovery clients of many sidecars in one process, for
//! `cargo compare agent`. Each has its own connection, certificate and cache, and subscribes to `load/s0` and to 20 more of
//! the services `load/s1` and so on.
//!
//! It prints `ready`, and then a line whenever a client sees a new first endpoint of `load/s0`: its address, and the Unix
//! time in microseconds.

use std::error::Error;
use std::io::Write;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use discovery::{Client, ClientConfig, ResourcePresence, Role};
use identity::bootstrap::Credential;
use mesh::model::{ServiceName, View};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

const SUBSCRIPTIONS: usize = 20;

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
    for number in 0..clients.parse::<usize>()? {
        let cache_dir = Path::new(directory).join(number.to_string());
        let config = ClientConfig {
            role: Role::Sidecar,
            credential: credential.clone(),
            cache_dir,
            dialer: dial::Dialer::unmarked(),
        };
        let client = Client::start(config, CancellationToken::new(), &telemetry::Registry::default())?;
        for other in number * SUBSCRIPTIONS..(number + 1) * SUBSCRIPTIONS {
            client.keep_service(&name(1 + other % (services - 1))?);
        }
        if client.service(&name(0)?, Duration::from_secs(60)).await != ResourcePresence::Present {
            return Err(format!("client {number} did not get load/s0").into());
        }
        tokio::spawn(report(client, name(0)?, lines.clone()));
    }
    println!("ready");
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
