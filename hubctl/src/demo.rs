//! `hubctl demo`: everything once, with measurements.
//!
//! Builds missing executables, brings two clusters up, sends requests from one to a service that only the other
//! exports, relieves a slow cluster, and restarts the gateways below an open connection. Then it kills one component after
//! another under load and counts failures. It prints only what it measured.

mod build;
mod clock;
mod console;
mod failures;
mod in_namespace;
mod report;
mod requests;
mod rollout;
mod scenario;
mod slow_cluster;
mod traffic;

use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::{Context as _, Result};
use fleet::plan::ProcessKind;
use fleet::up::{UpRequest, up};
use fleet::{Fleet, FleetFile, NetworkMode, block, down, handle};
use tokio::signal::unix::{SignalKind, signal};

use crate::cli::{Demo, DemoNetworkMode};
use crate::output;
use clock::Clock;
use report::DemoReport;
use scenario::run_scenario;

/// The fleet that the demo runs; also a committed example.
const FLEET: &str = include_str!("../../deploy/fleets/two-clusters.yaml");

/// Runs the demo and cleans up after it, also after Ctrl-C.
pub(crate) async fn run(options: Demo) -> Result<u8> {
    if let Some(so_far) = &options.inside {
        return in_namespace::resume(&options, so_far).await;
    }
    if let Some(directory) = &options.traffic {
        return traffic::run(&Fleet::open(directory)?).await;
    }
    let options = Demo { no_failures: options.no_failures || options.console, ..options };
    let clock = Clock(Instant::now());
    let mut figures = DemoReport { build_s: build::binaries(clock).await?, ..DemoReport::default() };
    let directory = temporary_directory();
    let mut terminate = signal(SignalKind::terminate())?;
    let mut outcome = tokio::select! {
        outcome = start_and_run(&options, &directory, clock, &mut figures) => outcome.map(|()| 0),
        _ = tokio::signal::ctrl_c() => Ok(interrupted(clock)),
        _ = terminate.recv() => Ok(interrupted(clock)),
    };
    if let (Some(path), Ok(0)) = (&options.json, &outcome) {
        let text = serde_json::to_vec_pretty(&figures)?;
        std::fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))?;
    }
    if options.console && matches!(outcome, Ok(0)) {
        outcome = tokio::select! {
            _ = tokio::signal::ctrl_c() => Ok(0),
            _ = terminate.recv() => Ok(0),
            ended = console::run(&directory, clock) => ended.map(|()| 0),
        };
    }
    if options.keep && matches!(outcome, Ok(0)) {
        clock.print(&format!("the fleet is still running in {}", directory.display()));
        print_next_steps(&options, &directory)?;
        return outcome;
    }
    clean_up(&directory, clock).await?;
    if matches!(outcome, Ok(0)) {
        print_next_steps(&options, &directory)?;
    }
    outcome
}

fn interrupted(clock: Clock) -> u8 {
    clock.print("interrupted");
    130
}

async fn start_and_run(options: &Demo, directory: &Path, clock: Clock, figures: &mut DemoReport) -> Result<()> {
    let fleet = start(options, directory, clock, figures).await?;
    if fleet.is_outside() {
        return in_namespace::run_in_namespace(options, &fleet, clock, figures).await;
    }
    run_scenario(options, &fleet, clock, figures).await
}

/// The requested network mode, or the best one that the machine supports, and the reason.
fn choose_network_mode(requested: DemoNetworkMode) -> (NetworkMode, String) {
    match requested {
        DemoNetworkMode::Loopback => (NetworkMode::Loopback, "as requested".to_owned()),
        DemoNetworkMode::Netns => (NetworkMode::Netns, "as requested".to_owned()),
        DemoNetworkMode::Auto => match NetworkMode::Netns.check() {
            Ok(()) => (NetworkMode::Netns, "this machine allows network namespaces".to_owned()),
            Err(why) => (NetworkMode::Loopback, format!("{why:#}")),
        },
    }
}

