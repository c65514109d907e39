//! `hubctl fleet`: a whole mesh on this machine.

mod acknowledge;
mod apply;
mod call;
mod kind;
mod kubectl;
mod local_name;
mod logs;
mod run;
mod wan;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Result;
use fleet::kind::KindOptions;
use fleet::up::{self, UpRequest};
use fleet::{Fleet, FleetFile, NetworkMode, block, down, handle, process};
use hint::Hint;

use crate::cli::{FleetCommand, Up};
use crate::context::Context;
use crate::kubernetes::home::Home;
use crate::output::{self, Table, note};
use crate::selection::known;

/// How long a restarted process may take until it is ready.
const START_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) async fn run(context: &Context, command: FleetCommand) -> Result<u8> {
    if let Some(fleet) = context.fleet().ok().filter(|fleet| fleet.plan().ground == NetworkMode::Kind)
        && let Some(code) = kind::run(&fleet, &command).await?
    {
        return Ok(code);
    }
    match command {
        FleetCommand::Up(options) => bring_up(context, options).await,
        FleetCommand::Down { directory } => take_down(context, directory).await,
        FleetCommand::List => list(context),
        FleetCommand::Status => status(context).await,
        FleetCommand::Kill { process, signal } => kill(context, &process, &signal).await,
        FleetCommand::Start { process } => {
            let record = context.fleet()?.start(&process, START_TIMEOUT).await?;
            note(&format!("{process} runs as {}", record.pid));
            Ok(0)
        }
        FleetCommand::Logs { process, follow } => logs::run(&context.fleet()?, &process, follow).await,
        FleetCommand::Apply(options) => apply::apply(context, &options).await,
        FleetCommand::Delete(options) => apply::delete(context, &options).await,
        FleetCommand::Exec { workload, command } => run::exec(&context.fleet()?, &workload, &command).await,
        FleetCommand::Call(options) => call::run(&context.fleet()?, options, context.output).await,
        FleetCommand::Forward { workload, target, local } => {
            run::forward(&context.fleet()?, &workload, &target, local).await
        }
        FleetCommand::Finish { step_timeout } => {
            let progress = |step: &str| note(&format!("{}{step}", up::PROGRESS));
            up::finish(&context.fleet()?, Duration::from_secs(step_timeout), &progress).await?;
            Ok(0)
        }
        FleetCommand::Wan(command) => wan::run(context, command),
        FleetCommand::KubeProxy { cluster } => run::kube_proxy(&context.fleet()?, &cluster).await,
        FleetCommand::Echo { ports } => run::echo(&ports),
    }
}

/// The default directory of a fleet: below a directory that only its user can enter.
fn default_directory(name: &str) -> PathBuf {
    block::registry().join("fleets").join(name)
}

/// Reads a fleet file; `-` is standard input.
fn read_fleet_file(path: &Path) -> Result<FleetFile> {
    if path == Path::new("-") {
        return Ok(FleetFile::parse(&crate::manifests::read_one(path)?.text)?);
    }
    Ok(FleetFile::load(path)?)
}

async fn bring_up(context: &Context, options: Up) -> Result<u8> {
    let mut file = read_fleet_file(&options.file)?;
    file.ground = options.ground.map_or(file.ground, Into::into);
    if file.ground != NetworkMode::Kind && (options.equal_cidrs || options.no_install) {
        let message = format!("--equal-cidrs and --no-install have no effect with --ground {}", file.ground);
        return Err(Hint::error(message, "add --ground kind"));
    }
    let binaries = handle::find_binaries()?;
    let named = options.dir.or_else(|| context.options().fleet.clone());
    let directory = std::path::absolute(named.unwrap_or_else(|| default_directory(&file.name)))?;
    let place = format!("new fleet {} in {}", file.name, directory.display());
    // Empty clusters have no mesh until `install hub` names one.
    note(&if options.no_install {
        format!("acting on {place}")
    } else {
        format!("acting on mesh {} ({place})", file.mesh)
    });
    let mut request = UpRequest::new(file, &directory, binaries);
    request.keep_on_failure = options.keep_on_failure;
    let Up { node_image, equal_cidrs, no_install, .. } = options;
    request.kind = KindOptions { node_image, equal_cidrs, no_install, ..KindOptions::default() };
    let registry = request.registry.clone();
    let started = Instant::now();
    let progress = |step: &str| note(&format!("[{:5.1} s] {step}", started.elapsed().as_secs_f64()));
    let interrupted = tokio::signal::ctrl_c();
    let fleet = tokio::select! {
        fleet = up::up(request, &progress) => fleet?,
        _ = interrupted => {
            note("interrupted; stopping the processes that were started");
            down::down(&directory, &registry, down::GRACE).await?;
            return Ok(1);
        }
    };
    progress("ready");
    let first = fleet.plan().clusters.iter().flat_map(|cluster| cluster.pods.iter().map(move |pod| (cluster, pod)));
    let from =
        first.filter(|(_, pod)| pod.mesh).map(|(cluster, pod)| format!("{}/{}", cluster.name, pod.workload)).next();
    note(&format!("fleet {} is in {}", fleet.plan().name, directory.display()));
    if fleet.plan().ground == NetworkMode::Kind {
        note(&format!(
            "for kubectl --context kind-<cluster>: export KUBECONFIG={}",
            fleet.layout.kubeconfig().display()
        ));
    }
    note_selection(context, &directory);
    if no_install {
        return Ok(0);
    }
    note("next: hubctl fleet status | check | fleet down");
    if let Some(from) = from {
        note(&format!("      hubctl fleet call {from} http://<service>.<namespace>.svc.clusterset.local:<port>/"));
    }
    Ok(0)
}

