//! What the processes of a machine report.

use std::net::SocketAddr;
use std::time::Duration;

use admin_api::agent::{GetImports, GetSource, ImportedExport, Imports};
use admin_api::gateway::{GetPaths, GetReverseConnections, PathRow, ReverseRow};
use anyhow::Result;
use fleet::http::{get, get_document};
use hint::Hint;
use machine::plan::{self, Process, ServedPort};
use machine::{Directory, ServicePort};
use serde::Serialize;
use tokio::time::{Instant, sleep, timeout};

use crate::context::Context;
use crate::output::{self, Table, note};

const ADMIN_TIMEOUT: Duration = Duration::from_secs(2);
/// An earlier sidecar may have to drain first.
const START_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const SEE_LOG: &str = "see the output of `hubctl machine run`, or `journalctl -u isthmus-machine`";
const START: &str = "run `hubctl machine run`, or `systemctl start isthmus-machine`";

#[derive(Serialize)]
struct Row {
    what: String,
    ok: bool,
    detail: String,
}

impl Row {
    fn new(what: impl Into<String>, state: Result<String, String>) -> Self {
        Self { what: what.into(), ok: state.is_ok(), detail: state.unwrap_or_else(|why| why) }
    }
}

/// Waits until the sidecars of a port are ready, and warns if it does not work yet.
pub(super) async fn until_served(directory: &Directory, target: &ServicePort) -> Result<u8> {
    if !directory.is_running()? {
        note(&format!("warning: the machine is not running\nhint: {START}"));
        return Ok(0);
    }
    let (member, settings) = directory.load()?;
    let processes = plan::processes(directory, &member, &settings);
    let deadline = Instant::now() + START_TIMEOUT;
    for process in &processes {
        let Some(port) = process.ports.iter().find(|port| port.target == *target) else { continue };
        while let Err(why) = ready(directory, process).await {
            if Instant::now() >= deadline {
                return Err(Hint::error(format!("the setting is saved, but {why}"), SEE_LOG));
            }
            sleep(POLL_INTERVAL).await;
        }
        if let Err(why) = Reports::read(&processes).await.judge(port).await {
            note(&format!("warning: {why}"));
        }
    }
    Ok(0)
}

pub(super) async fn show(context: &Context, directory: &Directory) -> Result<u8> {
    let (member, settings) = directory.load()?;
    let mut rows = vec![Row::new(
        format!("cluster {}", member.cluster),
        directory
            .is_running()?
            .then(|| format!("running in {}", directory.path().display()))
            .ok_or(format!("not running; hint: {START}")),
    )];
    let processes = plan::processes(directory, &member, &settings);
    let reports = Reports::read(&processes).await;
    for process in &processes {
        let state = ready(directory, process).await;
        if process.ports.is_empty() {
            rows.push(Row::new(&process.name, state.clone()));
        }
        if process.name == plan::AGENT && state.is_ok() {
            rows.extend([
                Row::new("hub", hub(process.admin).await),
                Row::new("manifests", manifests(process.admin).await),
            ]);
        }
        for port in &process.ports {
            let kind = if port.is_export { "export" } else { "import" };
            rows.push(Row::new(format!("{kind} {}", port.target), state.clone().and(reports.judge(port).await)));
        }
    }
    rows.extend(reports.connections());
    let is_used = |relay: &str| reports.reverse.iter().any(|row| row.cluster == relay);
    for relay in settings.relays.iter().filter(|relay| !is_used(relay.as_str())) {
        let why = format!("not in use; hint: check the name, and list {} in that cluster's `relayFor`", member.cluster);
        rows.push(Row::new(format!("relay {relay}"), Err(why)));
    }
    let mut table = Table::new(&["", "WHAT", "SEEN"]);
    for Row { what, ok, detail } in &rows {
        table.row([if *ok { "ok" } else { "FAIL" }, what, detail].map(|text| text.replace(char::is_control, " ")));
    }
    output::print(context.output, &table, &rows)?;
    Ok(u8::from(rows.iter().any(|row| !row.ok)))
}

