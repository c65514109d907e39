//! What the engine would decide and what it holds, for the debug pages. Nothing is sent.

use std::collections::BTreeMap;
use std::sync::Arc;

use admin_api::proxy::{Division, EndpointRow, PoolEntry, StreamRow};
use futures_util::future::join_all;
use mesh::request::{
    Condition, ConnectionFacts, EntryPoint, Health, RouteDecision, RouteOutcome, Strain, Target, condition,
    describe_distances, orders_by_distance,
};

use super::Outbound;
use super::context::{ExplainRequest, IngressKind, RequestContext};
use super::decide::RouteQuery;
use super::target_key::TargetKey;
use super::targets::judge::Judge;
use crate::transport::pool::peer::PeerConnection;

impl Outbound {
    /// The decision for a host and a port on the newest view, after demanding the service; what `explain` prints.
    pub async fn decide(&self, host: &str, port: u16) -> RouteDecision {
        self.0.decide_connection(&mut self.0.view(), host, port, &IngressKind::ExplicitHost(None)).await
    }

    /// The decision for a request, made as for a captured one: it goes to the host that its header names, if the mesh
    /// knows that. Nothing is sent.
    pub async fn explain(&self, question: &ExplainRequest) -> RouteDecision {
        let http = question.http("http");
        let (connection, entry) = (ConnectionFacts::default(), EntryPoint::Workload);
        let view = &mut self.0.view();
        let host = self.0.host(view, &question.named_host());
        let query = RouteQuery { host, port: question.port, http: Some(http), connection, claims: None, entry };
        self.0.decide_by_host(view, query, &question.host).await
    }

    /// The decision at a port of a gateway; `http` tells whether it reads requests there or relays bytes.
    pub async fn explain_at_gateway(
        &self,
        question: &ExplainRequest,
        context: RequestContext,
        http: bool,
    ) -> RouteDecision {
        let ingress = IngressKind::Gateway(Arc::new(context));
        let http = http.then(|| question.http(ingress.scheme()));
        let (connection, entry) = (ingress.facts(), ingress.entry());
        let view = &mut self.0.view();
        let host = self.0.host(view, &if http.is_some() { question.named_host() } else { question.host.clone() });
        self.0
            .decide(view, &RouteQuery { host, port: ingress.port(), http, connection, claims: ingress.claims(), entry })
            .await
    }

    /// The decision for an opaque connection, of which only the SNI is read.
    pub async fn explain_connection(&self, question: &ExplainRequest) -> RouteDecision {
        self.explain_flow(question, ConnectionFacts { sni: question.sni.as_deref(), ..ConnectionFacts::default() })
            .await
    }

    /// The decision for a UDP flow.
    pub async fn explain_datagrams(&self, question: &ExplainRequest) -> RouteDecision {
        self.explain_flow(question, ConnectionFacts { udp: true, ..ConnectionFacts::default() }).await
    }

    async fn explain_flow(&self, question: &ExplainRequest, connection: ConnectionFacts<'_>) -> RouteDecision {
        let view = &mut self.0.view();
        let (host, entry) = (self.0.host(view, &question.host), EntryPoint::Workload);
        let query = RouteQuery { host, port: question.port, http: None, connection, claims: None, entry };
        self.0.decide(view, &query).await
    }

    /// The endpoints in use: those that are busy, not in good condition, or have an ejection history.
    pub fn endpoints(&self) -> Vec<EndpointRow> {
        let now = std::time::Instant::now();
        let judge = |key: &TargetKey, health: &Health| condition(self.0.evidence(key, health), now);
        let mut notable = self.0.health.all();
        notable.retain(|(key, health)| health.active > 0 || judge(key, health) != Condition::Good);
        let mut busy: BTreeMap<TargetKey, u32> =
            notable.into_iter().map(|(key, health)| (key, health.active)).collect();

        let row = |service: String, key: &TargetKey, active, ejected, ejections| {
            let condition = judge(key, &self.0.health.get(key));
            EndpointRow {
                service,
                endpoint: key.to_string(),
                active,
                ejected,
                ejections,
                backing_off: condition.obstacle().is_some(),
                condition: (condition != Condition::Good).then(|| condition.to_string()),
            }
        };
        let mut rows = Vec::new();
        for destination in self.0.destinations.all() {
            for (key, ejected, ejections) in destination.ejection_history() {
                let active = busy.remove(&key).unwrap_or(0);
                rows.push(row(destination.key.to_string(), &key, active, ejected, ejections));
            }
        }
        rows.extend(busy.iter().map(|(key, active)| row(String::new(), key, *active, false, 0)));
        rows.sort();
        rows
    }

