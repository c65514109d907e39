//! Brings a fleet up: files, hub, membership, agents, proxies, applications; each step through the calls that an operator
//! of real clusters would make.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result};
use hint::Hint;
use hub_client::{HubClient, InitRequest, JoinConfig, Member, OperatorCredential};
use mesh::model::ClusterName;
use tokio::io::AsyncBufReadExt;
use tokio::time::Instant;

use crate::converge::wait_converged;
use crate::down::{GRACE, down};
use crate::file::FleetFile;
use crate::handle::{Fleet, State};
use crate::kind::{self, KindOptions};
use crate::layout::Layout;
use crate::network_mode::{NetworkMode, is_root};
use crate::plan::{ClusterPlan, Plan, ProcessKind, ProcessPlan, at, port};
use crate::process::{write_atomic, write_json};
use crate::wait::until_all_ready;
use crate::{block, config, manifests, netns_setup, network};

/// Called with a description of every step.
pub type Progress<'a> = &'a (dyn Fn(&str) + Send + Sync);

/// What to bring up.
#[derive(Debug, Clone)]
pub struct UpRequest {
    /// The validated fleet file.
    pub file: FleetFile,
    /// The fleet's directory: must not exist, or be empty.
    pub directory: PathBuf,
    /// Where the executables are.
    pub binaries: PathBuf,
    /// The registry of address blocks; usually [`block::registry`].
    pub registry: PathBuf,
    /// How long each step may take.
    pub step_timeout: Duration,
    /// Leave processes and files for inspection when a step fails.
    pub keep_on_failure: bool,
    /// How clusters are created in kind mode.
    pub kind: KindOptions,
}

impl UpRequest {
    /// A request with default options.
    pub fn new(file: FleetFile, directory: impl Into<PathBuf>, binaries: impl Into<PathBuf>) -> Self {
        Self {
            file,
            directory: directory.into(),
            binaries: binaries.into(),
            registry: block::registry(),
            step_timeout: Duration::from_secs(60),
            keep_on_failure: false,
            kind: KindOptions::default(),
        }
    }
}

/// Brings a fleet up and waits until every export is usable in its importing clusters. Must be called in a tokio runtime.
/// On failure everything is taken down again, unless the request says to keep it.
pub async fn up(request: UpRequest, progress: Progress<'_>) -> Result<Fleet> {
    if request.file.ground == NetworkMode::Kind {
        kind::check_file(&request.file)?;
    }
    request.file.ground.check()?;
    check_wan(&request)?;
    check_annotations(&request)?;
    check_values(&request.file)?;
    clear_leftovers(&request, progress).await?;
    let fleet = create(&request)?;
    let outcome = match request.file.ground {
        NetworkMode::Loopback => finish(&fleet, request.step_timeout, progress).await,
        NetworkMode::Netns => bring_up_inside(&fleet, request.step_timeout, progress).await,
        NetworkMode::Kind => kind::up(&fleet, &request.kind, progress).await,
    };
    let outcome = outcome.and_then(|()| Ok(std::fs::remove_file(fleet.layout.starting())?));
    match outcome {
        Ok(()) => Ok(fleet),
        Err(error) => {
            if !request.keep_on_failure {
                down(fleet.layout.root(), &request.registry, GRACE).await?;
            }
            Err(error)
        }
    }
}

/// Takes down what a crashed `up` left in the way, and fails if a whole fleet is in the way: in the same directory or, since
/// clusters of kind are named after their fleet, under the same name.
async fn clear_leftovers(request: &UpRequest, progress: Progress<'_>) -> Result<()> {
    let directory = std::path::absolute(&request.directory)?;
    for claim in block::claims(&request.registry) {
        let Ok(other) = Fleet::open(&claim.directory) else { continue };
        let name = &other.plan().name;
        let place = claim.directory.display();
        let both_on_kind = [other.plan().ground, request.file.ground] == [NetworkMode::Kind; 2];
        let in_the_way = claim.directory == directory || (both_on_kind && *name == request.file.name);
        if !in_the_way {
            continue;
        }
        if claim.claimant.is_alive() || !other.layout.starting().exists() {
            let second = if both_on_kind { "name" } else { "--dir" };
            let hint =
                format!("stop it with `hubctl fleet down {place}`, or give the second fleet a different {second}");
            return Err(Hint::error(format!("the fleet {name} is already running in {place}"), hint));
        }
        progress(&format!("cleaning up after a previous start in {place}"));
        down(&claim.directory, &request.registry, GRACE).await?;
    }
    Ok(())
}

