//! Brings a fleet up on kind: image, clusters, hub, members, workloads.

use std::time::Duration;

use anyhow::{Context, Result};
use futures_util::future::join_all;
use serde_json::{Value, json};
use tokio::process::Command;
use tokio::time::Instant;

use super::cluster::KindCluster;
use super::containers::{POLL_INTERVAL, until_ready};
use super::objects::CONTROL_PLANE;
use super::options::{IMAGE, IpFamily, KindOptions};
use super::tool::run;
use super::{network, objects};
use crate::file::Values;
use crate::handle::Fleet;
use crate::plan::{ClusterPlan, ProcessKind};
use crate::process::{make_parent, write_atomic};

/// How long one step may take: Kubernetes is slow on a busy machine.
const STEP_TIMEOUT: Duration = Duration::from_secs(300);
/// Environment variable with the base of the programs' image.
const ENV_BASE_IMAGE: &str = "ISTHMUS_BASE_IMAGE";
/// Volumes in each cluster: for the nodes of a hub, and for those that replace them. None is used twice.
const VOLUMES: usize = 12;

/// Makes the clusters and waits until `hubctl check` finds every export usable.
pub(crate) async fn up(fleet: &Fleet, options: &KindOptions, progress: &(dyn Fn(&str) + Sync)) -> Result<()> {
    let clusters = &fleet.plan().clusters;
    let first = KindCluster::all(fleet).next().context("the fleet has no cluster")?;
    let kubeconfig = json!({"apiVersion": "v1", "kind": "Config", "current-context": first.context});
    write_atomic(&fleet.layout.kubeconfig(), kubeconfig.to_string().as_bytes())?;
    progress(&format!("building the image {IMAGE}"));
    build_image(fleet, options).await?;
    progress("creating the Kubernetes clusters");
    all(clusters.iter().map(|cluster| create_cluster(fleet, cluster, options))).await?;
    network::isolate(fleet).await?;
    for link in fleet.plan().processes().iter().filter(|process| process.kind == ProcessKind::Wan) {
        make_parent(&fleet.layout.control(&link.name))?;
        fleet.start(&link.name, STEP_TIMEOUT).await?;
    }
    if options.no_install {
        return Ok(());
    }
    progress(&format!("installing the hub on {}", first.context));
    install_hub(fleet, &first).await?;
    progress("joining the clusters, each with a single-use token");
    all(clusters.iter().map(|cluster| join(fleet, cluster))).await?;
    progress("starting the workloads");
    all(clusters.iter().map(|cluster| deploy(fleet, cluster))).await?;
    progress("waiting until every export is usable from the other clusters");
    until_checked(fleet).await
}

/// Runs steps side by side, each to its end: a `kind` that is cut short may make its node after the clean-up.
async fn all(steps: impl Iterator<Item = impl Future<Output = Result<()>>>) -> Result<()> {
    join_all(steps).await.into_iter().collect()
}

async fn build_image(fleet: &Fleet, options: &KindOptions) -> Result<()> {
    let script = fleet.layout.root().join("image.sh");
    write_atomic(&script, include_bytes!("../../../../deploy/image.sh"))?;
    write_atomic(&script.with_file_name("Dockerfile"), include_bytes!("../../../../deploy/Dockerfile"))?;
    let base = base_image(options).unwrap_or_default();
    run(Command::new("bash").arg(script).arg(IMAGE).arg(&fleet.state.binaries).env("BASE", base), "").await.map(drop)
}

/// The base of images; `None`: the public one of the Dockerfile.
pub fn base_image(options: &KindOptions) -> Option<String> {
    // A machine that makes its own node image cannot pull a base either.
    std::env::var(ENV_BASE_IMAGE).ok().or_else(|| is_local_node_image(options).then(|| "localhost/base".to_owned()))
}

fn is_local_node_image(options: &KindOptions) -> bool {
    options.node_image.as_ref().is_some_and(|image| image.starts_with("localhost/"))
}