/// Says how to select a new fleet, unless the next command will find it anyway.
fn note_selection(context: &Context, directory: &Path) {
    let options = context.options();
    let is_selected = match options.fleet.as_deref().filter(|_| options.fleet_option().is_none()) {
        Some(named) => std::path::absolute(named).is_ok_and(|named| named == directory),
        None => known::meshes().is_ok_and(|known| known.len() <= 1),
    };

    if options.operator.is_some() || !options.named_contexts().is_empty() {
        note(&format!("the environment selects another mesh; to use this fleet, pass --fleet {}", directory.display()));
    } else if !is_selected {
        note(&format!(
            "this machine knows another mesh; to use this fleet: export ISTHMUS_FLEET={}",
            directory.display()
        ));
    }
}

async fn take_down(context: &Context, directory: Option<PathBuf>) -> Result<u8> {
    let directory = match directory.or_else(|| context.options().fleet.clone()) {
        Some(directory) => directory,
        None => Fleet::only()?.layout.root().to_owned(),
    };
    let credential = known::of_directory(&directory).and_then(|mesh| mesh.credential);
    let downed = down::down(&directory, &block::registry(), down::GRACE).await?;
    if downed.clusters > 0 {
        note(&format!("{} kind clusters deleted", downed.clusters));
        retire_hub(credential.as_deref())?;
    }
    note(&format!(
        "{} processes stopped ({} killed), {} removed",
        downed.ended,
        downed.killed,
        downed.directory.display()
    ));
    Ok(0)
}

/// Sets aside the files of a hub that the operator has installed on the deleted clusters, unless it has nodes elsewhere.
fn retire_hub(credential: Option<&Path>) -> Result<()> {
    let Some(home) = credential.and_then(Path::parent).map(|directory| Home::at(directory.to_owned())) else {
        return Ok(());
    };

    if let [only] = &home.installations()?[..] {
        note(&format!(
            "the hub's local files are in {}; you can delete them",
            home.retire(&only.cluster_uid)?.display()
        ));
    }
    Ok(())
}

fn list(context: &Context) -> Result<u8> {
    let mut table = Table::new(&["FLEET", "DIRECTORY", "BLOCK", "CLUSTERS", "ALIVE"]);
    let mut rows = Vec::new();
    for directory in handle::running() {
        let Ok(fleet) = Fleet::open(&directory) else { continue };
        let plan = fleet.plan();
        let clusters: Vec<_> = plan.clusters.iter().map(|cluster| cluster.name.to_string()).collect();
        let alive = process::processes_of_instance(&fleet.state.instance).len();
        let block = match plan.ground {
            NetworkMode::Loopback => format!("127.{}.0.0/16", plan.block),
            NetworkMode::Netns => format!("10.{}.0.0/16", plan.block),
            NetworkMode::Kind => "kind".to_owned(),
        };
        let row = [plan.name.clone(), directory.display().to_string(), block, clusters.join(","), alive.to_string()];
        rows.push(serde_json::json!({
            "fleet": plan.name, "directory": directory, "block": row[2], "clusters": clusters, "alive": alive,
        }));
        table.row(row);
    }
    output::print(context.output, &table, &rows)?;
    Ok(0)
}

async fn status(context: &Context) -> Result<u8> {
    let fleet = context.fleet()?;
    let rows = match fleet.plan().ground {
        NetworkMode::Kind => fleet::kind::status(&fleet).await?,
        _ => fleet.status().await,
    };
    let mut table = Table::new(&["PROCESS", "PID", "STATE", "READY", "ADDRESS"]);
    for row in &rows {
        let state = format!("{:?}", row.state).to_lowercase();
        let ready = match (&row.lacks, row.ready) {
            (_, true) => "yes".to_owned(),
            (Some(lacks), _) => format!("no: {}", lacks.lines().next().unwrap_or_default()),
            (None, _) => "no".to_owned(),
        };
        let pid = row.pid.map(|pid| pid.to_string()).unwrap_or_default();
        let address = listeners(&fleet, &row.process).unwrap_or_else(|| row.address.clone());
        table.row([row.process.clone(), pid, state, ready, address]);
    }
    output::print(context.output, &table, &rows)?;
    Ok(u8::from(rows.iter().any(|row| !row.ready)))
}

/// Where an ingress or egress gateway can be reached: every port of its Service, and its target.
fn listeners(fleet: &Fleet, process: &str) -> Option<String> {
    let (cluster, name) = process.split_once('/')?;
    let edge = fleet.plan().cluster(cluster)?.edges.iter().find(|edge| edge.name == name)?;
    let ports = edge.ports.iter().map(|port| format!("{}:{} (port {})", edge.ip, port.target, port.port));
    Some(ports.collect::<Vec<_>>().join(", "))
}

async fn kill(context: &Context, process: &str, signal: &str) -> Result<u8> {
    let parsed = process::parse_signal(signal)
        .ok_or_else(|| Hint::error(format!("unknown signal {signal:?}"), "use KILL, TERM, INT, HUP, STOP or CONT"))?;
    let fleet = context.fleet()?;
    if let Some(container) = kind::container(&fleet, process) {
        fleet::kind::signal(&fleet, &container, parsed).await?;
        note(&format!("sent {} to {process}; the kubelet restarts it if it exits", signal.to_uppercase()));
        return Ok(0);
    }
    let record = fleet.signal(process, parsed).await?;
    note(&format!("sent {} to {process} ({})", signal.to_uppercase(), record.pid));
    Ok(0)
}
