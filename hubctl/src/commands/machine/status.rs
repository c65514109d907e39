//! What the processes of a machine report.

use std::net::SocketAddr;
use std::time::Duration;

use admin_api::agent::{
    Condition, Exports, GetExports, GetImports, GetMembership, GetSource, ImportedExport, Imports, Membership, Source,
};
use admin_api::gateway::{GetPaths, GetReverseConnections, PathRow, ReverseRow};
use anyhow::{Context as _, Result};
use hint::Hint;
use machine::plan::{self, Process, ServedPort};
use machine::{Directory, ServicePort, Settings};
use mesh::model::ServiceName;
use probe::http::{get, get_document};
use serde::Serialize;
use tokio::time::{Instant, sleep, timeout};

use crate::commands::mesh::standing::copies_problem;
use crate::context::Context;
use crate::output::{self, Table, note};

const ADMIN_TIMEOUT: Duration = Duration::from_secs(2);
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
/// An earlier sidecar may have to drain first.
const START_TIMEOUT: Duration = Duration::from_secs(30);
/// How long the hub may take to tell the agent about other clusters.
const NEWS_TIMEOUT: Duration = Duration::from_secs(2);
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

/// Waits until the settings of a port are in effect, and warns if it does not work or lacks a policy.
pub(super) async fn until_served(directory: &Directory, target: &ServicePort) -> Result<u8> {
    if !directory.is_running()? {
        note(&format!("warning: the setting is saved, but the machine is not running\nhint: {START}"));
        return Ok(0);
    }

    let (member, settings) = directory.load()?;
    let processes = plan::processes(directory, &member, &settings);
    let agent = processes.iter().find(|process| process.name == plan::AGENT).context("the machine has no agent")?;

    for process in &processes {
        let Some(port) = process.ports.iter().find(|port| port.target == *target) else { continue };

        let is_in_effect = async || {
            // The first export of a host restarts the agent.
            ready(directory, agent).await?;
            ready(directory, process).await?;
            applied_source(directory, agent.admin).await
        };
        let waited = retry(START_TIMEOUT, is_in_effect).await;
        waited.map_err(|why| Hint::error(format!("the setting is saved, but {why}"), SEE_LOG))?;

        let local = &port.local;
        let options = options(&settings, port);
        note(&match port.is_export {
            true => format!("{local} is exported as {}:{} ({options})", target.service.clusterset_host(), target.port),
            false => format!("{target} is available at {local} ({options})"),
        });

        let works = retry(NEWS_TIMEOUT, async || Reports::read(&processes).await.judge(&settings, port).await).await;
        for why in [works, manifests(directory, &settings, agent.admin).await].into_iter().filter_map(Result::err) {
            note(&format!("warning: {why}"));
        }
    }
    Ok(0)
}

/// Whether the agent reports that it cannot publish the export of a service.
pub(super) async fn is_refused(directory: &Directory, service: &ServiceName) -> bool {
    let Ok((member, settings)) = directory.load() else { return false };
    let processes = plan::processes(directory, &member, &settings);
    let Some(agent) = processes.iter().find(|process| process.name == plan::AGENT) else { return false };

    let exports = get_document(agent.admin, &GetExports, ADMIN_TIMEOUT).await.unwrap_or_default().exports;
    let own = exports.iter().filter(|it| it.service == service.to_string());
    own.flat_map(|it| &it.conditions).any(|it| it.reason == "Refused")
}

async fn retry<T>(limit: Duration, attempt: impl AsyncFn() -> Result<T, String>) -> Result<T, String> {
    let deadline = Instant::now() + limit;
    loop {
        match attempt().await {
            Err(_) if Instant::now() < deadline => sleep(POLL_INTERVAL).await,
            outcome => return outcome,
        }
    }
}

