//! What one change costs the agent, and istiod on the same API server.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use multicluster_tests::{Scenario, step};
use tokio::time::sleep;

use super::cluster::{Change, Cluster};
use super::control_plane::ControlPlane;
use crate::api_server::{ApiServer, Connection};
use crate::arguments::Arguments;
use crate::report::{Table, rounded};
use crate::usage::{self, Profile};

const CASES: [&str; 6] = ["start", "endpoint", "route", "policy", "webhook", "bulk apply"];
const LONG_RUN: &str = "memory over 10,000 changes";
const EXPORTED: &str = "every Service exported";
const HTTP_ROUTES: &str = "HTTPRoutes of Services";
/// Longer than either control plane waits for further changes, so that each change is handled alone.
const CHANGE_INTERVAL: Duration = Duration::from_millis(500);
/// Longer than the agent defers analysis and status after a change of configuration, with up to 1,000 Services.
const STATUS_DELAY: Duration = Duration::from_secs(11);
/// The same for a larger cluster.
const ANALYSIS_DELAY: Duration = Duration::from_secs(31);
const REVIEWS: usize = 150;
const BULK_OBJECTS: usize = 300;

#[derive(Clone, Copy)]
struct Layout {
    cluster: Cluster,
    proxies: usize,
}

struct Tables {
    cpu: Table,
    footprint: Table,
    long_run: Table,
    details: Table,
}

struct Measurement<'a> {
    arguments: &'a Arguments,
    layout: Layout,
    api: Connection,
    /// The agent, and then istiod if it runs.
    planes: Vec<ControlPlane>,
    /// How many changes have been made.
    changes: usize,
}

/// The CPU time of each control plane at one moment.
struct Reading {
    at: Instant,
    cpu_ms: Vec<f64>,
}

pub(super) async fn measure(arguments: &Arguments) -> Vec<Table> {
    let mut tables = Tables {
        cpu: Table::new("CPU for one change or object, ms"),
        footprint: Table::new("start-up and resident memory"),
        long_run: Table::new("resident MiB after this many changes"),
        details: Table::detail("details"),
    };
    let layouts = Layout::all(arguments.services.into());
    for layout in layouts.iter().filter(|layout| CASES.iter().any(|case| arguments.wants(&layout.case(case)))) {
        Box::pin(layout.run(arguments, async |it, _| it.cases(&mut tables).await)).await;
    }
    if arguments.wants(LONG_RUN) {
        Box::pin(layouts[0].run(arguments, async |it, _| it.long_run(&mut tables.long_run).await)).await;
    }
    if arguments.wants(EXPORTED) {
        Box::pin(layouts[0].run(arguments, async |it, _| it.exported(&mut tables.details).await)).await;
    }
    let sizes = layouts.iter().filter(|it| it.cluster.namespaces == 1 && it.proxies == 1);
    let case = |layout: &Layout| format!("{} {HTTP_ROUTES}", rounded(layout.cluster.configured() as f64));
    for layout in sizes.filter(|it| arguments.wants(&case(it))) {
        Box::pin(layout.run(arguments, async |it, server| it.http_routes(server, &mut tables.details).await)).await;
    }
    vec![tables.cpu, tables.footprint, tables.long_run, tables.details]
}

impl Layout {
    fn all(services: usize) -> Vec<Self> {
        let sizes = [services, 10 * services].into_iter();
        let clusters = sizes.flat_map(|services| [1, 100].map(|namespaces| Cluster { services, namespaces }));
        clusters.flat_map(|cluster| [1, 100].map(|proxies| Self { cluster, proxies })).collect()
    }

    /// The name of a case or a row, such as `1,000 Services, 1 namespace, 100 proxies: route`.
    fn case(self, what: &str) -> String {
        let count = |number, one, many| format!("{number} {}", if number == 1 { one } else { many });
        let services = rounded(self.cluster.services as f64);
        let namespaces = count(self.cluster.namespaces, "namespace", "namespaces");
        format!("{services} Services, {namespaces}, {}: {what}", count(self.proxies, "proxy", "proxies"))
    }

    async fn run(self, arguments: &Arguments, work: impl AsyncFnOnce(&mut Measurement<'_>, &ApiServer<'_>)) {
        step(&self.case("API server"));
        let scenario = &Scenario::up(super::FLEET).await;
        // Early, so that its lease at the hub expires while the cluster is populated.
        scenario.ok(&["fleet", "kill", "east/agent"]).await;
        let server = &ApiServer::start(scenario).await;
        super::prepare(server);
        self.cluster.populate_and_configure(server);
        let api = server.connect().await;
        step(&self.case("agent"));
        let mut planes = vec![ControlPlane::agent(scenario, server, self.proxies).await];
        if let Some(program) = &arguments.istiod {
            planes[0].until_idle().await;
            step(&self.case("istiod"));
            planes.push(ControlPlane::istiod(scenario, server, self.proxies, program).await);
        }
        let mut measurement = Measurement { arguments, layout: self, api, planes, changes: 0 };
        measurement.settle(STATUS_DELAY).await;
        work(&mut measurement, server).await;
    }
}