async fn start(options: &Demo, directory: &Path, clock: Clock, figures: &mut DemoReport) -> Result<Fleet> {
    let mut file = FleetFile::parse(FLEET)?;
    let (ground, why) = choose_network_mode(options.ground);
    clock.print(&format!("ground {ground}: {why}"));
    (file.ground, figures.ground) = (ground, ground);
    let clusters: Vec<_> = file.clusters.iter().map(|cluster| cluster.name.as_str()).collect();
    clock.print(&format!("bringing up a hub of {} and the clusters {}", file.hub_nodes, clusters.join(" and ")));
    let began = clock.seconds();
    let request = UpRequest::new(file, directory, handle::find_binaries()?);
    let fleet = up(request, &|step| clock.print(step)).await?;
    figures.up_s = clock.seconds() - began;
    let processes = fleet.plan().processes().iter().filter(|process| process.kind != ProcessKind::Pause).count();
    clock.print(&format!("{processes} processes are ready; the mesh has converged"));
    Ok(fleet)
}

fn temporary_directory() -> PathBuf {
    block::registry().join("fleets").join(format!("demo-{:08x}", std::process::id()))
}

async fn clean_up(directory: &Path, clock: Clock) -> Result<()> {
    if !directory.exists() {
        return Ok(());
    }
    let downed = down::down(directory, &block::registry(), down::GRACE).await?;
    clock.print(&format!("cleaned up: {} processes stopped, {} removed", downed.ended, directory.display()));
    Ok(())
}

/// Prints the next steps. The executables that the demo ran with are named by their directory, so that the lines work
/// in any shell, whatever profile and target directory they were built with.
fn print_next_steps(options: &Demo, directory: &Path) -> Result<()> {
    let executable = fleet::executable::own_path()?;
    let binaries = executable.parent().context("the executable has no directory")?;
    let fleet = options.keep.then_some(directory);
    output::text(&next_steps(binaries, fleet))
}

fn next_steps(binaries: &Path, fleet: Option<&Path>) -> String {
    let mut lines = format!("\nNext steps:\n  export PATH=\"{}:$PATH\"\n", binaries.display());
    match fleet {
        Some(directory) => lines.push_str(&format!("  export ISTHMUS_FLEET={}\n", directory.display())),
        None => lines.push_str("  hubctl sample two-clusters | hubctl fleet up -f -\n"),
    }
    for line in [
        "fleet status",
        "fleet call east/web http://reviews.default.svc.clusterset.local:9080/hello",
        "fleet exec east/web -- curl -s http://reviews.default.svc.clusterset.local:9080/hello",
        "explain --from east/web --to http://reviews.default.svc.clusterset.local:9080",
        "dashboard",
        "fleet kill west/gateway-1",
        "check",
        "fleet start west/gateway-1",
        "fleet down",
    ] {
        lines.push_str(&format!("  hubctl {line}\n"));
    }
    lines
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::cli::Cli;

    #[test]
    fn the_next_steps_name_existing_commands_and_need_no_checkout() {
        let text = next_steps(Path::new("/t/debug"), None);
        assert!(text.contains("  export PATH=\"/t/debug:$PATH\"\n"), "{text}");
        let commands: Vec<_> = text.split("  hubctl ").skip(1).flat_map(|line| line.split(" | hubctl ")).collect();
        assert_eq!(commands[..2], ["sample two-clusters", "fleet up -f -\n"]);
        for line in commands {
            let words = std::iter::once("hubctl").chain(line.split_whitespace());
            Cli::try_parse_from(words).unwrap_or_else(|error| panic!("hubctl {line}: {error}"));
        }
        let kept = next_steps(Path::new("/t/debug"), Some(Path::new("/tmp/f")));
        assert!(kept.contains("  export ISTHMUS_FLEET=/tmp/f\n") && !kept.contains("fleet up"), "{kept}");
    }
}