/// Claims addresses and writes `fleet.json`, before anything runs.
fn create(request: &UpRequest) -> Result<Fleet> {
    let directory = std::path::absolute(&request.directory)?;
    let occupied = std::fs::read_dir(&directory).is_ok_and(|mut entries| entries.next().is_some());
    if occupied {
        let hint = match Fleet::open(&directory) {
            Ok(_) => format!("remove the fleet there with `hubctl fleet down {}`", directory.display()),
            Err(_) => "pass a new or empty directory with --dir".to_owned(),
        };
        return Err(Hint::error(format!("{} is not empty", directory.display()), hint));
    }
    let instance = format!("{:032x}", rand::random::<u128>());
    let claim = match request.file.ground {
        NetworkMode::Loopback => block::claim_for_machine(&request.registry, &directory, &instance)?,
        NetworkMode::Netns | NetworkMode::Kind => block::claim(&request.registry, &directory, &instance)?,
    };
    let plan = Plan::new(&request.file, claim.block);
    let layout = Layout::new(directory);
    let state = State { instance, binaries: request.binaries.clone(), registry: request.registry.clone(), plan };
    let written = make_private(layout.root())
        .and_then(|()| write_atomic(&layout.starting(), b""))
        .and_then(|()| write_json(&layout.state(), &state));
    if let Err(error) = written {
        for holder in crate::process::processes_of_instance(&state.instance) {
            holder.signal(rustix::process::Signal::KILL)?;
        }
        block::release(&request.registry, claim.block, &state.instance)?;
        return Err(error);
    }
    Ok(Fleet { layout, state })
}

/// The directory contains keys and credentials: no other user may read it.
fn make_private(directory: &Path) -> Result<()> {
    use std::os::unix::fs::DirBuilderExt;
    let made = std::fs::DirBuilder::new().recursive(true).mode(0o700).create(directory);
    made.with_context(|| format!("cannot create {}", directory.display()))
}

/// Nothing is captured on loopback.
fn check_annotations(request: &UpRequest) -> Result<()> {
    if request.file.ground != NetworkMode::Loopback {
        return Ok(());
    }
    let workloads = request.file.clusters.iter().flat_map(|cluster| &cluster.workloads);
    match workloads.flat_map(|workload| workload.annotations.keys().map(move |key| (&workload.name, key))).next() {
        None => Ok(()),
        Some((workload, key)) => {
            let message = format!("workload {workload}: annotations: {key} has no effect with `ground: loopback`");
            Err(Hint::error(message, "use --ground netns, or remove it"))
        }
    }
}

/// Values describe Kubernetes objects, which only clusters of kind have.
fn check_values(file: &FleetFile) -> Result<()> {
    let has_values = !file.hub_values.is_empty() || file.clusters.iter().any(|cluster| !cluster.values.is_empty());
    if has_values && file.ground != NetworkMode::Kind {
        let message = format!("values: they have no effect with `ground: {}`", file.ground.as_str());
        return Err(Hint::error(message, "use --ground kind, or remove the section"));
    }
    Ok(())
}

/// Emulated links need network namespaces and their executable.
fn check_wan(request: &UpRequest) -> Result<()> {
    if request.file.wan.is_empty() {
        return Ok(());
    }
    if request.file.ground == NetworkMode::Loopback {
        let message = "wan: with `ground: loopback` there are no links to emulate";
        return Err(Hint::error(message, "use --ground netns, or remove the section"));
    }
    if request.file.ground == NetworkMode::Kind && !is_root() {
        return Err(Hint::error(
            "wan: emulating a link between kind nodes requires root",
            "run it as root, or remove the section",
        ));
    }
    let binary = request.binaries.join(ProcessKind::Wan.binary());
    if !binary.is_file() {
        let message = format!("wan: {} does not exist", binary.display());
        return Err(Hint::error(message, "build it with `cargo build --bins`"));
    }
    Ok(())
}

/// Creates the namespaces, then runs `hubctl` inside the management namespace for the rest: the fleet cannot be reached
/// from outside.
async fn bring_up_inside(fleet: &Fleet, step_timeout: Duration, progress: Progress<'_>) -> Result<()> {
    progress(&format!("making {}", counted(network::namespaces(fleet.plan()).len(), "namespace")));
    netns_setup::create_namespaces(fleet, Instant::now() + step_timeout).await?;
    let words = fleet.enter_node()?;
    let mut command = tokio::process::Command::new(&words[0]);
    command.args(&words[1..]).arg(fleet.executable("hubctl")?).arg("--fleet").arg(fleet.layout.root());
    command.args(["fleet", "finish", "--patience", &step_timeout.as_secs().to_string()]);
    command.env(block::ENV_REGISTRY, &fleet.state.registry).stdin(Stdio::null()).stderr(Stdio::piped());
    let mut child = command.kill_on_drop(true).spawn().context("cannot run nsenter")?;
    let stderr = child.stderr.take().context("hubctl has no standard error")?;
    let mut lines = tokio::io::BufReader::new(stderr).lines();
    let mut failed = Vec::new();
    while let Some(line) = lines.next_line().await? {
        match line.strip_prefix(PROGRESS) {
            Some(step) => progress(step),
            None => failed.push(line),
        }
    }
    if child.wait().await?.success() {
        return Ok(());
    }

    let error_text = failed.join("\n");
    Err(Hint::from_text(error_text.trim_start_matches("error: "), "run it again with --keep-on-failure"))
}