    /// A sentence for each target of a decision that is not in good condition.
    pub(super) fn troubles(&self, decision: &RouteDecision) -> Vec<String> {
        let RouteOutcome::Forward { tiers } = &decision.outcome else { return Vec::new() };
        let destination = self.0.destinations.of(decision);
        let judge = Judge { engine: &self.0, decision, destination: &destination };
        let now = std::time::Instant::now();

        let keys = tiers.iter().flat_map(|tier| &tier.targets).filter_map(|target| TargetKey::of(decision, target));
        let describe = |key: TargetKey| {
            let condition = judge.target(&key, &self.0.health.get(&key), now);
            (condition != Condition::Good).then(|| format!("{key} is {condition}"))
        };
        keys.filter_map(describe).collect()
    }

    /// Sentences on the order of the clusters among which distance decides.
    pub(super) async fn distances(&self, decision: &RouteDecision) -> Vec<String> {
        let RouteOutcome::Forward { tiers } = &decision.outcome else { return Vec::new() };
        let Some(tier) = tiers.iter().find(|tier| orders_by_distance(decision, tier)) else { return Vec::new() };

        let gateways = &self.0.remote_dialer.gateways;
        join_all(tier.targets.iter().filter_map(Target::cluster).map(|it| gateways.until_reported(it))).await;
        let order = describe_distances(tier, &|cluster| gateways.round_trip(cluster));

        let strain = self.0.destinations.of(decision).spillover.distances().strain(std::time::Instant::now());
        let exception = strain.map(|strain| match strain {
            Strain::Failing => "the nearest clusters fail more calls than the others, so all share the calls for now",
            Strain::Slow => "the nearest clusters answer later than the others, so all share the calls for now",
        });
        [format!("calls to other clusters go to the nearest: {order}")]
            .into_iter()
            .chain(exception.map(str::to_owned))
            .collect()
    }

    /// How the requests of a decision are divided between clusters right now; `None` if they all stay in this one.
    pub fn division(&self, decision: &RouteDecision) -> Option<Division> {
        decision.cross_cluster.as_ref()?;
        let destination = self.0.destinations.of(decision);
        let local = destination.spillover.local_health(Judge { engine: &self.0, decision, destination: &destination });
        let (local, local_share) = local.unzip();
        Some(Division {
            local_share,
            local: local.map(Into::into),
            remote_under_way: destination.spillover.in_flight(),
            spill: destination.spillover.recent_spill(),
        })
    }

    /// The open streams of the whole proxy, in both directions.
    pub fn streams(&self) -> Vec<StreamRow> {
        self.0.config.recorder.live.open_streams()
    }

    /// The connections that are open, for the debug pages.
    pub fn pools(&self) -> Vec<PoolEntry> {
        let mut entries = Vec::new();
        let mut add = |kind: &str, to: String, path: String, active| {
            entries.push(PoolEntry { kind: kind.to_owned(), to, path, active });
        };
        let path = |connection: &PeerConnection| {
            connection.via.as_ref().map(|via| format!("{}:{}", via.source_gateway, via.path)).unwrap_or_default()
        };
        self.0.local.for_each(|key, _, active| add("local", key.address.to_string(), String::new(), active));
        self.0.opaque.for_each(|key, _, active| add("opaque", key.address.to_string(), String::new(), active));
        self.0.remote.for_each(|key, connection, active| {
            add("remote", format!("{} in {}", key.service, key.cluster), path(connection), active);
        });
        self.0
            .remote_dialer
            .gateways
            .for_each(|address, active| add("gateway", address.to_string(), String::new(), active));
        self.0.direct.for_each(|address, active| add("direct", address.to_string(), String::new(), active));
        entries
    }
}