/// The protocol and the callers of an export, or the identity of an import.
fn options(settings: &Settings, port: &ServedPort) -> String {
    let Some(exported) = settings.exported(&port.target).filter(|_| port.is_export) else {
        return settings.imported(&port.target).map(|(_, identity)| format!("as {identity}")).unwrap_or_default();
    };
    let callers: Vec<_> = settings.callers(&port.target.service).iter().map(ToString::to_string).collect();
    let callers = if callers.is_empty() { "all clusters".to_owned() } else { callers.join(", ") };
    format!("{}, to {callers}", exported.protocol.as_str())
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
        if process.ports.is_empty() || process.name == plan::GATEWAY {
            rows.push(Row::new(&process.name, state.clone()));
        }
        if process.name == plan::AGENT && state.is_ok() {
            rows.extend([
                Row::new("hub", hub(&reports)),
                Row::new("manifests", manifests(directory, &settings, process.admin).await),
                Row::new("storage", storage(process.admin).await),
                Row::new("instance", instance(member.cluster.as_str(), &reports.membership)),
            ]);
            rows.extend(reports.membership.scope.as_ref().map(|scope| Row::new("scope", Ok(scope.to_string()))));
        }
        for port in &process.ports {
            let kind = if port.is_export { "export" } else { "import" };
            let seen =
                reports.judge(&settings, port).await.map(|seen| format!("{seen} ({})", options(&settings, port)));
            rows.push(Row::new(format!("{kind} {}", port.target), state.clone().and(seen)));
        }
    }
    rows.extend(reports.connections());
    for fact in &reports.imports.refused {
        rows.push(Row::new(format!("{} of {}", fact.kind, fact.cluster), Err(fact.message.clone())));
    }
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

fn instance(name: &str, membership: &Membership) -> Result<String, String> {
    let copies = copies_problem(name, &membership.copies).map(|it| format!("; {it}")).unwrap_or_default();
    membership.problem(name).map_or_else(|| Ok(format!("{}{copies}", membership.instance)), Err)
}

fn hub(reports: &Reports) -> Result<String, String> {
    if let Some(error) = &reports.membership.hub_error {
        return Err(format!("not connected: {error}"));
    }
    reports
        .is_connected
        .then(|| "connected".to_owned())
        .ok_or_else(|| format!("not connected; hint: the reason is known within 15 seconds, or {SEE_LOG}"))
}

async fn is_connected(agent: SocketAddr) -> bool {
    let Ok((_, page)) = get(agent, "/metrics", ADMIN_TIMEOUT).await else { return false };
    String::from_utf8_lossy(&page).lines().any(|line| line == "isthmus_agent_hub_connected 1")
}

async fn storage(agent: SocketAddr) -> Result<String, String> {
    let source = get_document(agent, &GetSource, ADMIN_TIMEOUT).await.map_err(|error| error.to_string())?;
    crate::commands::check::storage_problem(&source).map_or_else(|| Ok("no write is failing".to_owned()), Err)
}

/// What the agent has read, if that includes the current exports.
async fn applied_source(directory: &Directory, agent: SocketAddr) -> Result<Source, String> {
    let source = get_document(agent, &GetSource, ADMIN_TIMEOUT).await;
    let source = source.map_err(|error| format!("the agent does not answer: {error}"))?;
    // Another command may have changed them meanwhile.
    let (_, settings) = directory.load().map_err(|error| error.to_string())?;
    let expected = identity::root_hash(plan::manifests(&settings).as_bytes());
    let is_applied = source.in_force.values().any(|digest| *digest == expected);
    is_applied.then_some(source).ok_or_else(|| "the agent has not applied the exports".to_owned())
}

/// A policy with a typo protects nothing.
async fn manifests(directory: &Directory, settings: &Settings, agent: SocketAddr) -> Result<String, String> {
    let objects = machine::manifests::read(directory).map_err(|error| format!("{error:#}"))?;
    let mut problems = machine::manifests::unused_policies(&objects, settings);
    let source = applied_source(directory, agent).await?;
    let findings = source.findings.iter().filter(|it| it.severity != "info");
    problems.extend(findings.map(|it| format!("{}: {}; hint: {}", it.object, it.message, it.hint)));
    problems.extend(source.duplicates);
    problems.is_empty().then(|| "no problems".to_owned()).ok_or_else(|| problems.join("; "))
}

/// What the agent and the gateway know of other clusters. A process that does not answer has its own row.
#[derive(Default)]
struct Reports {
    /// Whether the agent followed the hub before it gave its other answers.
    is_connected: bool,
    membership: Membership,
    exports: Exports,
    imports: Imports,
    has_agent_answered: bool,
    paths: Vec<PathRow>,
    reverse: Vec<ReverseRow>,
}

impl Reports {
    async fn read(processes: &[Process]) -> Self {
        let admin = |name| processes.iter().find(|process| process.name == name).map(|process| process.admin);
        let Some((agent, gateway)) = admin(plan::AGENT).zip(admin(plan::GATEWAY)) else { return Self::default() };
        Self::of(agent, gateway).await
    }