/// The prefix of the lines that `hubctl fleet finish` writes before each step.
pub const PROGRESS: &str = "step: ";

/// Starts the processes, once the network exists. The caller must reach the fleet's addresses.
pub async fn finish(fleet: &Fleet, step_timeout: Duration, progress: Progress<'_>) -> Result<()> {
    let plan = fleet.plan();
    start_hub(fleet, step_timeout, progress).await?;
    let operator = OperatorCredential::load(&fleet.layout.operator())?;
    let hub = operator.client()?;
    for cluster in &plan.clusters {
        progress(&format!("cluster {}: joining the mesh with a single-use token", cluster.name));
        join(fleet, &hub, cluster).await?;
        write_cluster(fleet, cluster)?;
    }
    progress(&format!("starting {}", counted(plan.clusters.len(), "agent")));
    start_kinds(fleet, &[ProcessKind::Agent], step_timeout).await?;
    let proxies = [
        ProcessKind::Gateway,
        ProcessKind::Edge,
        ProcessKind::Dns,
        ProcessKind::Sidecar,
        ProcessKind::App,
        ProcessKind::KubeProxy,
    ];
    let count = plan.processes().iter().filter(|process| proxies.contains(&process.kind)).count();
    progress(&format!("starting {count} gateways, DNS shims, sidecars and applications"));
    start_kinds(fleet, &proxies, step_timeout).await?;
    progress("waiting until every export is usable from the other clusters");
    wait_converged(fleet, Instant::now() + step_timeout).await
}

fn counted(count: usize, what: &str) -> String {
    format!("{count} {what}{}", if count == 1 { "" } else { "s" })
}

async fn start_hub(fleet: &Fleet, step_timeout: Duration, progress: Progress<'_>) -> Result<()> {
    let plan = fleet.plan();
    let member = |node: &crate::plan::HubNode| Member {
        id: node.id,
        api: at(node.ip, port::HUB_API).to_string(),
        join: at(node.ip, port::HUB_JOIN).to_string(),
        advertised: None,
    };
    let request = InitRequest {
        mesh_id: plan.mesh.clone(),
        dir: fleet.layout.root().to_owned(),
        members: plan.hub.iter().map(member).collect(),
    };
    hub_client::init(&request).context("cannot create the hub's files")?;
    config::write_hub(&fleet.layout, plan)?;
    progress(&format!("starting {}", counted(plan.hub.len(), "hub node")));
    start_kinds(fleet, &[ProcessKind::Hub], step_timeout).await
}

async fn join(fleet: &Fleet, hub: &HubClient, cluster: &ClusterPlan) -> Result<()> {
    let name: &ClusterName = &cluster.name;
    let token = hub
        .create_token(api::hub::CreateTokenRequest {
            cluster: name.to_string(),
            trust_domain: cluster.trust_domain.to_string(),
            ..Default::default()
        })
        .await
        .with_context(|| format!("no token for cluster {name}"))?;
    let config = JoinConfig {
        hub: token.join_addresses,
        token: token.token,
        ca_hash: token.hub_ca_hash,
        cluster: name.clone(),
        trust_domain: Some(cluster.trust_domain.clone()),
        data_dir: fleet.layout.agent(name.as_str()),
    };
    hub_client::join(config).await.with_context(|| format!("cluster {name} cannot join"))?;
    Ok(())
}

fn write_cluster(fleet: &Fleet, cluster: &ClusterPlan) -> Result<()> {
    let directory = fleet.layout.manifests(cluster.name.as_str());
    std::fs::create_dir_all(&directory).with_context(|| format!("cannot create {}", directory.display()))?;
    manifests::apply(&directory, &manifests::generate(cluster))?;
    config::write_agent(&fleet.layout, fleet.plan(), cluster)?;
    config::write_proxies(&fleet.layout, fleet.plan(), cluster)
}

/// Starts all processes of some kinds at once and waits for all of them.
async fn start_kinds(fleet: &Fleet, kinds: &[ProcessKind], step_timeout: Duration) -> Result<()> {
    let all = fleet.plan().processes();
    let selected: Vec<ProcessPlan> = all.into_iter().filter(|process| kinds.contains(&process.kind)).collect();
    for process in &selected {
        fleet.spawn(process).with_context(|| format!("{} failed to start", process.name))?;
    }
    until_all_ready(&fleet.layout, &selected, Instant::now() + step_timeout).await
}
