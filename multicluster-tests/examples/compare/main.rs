//! `cargo compare`: Isthmus beside Envoy, in alternated rounds of one run. docs/benchmarks.md has the method and the results.

#![expect(clippy::expect_used, clippy::panic, reason = "whatever fails here is a failed measurement")]

mod agent_load;
mod api_server;
mod arguments;
mod cost;
mod databases;
mod delayed_links;
mod distance;
mod dns_shim;
mod envoy;
mod fast_link;
mod incidents;
mod ingress;
mod instructions;
mod limits;
mod load;
mod open_loop;
mod overview;
mod pair;
mod plot;
mod programs;
mod ratios;
mod report;
mod requests;
mod rounds;
mod route_objects;
mod routes;
mod setup;
mod sites;
mod stalls;
mod tokens;
mod tracing;
mod unmeshed;
mod usage;
mod wan_link;

use std::path::PathBuf;
use std::process::{Command, ExitCode};

use clap::Parser;
use multicluster_tests::{PROGRAMS_VARIABLE, Scenario, step, with_netns_fleet};
use telemetry::WORKERS_VARIABLE;

use arguments::{Arguments, Part};
use setup::EnvoySetup;

/// Set for the process that measures one part.
const PART_VARIABLE: &str = "ISTHMUS_COMPARE_PART";

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    if let Ok(name) = std::env::var(PART_VARIABLE) {
        measure(*arguments.parts.iter().find(|part| part.name() == name).expect("one of the parts"), &arguments);
        return ExitCode::SUCCESS;
    }
    if let Some(part) = arguments.parts.iter().find(|part| arguments.quick && !part.measures_only_proxies()) {
        eprintln!("error: --quick does not optimise the programs that `{}` measures", part.name());
        eprintln!("hint: measure this part without --quick");
        return ExitCode::FAILURE;
    }
    multicluster_tests::require_netns();
    step("tools");
    setup::prepare(&arguments);
    let programs = std::env::var_os(PROGRAMS_VARIABLE).map_or_else(|| programs::build_for(&arguments), PathBuf::from);
    for part in &arguments.parts {
        let wrapped = (*part == Part::Instructions).then(|| instructions::under_callgrind(&programs));
        // A process of its own, whose environment the fleet inherits. Fleets on loopback get a network without the machine's
        // firewall rules.
        let status = Command::new("unshare")
            .args(part.runs_on_loopback().then_some("--net"))
            .arg(std::env::current_exe().expect("the path of this"))
            .args(std::env::args_os().skip(1))
            .env(PART_VARIABLE, part.name())
            .env(PROGRAMS_VARIABLE, wrapped.as_ref().map_or(programs.as_path(), |wrapped| wrapped.path()))
            .env(programs::BUILD_VARIABLE, programs.file_name().unwrap_or_default())
            .env(WORKERS_VARIABLE, arguments.workers.to_string())
            .status();
        if !status.expect("it starts").success() {
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}

fn measure(part: Part, arguments: &Arguments) {
    std::fs::create_dir_all(arguments.output()).expect("the directory for the results");
    let runtime = || tokio::runtime::Runtime::new().expect("a runtime");
    match part {
        Part::Agent => runtime().block_on(agent_load::measure(arguments)).publish(part, arguments),
        Part::Cost => runtime().block_on(cost::measure(arguments)).publish(part, arguments),
        Part::Ingress => runtime().block_on(ingress::measure(arguments)).publish(part, arguments),
        Part::Routes => runtime().block_on(routes::measure(arguments)).publish(part, arguments),
        Part::Limits => runtime().block_on(limits::measure(arguments)).publish(part, arguments),
        Part::Incidents => {
            let arguments = &arguments.lasting_at_least(incidents::SECONDS_MIN);
            runtime().block_on(incidents::measure(arguments)).publish(part, arguments);
        }
        Part::Stalls => {
            let arguments = &arguments.lasting_at_least(stalls::SECONDS_MIN);
            stalls::measure(arguments).publish(part, arguments);
        }
        Part::Sites => sites::measure(arguments).publish(part, arguments),
        _ => measure_on_common_fleet(part, arguments),
    }
}

fn measure_on_common_fleet(part: Part, arguments: &Arguments) {
    let files = setup::files();
    let fleet = setup::fleet(files.path(), part);
    let measure = async |scenario: &Scenario| {
        let report = match part {
            Part::Pair => pair::measure(&EnvoySetup::new(scenario, arguments).await, arguments).await,
            Part::Wan => wan_link::measure(&EnvoySetup::new(scenario, arguments).await, arguments).await,
            Part::Distance => distance::measure(&EnvoySetup::new(scenario, arguments).await, arguments).await,
            Part::Databases => databases::measure(scenario, arguments).await,
            Part::Fast => fast_link::measure(&EnvoySetup::new(scenario, arguments).await, arguments).await,
            Part::Unmeshed => unmeshed::measure(scenario, arguments).await,
            Part::Zones => delayed_links::measure_zones(&EnvoySetup::new(scenario, arguments).await, arguments).await,
            Part::Long => {
                delayed_links::measure_long_link(&EnvoySetup::new(scenario, arguments).await, arguments).await
            }
            Part::Dns => dns_shim::measure(scenario, arguments).await,
            Part::Instructions => instructions::measure(scenario, arguments).await,
            Part::Agent
            | Part::Cost
            | Part::Ingress
            | Part::Routes
            | Part::Incidents
            | Part::Limits
            | Part::Sites
            | Part::Stalls => {
                unreachable!("they start their own fleets")
            }
        };
        report.publish(part, arguments);
    };
    with_netns_fleet(&fleet, measure);
}