    async fn of(agent: SocketAddr, gateway: SocketAddr) -> Self {
        // First, because an agent knows its scope only once it is connected.
        let is_connected = is_connected(agent).await;
        let imports = get_document(agent, &GetImports, ADMIN_TIMEOUT).await;
        Self {
            is_connected,
            has_agent_answered: imports.is_ok(),
            imports: imports.unwrap_or_default(),
            membership: get_document(agent, &GetMembership, ADMIN_TIMEOUT).await.unwrap_or_default(),
            exports: get_document(agent, &GetExports, ADMIN_TIMEOUT).await.unwrap_or_default(),
            paths: get_document(gateway, &GetPaths { probe: true }, PROBE_TIMEOUT).await.unwrap_or_default(),
            reverse: get_document(gateway, &GetReverseConnections, ADMIN_TIMEOUT).await.unwrap_or_default(),
        }
    }

    async fn judge(&self, settings: &Settings, port: &ServedPort) -> Result<String, String> {
        let ServedPort { target, local, is_export, is_udp } = port;
        if !self.has_agent_answered {
            return Err("unknown, because the agent does not answer".to_owned());
        }
        self.check_scope(settings, port)?;

        if *is_export {
            let own = self.exports.exports.iter().filter(|it| it.service == target.service.to_string());
            let is_problem = |it: &&Condition| it.reason == "Refused" || (it.kind == "Resolved" && it.is_false());
            if let Some(refusal) = own.flat_map(|it| &it.conditions).find(is_problem) {
                return Err(refusal.message.clone());
            }
            let is_known = |name: &str| self.imports.clusters.iter().any(|it| it.cluster == name && it.bundle.present);
            if let Some(name) = settings.callers(&target.service).iter().find(|name| !is_known(name.as_str())) {
                return Err(format!("the cluster {name} is not known here; hint: check the names after --to"));
            }
            let listens = *is_udp
                || matches!(timeout(ADMIN_TIMEOUT, tokio::net::TcpStream::connect(local.to_string())).await, Ok(Ok(_)));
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
                "there is no path to {}; hint: a fenced copy has none, a scope can forbid it, and \
                 two outbound-only clusters need a common relay",
                exporters.join(" or ")
            ))
        } else {
            Ok(format!("at {local}, from {}", exporters.join(", ")))
        }
    }

    /// The other members enforce the scope. This only explains what they will do.
    fn check_scope(
        &self,
        settings: &Settings,
        ServedPort { target, is_export, .. }: &ServedPort,
    ) -> Result<(), String> {
        let Some(scope) = &self.membership.scope else { return Ok(()) };
        let identity = settings.imported(target).map(|(_, identity)| identity.to_string()).unwrap_or_default();
        let service = target.service.to_string();
        let needed = match is_export {
            true => vec![("may-export", &scope.may_export, service)],
            false => vec![("may-import", &scope.may_import, service), ("may-call-as", &scope.may_call_as, identity)],
        };
        needed.into_iter().find(|(_, list, entry)| !list.covers(entry)).map_or(Ok(()), |(option, list, entry)| {
            Err(format!("{entry} is outside this machine's scope, {option} {list}; hint: use another name, or ask the mesh's operator"))
        })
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

#[cfg(test)]
mod tests {
    use mesh::model::Scope;
    use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
    use tokio::net::TcpListener;

    use super::*;

    /// An agent that connects to the hub, and learns its scope, after so many answers.
    async fn connect_after(listener: TcpListener, answers: usize) {
        for number in 0..=usize::MAX {
            let mut stream = BufReader::new(listener.accept().await.unwrap().0);
            let mut head = String::new();
            while !head.ends_with("\r\n\r\n") {
                stream.read_line(&mut head).await.unwrap();
            }

            let is_connected = number >= answers;
            let membership = Membership { scope: is_connected.then(Scope::default), ..Membership::default() };
            let body = match head.starts_with("GET /metrics") {
                true => format!("isthmus_agent_hub_connected {}", u8::from(is_connected)),
                false => serde_json::to_string(&membership).unwrap(),
            };
            stream.write_all(format!("HTTP/1.0 200 OK\r\n\r\n{body}").as_bytes()).await.unwrap();
        }
    }

    #[tokio::test]
    async fn the_hub_is_never_fine_without_the_scope() {
        for answers in 0..6 {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let address = listener.local_addr().unwrap();
            tokio::spawn(connect_after(listener, answers));

            let reports = Reports::of(address, address).await;

            assert_eq!(hub(&reports).is_ok(), answers == 0);
            assert!(hub(&reports).is_err() || reports.membership.scope.is_some(), "after {answers} answers");
        }
    }
}
