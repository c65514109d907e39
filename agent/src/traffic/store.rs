//! The last 15 minutes of all reports, in bounded memory. Pure; times are Unix seconds and never go back.
//!
//! **Invariant:** only the namespace that uses the most memory loses reports early. A namespace that stays within an
//! equal share of the budget therefore keeps its whole history, whatever the others send.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use admin_api::live::{
    AgentHistory, AgentTraffic, Counts, EdgeCounts, EdgeKey, HISTORY_SECONDS, Observer, Peer, STEP_SECONDS, StepCounts,
};
use mesh::CollectTree as _;

use super::pace::Pace;
use super::tenant::{FINE_SECONDS, Tenant, step_of};

/// The memory for all namespaces, in bytes.
pub(super) const BUDGET: usize = 24 * 1024 * 1024;
/// The most edges of one namespace. It bounds the work and the memory of a query.
const EDGES_MAX: usize = 25_000;

pub(super) struct Store {
    tenants: BTreeMap<String, Tenant>,
    budget: usize,
    /// The sum of the tenants' bytes.
    bytes: usize,
    started: u64,
    /// The step during which old reports were last added up and dropped.
    advanced: u64,
    pace: Pace,
}

/// What the history takes from the rows of an edge.
#[derive(Clone, Copy)]
enum Part {
    Nothing,
    Mtls,
    Plain,
    Unconnected,
    Denials,
}

impl Store {
    pub(super) fn new(now: u64, budget: usize) -> Self {
        Self { tenants: BTreeMap::new(), budget, bytes: 0, started: now, advanced: 0, pace: Pace::new() }
    }

    #[cfg(test)]
    pub(super) fn bytes(&self) -> usize {
        self.tenants.values().map(Tenant::bytes).sum()
    }

    /// The time that proxies should leave between their reports.
    pub(super) fn report_seconds(&self) -> u64 {
        self.pace.seconds()
    }

    /// Adds a report from a proxy of this namespace.
    pub(super) fn record(&mut self, namespace: &str, edges: impl Iterator<Item = EdgeCounts>, now: u64) {
        self.advance(now);
        self.pace.count_report();
        let before = self.tenants.get(namespace).map_or(0, Tenant::bytes);
        let tenant = self.tenants.entry(namespace.to_owned()).or_default();
        tenant.record(edges, now);
        while tenant.edge_count() > EDGES_MAX && !tenant.is_empty() {
            tenant.drop_oldest();
        }
        self.bytes = self.bytes - before + tenant.bytes();
        while self.bytes > self.budget {
            let all = self.tenants.values_mut().filter(|tenant| !tenant.is_empty());
            let Some(largest) = all.max_by_key(|tenant| tenant.bytes()) else { break };
            self.bytes -= largest.bytes();
            largest.drop_oldest();
            self.bytes += largest.bytes();
        }
    }

    fn advance(&mut self, now: u64) {
        if std::mem::replace(&mut self.advanced, step_of(now)) != step_of(now) {
            self.pace.end_step();
            self.tenants.values_mut().for_each(|tenant| tenant.advance(now));
            self.tenants.retain(|_, tenant| !tenant.is_empty() || tenant.dropped_before + HISTORY_SECONDS > now);
            self.bytes = self.tenants.values().map(Tenant::bytes).sum();
        }
    }

    /// The sum of each edge during about the last `window` seconds.
    pub(super) fn traffic(&mut self, window: u64, now: u64) -> AgentTraffic {
        self.advance(now);
        let times = self.times_of(window, now);
        // The first step begins before the store does.
        let rows = if times.start == self.started { step_of(times.start)..times.end } else { times.clone() };
        let mut edges = Vec::new();
        for tenant in self.tenants.values() {
            let mut sums = vec![Counts::default(); tenant.id_limit()];
            tenant.visit(&rows, |_, id, counts| sums[id].add(counts));
            let all = tenant.edges().map(|(id, edge)| EdgeCounts { edge, counts: std::mem::take(&mut sums[id]) });
            edges.extend(all.filter(|edge| !edge.counts.is_empty()));
        }
        let seconds = (times.end - times.start).max(self.report_seconds());
        AgentTraffic { seconds, edges, truncated: self.truncated(times.start) }
    }

    /// Complete seconds, as many as make a whole number of reports from each proxy. A long window starts with a step.
    fn times_of(&self, window: u64, now: u64) -> Range<u64> {
        let interval = self.report_seconds();
        let window = window.clamp(1, HISTORY_SECONDS).next_multiple_of(interval);
        let start = now.saturating_sub(window);
        let start = if window > FINE_SECONDS { step_of(start) } else { start };
        if start <= self.started { self.started..now } else { start..now - (now - start) % interval }
    }

    /// The complete steps of one service, or of all traffic.
    pub(super) fn history(&mut self, service: Option<&str>, now: u64) -> AgentHistory {
        self.advance(now);
        let times = step_of(now.saturating_sub(HISTORY_SECONDS).max(self.started))..step_of(now);
        let starts = times.clone().step_by(STEP_SECONDS as usize);
        let mut steps: Vec<_> = starts.map(|time| StepCounts { time, ..StepCounts::default() }).collect();
        let is_wanted = |edge: &EdgeKey| service.is_none_or(|service| edge.service == service);
        let all = self.tenants.values().flat_map(Tenant::edges).map(|(_, edge)| edge).filter(is_wanted);
        let plain_servers: BTreeSet<Peer> = all
            .filter(|edge| edge.observer == Observer::Server && !edge.mtls)
            .map(|edge| edge.destination)
            .collect_tree();
        for tenant in self.tenants.values() {
            let mut parts = vec![Part::Nothing; tenant.id_limit()];
            let wanted = tenant.edges().filter(|(_, edge)| is_wanted(edge));
            wanted.for_each(|(id, edge)| parts[id] = part_of(&edge, &plain_servers));
            if parts.iter().all(|part| matches!(part, Part::Nothing)) {
                continue;
            }
            tenant.visit(&times, |time, id, counts| {
                let step = &mut steps[((time - times.start) / STEP_SECONDS) as usize];
                match parts[id] {
                    Part::Nothing => {}
                    Part::Mtls => step.mtls.add(counts),
                    Part::Plain => step.plain.add(counts),
                    Part::Unconnected => {
                        step.plain.add(counts);
                        step.unconnected = step.unconnected.saturating_add(counts.attempts());
                    }
                    Part::Denials => step.mtls.denied = step.mtls.denied.saturating_add(counts.denied),
                }
            });
        }
        AgentHistory { steps, truncated: self.truncated(times.start) }
    }

    fn truncated(&self, since: u64) -> Vec<String> {
        let truncated = self.tenants.iter().filter(|(_, tenant)| tenant.dropped_before > since);
        truncated.map(|(namespace, _)| namespace.clone()).collect()
    }
}

/// Clients count what has mutual TLS, and servers count plain text, so that each request counts once.
fn part_of(edge: &EdgeKey, plain_servers: &BTreeSet<Peer>) -> Part {
    match (edge.observer, edge.mtls) {
        (Observer::Gateway, _) => Part::Nothing,
        (Observer::Client, true) if edge.plain_hop => Part::Plain,
        (Observer::Client, true) => Part::Mtls,
        (Observer::Client, false) if edge.unconnected => Part::Unconnected,
        (Observer::Client, false) if plain_servers.contains(&edge.destination) => Part::Nothing,
        (Observer::Client | Observer::Server, false) => Part::Plain,
        (Observer::Server, true) => Part::Denials,
    }
}