async fn ready(directory: &Directory, process: &Process) -> Result<String, String> {
    let is_ready = machine::has_started(directory, process)
        && get(process.admin, "/readyz", ADMIN_TIMEOUT).await.is_ok_and(|(status, _)| status.is_success());
    is_ready.then(|| "ready".to_owned()).ok_or_else(|| format!("{} is not ready", process.name))
}

async fn hub(agent: SocketAddr) -> Result<String, String> {
    let (_, page) = get(agent, "/metrics", ADMIN_TIMEOUT).await.map_err(|error| error.to_string())?;
    let is_connected = String::from_utf8_lossy(&page).lines().any(|line| line == "isthmus_agent_hub_connected 1");
    is_connected.then(|| "connected".to_owned()).ok_or_else(|| format!("not connected; hint: {SEE_LOG}"))
}

/// A policy with a typo protects nothing.
async fn manifests(agent: SocketAddr) -> Result<String, String> {
    let source = get_document(agent, &GetSource, ADMIN_TIMEOUT).await.map_err(|error| error.to_string())?;
    let rejected = source.files.into_iter().find_map(|file| Some(format!("{}: {}", file.file, file.error?)));
    rejected.map_or_else(|| Ok("none rejected".to_owned()), Err)
}

/// What the agent and the gateway know of other clusters. A process that does not answer has its own row.
#[derive(Default)]
struct Reports {
    imports: Imports,
    paths: Vec<PathRow>,
    reverse: Vec<ReverseRow>,
}

impl Reports {
    async fn read(processes: &[Process]) -> Self {
        let admin = |name| processes.iter().find(|process| process.name == name).map(|process| process.admin);
        let Some((agent, gateway)) = admin(plan::AGENT).zip(admin(plan::GATEWAY)) else { return Self::default() };
        Self {
            imports: get_document(agent, &GetImports, ADMIN_TIMEOUT).await.unwrap_or_default(),
            paths: get_document(gateway, &GetPaths, ADMIN_TIMEOUT).await.unwrap_or_default(),
            reverse: get_document(gateway, &GetReverseConnections, ADMIN_TIMEOUT).await.unwrap_or_default(),
        }
    }

    async fn judge(&self, port: &ServedPort) -> Result<String, String> {
        let ServedPort { target, local, is_export, is_udp } = port;
        if *is_export {
            let listens =
                *is_udp || matches!(timeout(ADMIN_TIMEOUT, tokio::net::TcpStream::connect(local)).await, Ok(Ok(_)));
            return listens.then(|| format!("at {local}")).ok_or_else(|| format!("nothing listens at {local}"));
        }
        let is_port =
            |port: &String| port.strip_prefix(&format!("{}/", target.port)).is_some_and(|protocol| protocol != "udp");
        let offers = |it: &ImportedExport| {
            it.present && it.service == target.service.to_string() && it.protocols.iter().any(is_port)
        };
        let exporters: Vec<_> = self
            .imports
            .clusters
            .iter()
            .filter(|it| it.exports.iter().any(offers))
            .map(|it| it.cluster.as_str())
            .collect();
        if exporters.is_empty() {
            Err(format!("no cluster exports {target} to this machine; hint: see `hubctl services`"))
        } else if self.paths.iter().all(|path| !exporters.contains(&path.cluster.as_str())) {
            Err(format!(
                "there is no path to {}; hint: two outbound-only clusters need a common relay",
                exporters.join(" or ")
            ))
        } else {
            Ok(format!("at {local}, from {}", exporters.join(", ")))
        }
    }

    fn connections(&self) -> impl Iterator<Item = Row> {
        let why = |error: &Option<String>| error.clone().unwrap_or_else(|| "not connected".to_owned());
        let to = self.paths.iter().map(move |path| {
            let way = if path.relays.is_empty() {
                path.transport.to_string()
            } else {
                format!("via {}", path.relays.join(" or "))
            };
            let state = path.usable.then_some(way).ok_or_else(|| why(&path.last_error));
            Row::new(format!("calls to {}/{}", path.cluster, path.remote_gateway), state)
        });
        to.chain(self.reverse.iter().map(move |row| {
            let state = row.transport.as_ref().map(ToString::to_string).ok_or_else(|| why(&row.last_error));
            Row::new(format!("calls from {}/{}", row.cluster, row.remote_gateway), state)
        }))
    }
}