/// Makes an empty cluster with the image of the programs, in the place of one of the same name.
pub async fn create_cluster(fleet: &Fleet, plan: &ClusterPlan, options: &KindOptions) -> Result<()> {
    let cluster = KindCluster::of(fleet, plan.name.as_str());
    let position = fleet.plan().clusters.iter().position(|other| other.name == plan.name);
    let range = 1 + position.filter(|_| !options.equal_cidrs).unwrap_or(0);
    let family = options.ip_families.get(plan.name.as_str()).copied().unwrap_or_default();
    cluster.create(options.node_image.as_deref(), &options.cluster_config(family, range)).await?;
    if options.workers > 0 {
        let untaint = ["taint", "nodes", "--selector", CONTROL_PLANE, &format!("{CONTROL_PLANE}-")];
        run(cluster.kubectl().args(untaint), "").await?;
    }
    if family != IpFamily::Ipv4 && is_local_node_image(options) {
        network::give_pods_ipv6(&cluster).await?;
    }
    let mut volumes = Vec::new();
    for name in (1..=VOLUMES).map(|number| format!("volume-{number}")) {
        let path = format!("/var/lib/isthmus-{name}");
        cluster.on_node(&format!("mkdir -m 0777 {path}")).await?;
        volumes.push(objects::volume(&name, &path));
    }
    cluster.with_objects(&["create"], &volumes).await?;
    let timeout = format!("--timeout={}s", STEP_TIMEOUT.as_secs());
    let dns = ["-n", "kube-system", "wait", "--for=condition=Available", "deployment/coredns", &timeout];
    run(cluster.kubectl().args(dns), "").await.map(drop)
}

async fn install_hub(fleet: &Fleet, cluster: &KindCluster) -> Result<()> {
    let mut install = hubctl(fleet)?;
    install.args(["install", "hub", "--context", &cluster.context, "--mesh-id", fleet.plan().mesh.as_str()]);
    install.args(values_flags(fleet, "hub", json!({"config": fleet.plan().hub_config}), &fleet.plan().hub_values)?);
    run(install.args(["--voters", &fleet.plan().hub.len().to_string()]), "").await?;
    // To where fleets of every ground have their operator's credential.
    let root = fleet.layout.root();
    for file in ["operator.json", "installation.json"] {
        let installed = root.join("isthmus").join(&cluster.context).join(file);
        std::fs::copy(&installed, root.join(file)).with_context(|| format!("cannot copy {}", installed.display()))?;
    }
    Ok(())
}

/// Makes a cluster a member, with the line that `hubctl token create` prints.
pub async fn join(fleet: &Fleet, plan: &ClusterPlan) -> Result<()> {
    let line = run(hubctl(fleet)?.args(["token", "create", "--cluster", plan.name.as_str()]), "").await?;
    let flags = values_flags(fleet, plan.name.as_str(), values_of(plan), &plan.values)?;
    run(hubctl(fleet)?.args(line.split_whitespace().skip(1)).args(flags), "").await.map(drop)
}

/// What the keys that a cluster has on every ground are called in the values.
fn values_of(plan: &ClusterPlan) -> Value {
    json!({
        "gateways": {
            "replicas": plan.gateways.len(),
            "outboundOnly": plan.dialling.outbound_only,
            "spliceWith": plan.splice_with,
            "sidecarLanes": plan.sidecar_lanes,
        },
        "relays": plan.dialling.relays,
        "relayFor": plan.dialling.relay_for,
        "config": plan.config,
    })
}

/// Writes two files of values, and returns the flags that name them. Those that the fleet file lists come last, and win.
fn values_flags(fleet: &Fleet, name: &str, derived: Value, listed: &Values) -> Result<Vec<String>> {
    let mut flags = Vec::new();
    for (origin, values) in [("derived", derived), ("listed", json!(listed))] {
        let path = fleet.layout.root().join(format!("{name}-{origin}-values.json"));
        write_atomic(&path, values.to_string().as_bytes())?;
        flags.push(format!("--values={}", path.display()));
    }
    Ok(flags)
}

/// Applies the workloads of a member, and waits until they are ready.
pub async fn deploy(fleet: &Fleet, plan: &ClusterPlan) -> Result<()> {
    let objects = [objects::namespaces(&fleet.plan().clusters), objects::workloads(plan)].concat();
    KindCluster::of(fleet, plan.name.as_str()).with_objects(&["apply"], &objects).await?;
    for pod in &plan.pods {
        until_ready(fleet, &fleet.process(&format!("{}/{}/app", plan.name, pod.name))?, STEP_TIMEOUT).await?;
    }
    Ok(())
}

async fn until_checked(fleet: &Fleet) -> Result<()> {
    let deadline = Instant::now() + STEP_TIMEOUT;
    loop {
        match run(hubctl(fleet)?.arg("check"), "").await {
            Err(_) if Instant::now() < deadline => tokio::time::sleep(POLL_INTERVAL).await,
            outcome => return outcome.map(drop),
        }
    }
}

/// `hubctl` of an operator whose only clusters and files are those of the fleet.
fn hubctl(fleet: &Fleet) -> Result<Command> {
    let mut command = Command::new(fleet.executable("hubctl")?);
    command.env("KUBECONFIG", fleet.layout.kubeconfig()).env("XDG_CONFIG_HOME", fleet.layout.root());
    command.env("ISTHMUS_FLEET", fleet.layout.root()).env_remove("ISTHMUS_OPERATOR");
    Ok(command)
}