impl Measurement<'_> {
    async fn cases(&mut self, tables: &mut Tables) {
        self.note(&mut tables.footprint, "ready after, s", &self.each(|it| it.start_time.as_secs_f64()));
        self.note(&mut tables.footprint, "CPU until idle, s", &self.each(|it| it.cpu_ms() / 1e3));
        self.note(&mut tables.footprint, "MiB at the start", &self.resident_mib());
        for round in 1..=self.arguments.rounds {
            self.round(round, tables).await;
        }
        self.note(&mut tables.footprint, "MiB afterwards", &self.resident_mib());
        self.note(&mut tables.details, "peak MiB", &self.each(|it| usage::peak_resident_mib(&it.process)));
        if self.wants("bulk apply") {
            self.bulk_apply(&mut tables.details).await;
        }
    }

    async fn round(&mut self, round: u32, tables: &mut Tables) {
        let idle = self.idle_ms_per_second(round).await;
        self.note(&mut tables.details, "idle, CPU ms per s", &idle);
        for change in Change::ALL {
            if !self.wants(change.name()) {
                continue;
            }
            let _profile = self.begin(change.name(), round);
            let before = self.read();
            let count = self.repeat(change).await;
            let after = self.read();
            self.note(&mut tables.cpu, change.name(), &after.cost_since(&before, &idle, count));
            let with_idle = after.cost_since(&before, &self.each(|_| 0.0), count);
            self.note(&mut tables.details, &format!("{} with idle CPU, ms", change.name()), &with_idle);
        }
        if self.wants("webhook") {
            let _profile = self.begin("webhook", round);
            self.webhook(&idle, tables).await;
        }
    }

    /// Makes single changes, and waits for the deferred work. Returns their number.
    async fn repeat(&mut self, change: Change) -> usize {
        let count = 2 * self.arguments.seconds as usize;
        for _ in 0..count {
            tokio::join!(self.change_for_all(change), sleep(CHANGE_INTERVAL));
        }
        // The agent's pauses grow with the duration of its work.
        let is_late = self.layout.cluster.services > 1000;
        self.settle(if is_late { ANALYSIS_DELAY } else { STATUS_DELAY }).await;
        count
    }

    /// Only the agent reads ServiceExports, so istiod is left out.
    async fn exported(&mut self, table: &mut Table) {
        for request in self.layout.cluster.exports() {
            self.api.send(request).await;
        }
        self.agent_cost(Change::Endpoint, &format!("endpoint with {EXPORTED}"), table).await;
    }

    async fn http_routes(&mut self, server: &ApiServer<'_>, table: &mut Table) {
        self.planes.truncate(1);
        self.layout.cluster.add_http_routes(server).await;
        self.agent_cost(Change::HttpRoute, Change::HttpRoute.name(), table).await;
    }

    async fn agent_cost(&mut self, change: Change, case: &str, table: &mut Table) {
        self.settle(ANALYSIS_DELAY).await;
        for round in 1..=self.arguments.rounds {
            let idle = self.idle_ms_per_second(round).await;
            let _profile = self.begin(case, round);
            let before = self.read();
            let count = self.repeat(change).await;
            self.note(table, &format!("{case}, CPU ms"), &self.read().cost_since(&before, &idle, count)[..1]);
        }
    }

    async fn idle_ms_per_second(&self, round: u32) -> Vec<f64> {
        let _profile = self.begin("idle", round);
        let before = self.read();
        sleep(Duration::from_secs(self.arguments.seconds)).await;
        self.read().cost_since(&before, &self.each(|_| 0.0), self.arguments.seconds as usize)
    }

    /// Each object comes from a different user, so that no limit per user saves the agent an analysis.
    async fn webhook(&self, idle: &[f64], tables: &mut Tables) {
        let mut costs = Vec::new();
        let mut skipped = Vec::new();
        for (index, plane) in self.planes.iter().enumerate() {
            let before = self.read();
            let mut analysed = 0;
            for (number, object) in self.layout.cluster.objects_with_findings().take(REVIEWS).enumerate() {
                analysed += usize::from(plane.review(&object, &format!("user-{number}")).await);
            }
            plane.until_idle().await;
            costs.push(self.read().cost_since(&before, idle, REVIEWS)[index]);
            skipped.push((REVIEWS - analysed) as f64);
        }
        self.note(&mut tables.cpu, "webhook", &costs);
        // istiod's webhook never analyses.
        self.note(&mut tables.details, &format!("webhook: not analysed, of {REVIEWS}"), &skipped[..1]);
    }

    /// One user's objects are reviewed and stored one after the other, as by `kubectl apply`.
    async fn bulk_apply(&self, table: &mut Table) {
        let _profile = self.begin("bulk apply", 1);
        let began = Instant::now();
        let mut skipped = 0;
        for object in self.layout.cluster.objects_with_findings().take(BULK_OBJECTS) {
            skipped += u32::from(!self.planes[0].review(&object, "bulk").await);
            self.api.send(object.create()).await;
        }
        self.note(table, &format!("bulk apply: not analysed, of {BULK_OBJECTS}"), &[skipped.into()]);
        self.note(table, "bulk apply, s", &[began.elapsed().as_secs_f64()]);
    }

    /// Changes the objects of all configured Services in turn, as fast as the API server accepts the writes.
    async fn long_run(&mut self, table: &mut Table) {
        let _profile = self.begin(LONG_RUN, 1);
        self.note(table, "0", &self.resident_mib());
        for stage in (2000..=10_000).step_by(2000) {
            let kinds = Change::ALL.len();
            while self.changes < stage - kinds {
                let service = self.changes / kinds % self.layout.cluster.configured();
                self.change(Change::ALL[self.changes % kinds], service).await;
            }
            for change in Change::ALL {
                self.change_for_all(change).await;
            }
            self.settle(STATUS_DELAY).await;
            self.note(table, &rounded(stage as f64), &self.resident_mib());
        }
    }

    /// Makes a change that affects every proxy, and waits until all have it.
    async fn change_for_all(&mut self, change: Change) {
        let marker = self.change(change, 0).await;
        for plane in &mut self.planes {
            plane.until_arrived(&marker, self.layout.proxies).await;
        }
    }

    async fn change(&mut self, change: Change, service: usize) -> String {
        self.changes += 1;
        let marker = change.marker(self.changes);
        self.api.send(self.layout.cluster.change(change, service, &marker)).await;
        marker
    }

    /// Lets deferred work begin, and waits until it has ended.
    async fn settle(&self, delay: Duration) {
        sleep(delay).await;
        join_all(self.planes.iter().map(ControlPlane::until_idle)).await;
    }

    fn wants(&self, case: &str) -> bool {
        self.arguments.wants(&self.layout.case(case))
    }

    /// Announces a case, and profiles the agent if that is wanted.
    fn begin(&self, case: &str, round: u32) -> Option<Profile> {
        let case = self.layout.case(case);
        let agent = std::slice::from_ref(&self.planes[0].process);
        step(&case);
        (self.arguments.profile && round == 1).then(|| Profile::start(agent, &self.arguments.output(), &case))?
    }

    fn note(&self, table: &mut Table, column: &str, values: &[f64]) {
        for (plane, value) in self.planes.iter().zip(values) {
            step(&format!("  {}: {column}: {}", plane.process.0, rounded(*value)));
            table.add(&self.layout.case(&plane.process.0), column, *value);
        }
    }

    fn read(&self) -> Reading {
        Reading { at: Instant::now(), cpu_ms: self.each(ControlPlane::cpu_ms) }
    }

    fn resident_mib(&self) -> Vec<f64> {
        self.each(|plane| usage::of(&plane.process).resident_mib)
    }

    fn each(&self, value: impl Fn(&ControlPlane) -> f64) -> Vec<f64> {
        self.planes.iter().map(value).collect()
    }
}

impl Reading {
    /// CPU milliseconds for each of `count` events, without the milliseconds per second that an `idle` process uses.
    fn cost_since(&self, before: &Self, idle: &[f64], count: usize) -> Vec<f64> {
        let seconds = (self.at - before.at).as_secs_f64();
        let used = self.cpu_ms.iter().zip(&before.cpu_ms).map(|(after, before)| after - before);
        used.zip(idle).map(|(used, idle)| (used - idle * seconds) / count as f64).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cost_excludes_what_each_process_uses_when_idle() {
        let before = Reading { at: Instant::now(), cpu_ms: vec![1000.0, 5000.0] };
        let after = Reading { at: before.at + Duration::from_secs(10), cpu_ms: vec![1100.0, 5400.0] };
        assert_eq!(after.cost_since(&before, &[6.0, 2.0], 20), [2.0, 19.0]);
    }
}
