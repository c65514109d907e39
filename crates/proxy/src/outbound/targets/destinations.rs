//! The state of each destination (service, subset, port): what is in flight, which endpoints are ejected, the round-robin
//! counter, hash rings, and when endpoints were first seen.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use foldhash::fast::RandomState;
use mesh::model::{OutlierDetection, ServiceName, TrafficPolicy, View};
use mesh::request::{HashRing, Outcome, Outliers, RouteDecision, RouteOutcome, Tier};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::spillover::Spillover;
use crate::outbound::TargetKey;
use crate::outbound::remote::group::RemoteGroup;
use crate::per_view::PerView;
use crate::policy::circuit_breaker::CircuitBreaker;
use crate::records::access::{Party, Server};
use crate::records::metrics::{MetricEvent, Metrics};
use crate::transport::health::HealthTable;
use crate::transport::pool::dial::RemoteKey;

/// Maximum number of destinations; beyond it, unused ones are dropped first.
const DESTINATIONS_MAX: usize = 2048;
/// A destination that is unused for this long, and has no state to keep, is dropped.
const UNUSED: Duration = Duration::from_secs(600);
/// Hash rings of one destination: one for each tier in use.
const HASH_RINGS_MAX: usize = 4;
/// Endpoints of one destination whose age or party is kept.
const ENDPOINTS_MAX: usize = 4096;

/// A destination as policies define it.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct DestinationKey {
    service: Option<ServiceName>,
    subset: String,
    port: u16,
    /// A TCP port with the same number is another one.
    udp: bool,
}

impl DestinationKey {
    fn of(decision: &RouteDecision) -> Self {
        let (subset, udp) = (decision.subset.clone().unwrap_or_default(), decision.protocol.is_udp());
        Self { service: decision.service.clone(), subset, port: decision.port, udp }
    }

    fn host(&self) -> String {
        self.service.as_ref().map(ToString::to_string).unwrap_or_default()
    }
}

/// `default/reviews v1 9080`, or `default/names 53/udp`.
impl std::fmt::Display for DestinationKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let subset = if self.subset.is_empty() { String::new() } else { format!(" {}", self.subset) };
        let udp = if self.udp { "/udp" } else { "" };
        write!(f, "{}{subset} {}{udp}", self.host(), self.port)
    }
}

/// The latest address of each pod or host, and the server there.
type Servers = Mutex<HashMap<String, (SocketAddr, Arc<Server>), RandomState>>;

/// One destination.
#[derive(Debug)]
pub(crate) struct Destination {
    pub(crate) key: DestinationKey,
    pub(crate) circuit_breaker: Arc<CircuitBreaker>,
    pub(crate) spillover: Spillover,
    /// Its servers negotiated HTTP/2 over TLS, so requests share connections.
    negotiated_http2: AtomicBool,
    ejections: Mutex<Ejections>,
    /// Locked before a group, which is locked before `ejections`.
    groups: Mutex<HashMap<RemoteKey, Arc<RemoteGroup>, RandomState>>,
    turn: AtomicU64,
    hash_rings: Mutex<Vec<(u64, Arc<HashRing>)>>,
    ages: Mutex<Ages>,
    /// What records say about its servers without a sidecar.
    unmeshed: PerView<(), Arc<Servers>>,
    used: Mutex<Instant>,
}

#[derive(Debug, Default)]
struct Ejections {
    outliers: Outliers<TargetKey>,
    rules: Option<OutlierDetection>,
}

/// What slow start needs.
#[derive(Debug, Default)]
struct Ages {
    first_seen: HashMap<TargetKey, Instant>,
    /// The latest of those times.
    newest: Option<Instant>,
    /// The targets that were recorded last.
    of_tiers: Option<Weak<[Tier]>>,
}

/// All destinations.
#[derive(Debug, Default)]
pub(crate) struct Destinations(Mutex<HashMap<DestinationKey, Arc<Destination>, RandomState>>);

impl Destinations {
    /// The destination of a decision.
    pub(crate) fn of(&self, decision: &RouteDecision) -> Arc<Destination> {
        let key = DestinationKey::of(decision);
        let mut all = self.0.lock();
        if let Some(known) = all.get(&key) {
            *known.used.lock() = Instant::now();
            return known.clone();
        }
        if all.len() >= DESTINATIONS_MAX {
            forget_oldest(&mut all);
        }
        let new = Arc::new(Destination::new(key.clone()));
        all.insert(key, new.clone());
        new
    }

    /// Every destination, for the debug pages.
    pub(crate) fn all(&self) -> Vec<Arc<Destination>> {
        self.0.lock().values().cloned().collect()
    }

    /// Drops unused destinations; called every few seconds.
    pub(crate) fn sweep(&self) {
        self.0.lock().retain(|_, known| {
            known.advance();
            Arc::strong_count(known) > 1
                || !known.circuit_breaker.is_idle()
                || known.has_ejection_history()
                || known.unused() < UNUSED
        });
    }
}

fn forget_oldest(all: &mut HashMap<DestinationKey, Arc<Destination>, RandomState>) {
    let idle = all.iter().filter(|(_, known)| Arc::strong_count(known) == 1 && known.circuit_breaker.is_idle());
    if let Some(oldest) = idle.max_by_key(|(_, known)| known.unused()).map(|(key, _)| key.clone()) {
        all.remove(&oldest);
    }
}

impl Destination {
    fn new(key: DestinationKey) -> Self {
        Self {
            key,
            circuit_breaker: Arc::default(),
            spillover: Spillover::default(),
            negotiated_http2: AtomicBool::new(false),
            ejections: Mutex::default(),
            turn: AtomicU64::new(rand::random::<u32>().into()),
            groups: Mutex::default(),
            hash_rings: Mutex::default(),
            ages: Mutex::default(),
            unmeshed: PerView::default(),
            used: Mutex::new(Instant::now()),
        }
    }

    /// A server without a sidecar, by its pod or host; its party is made once for each view.
    pub(crate) fn unmeshed_server(
        &self,
        view: &Arc<View>,
        (name, address): (&str, SocketAddr),
        make: impl FnOnce() -> Party,
    ) -> Arc<Server> {
        let servers = self.unmeshed.get(view, &(), Arc::default);
        let mut servers = servers.lock();
        let party = match servers.get(name) {
            Some((at, known)) if *at == address => return Arc::clone(known),
            Some((_, known)) => known.party.clone(),
            None => make(),
        };
        // Clients choose the hosts of a ServiceEntry with a wildcard.
        if servers.len() >= ENDPOINTS_MAX {
            servers.clear();
        }
        let server = Server::at(address, party);
        servers.insert(name.to_owned(), (address, Arc::clone(&server)));
        server
    }

    fn unused(&self) -> Duration {
        self.used.lock().elapsed()
    }

    fn has_ejection_history(&self) -> bool {
        !self.ejections.lock().outliers.is_empty()
    }

    /// The group that a key names, or to which its pod belongs.
    pub(crate) fn group(&self, key: &RemoteKey, table: &HealthTable<TargetKey>) -> Arc<RemoteGroup> {
        let mut groups = self.groups.lock();
        if let Some(known) = groups.get(key) {
            return Arc::clone(known);
        }
        let new = |key: &RemoteKey| Arc::new(RemoteGroup::new(key.clone(), table.clone()));
        Arc::clone(groups.entry(RemoteKey { pod: None, ..key.clone() }).or_insert_with_key(new))
    }

    fn advance(&self) {
        let is_ejected = |key: &TargetKey| self.ejections.lock().outliers.is_ejected(key, Instant::now().into_std());
        self.groups.lock().retain(|_, group| group.sweep(is_ejected) || Arc::strong_count(group) > 1);
        let mut ejections = self.ejections.lock();
        let Ejections { outliers, rules } = &mut *ejections;
        if let Some(rules) = rules {
            outliers.advance(rules, Instant::now().into_std());
        }
    }

    /// Whether its servers last negotiated HTTP/2.
    pub(crate) fn negotiated_http2(&self) -> bool {
        self.negotiated_http2.load(Ordering::Relaxed)
    }

    /// Records what a server negotiated.
    pub(crate) fn set_negotiated_http2(&self, http2: bool) {
        self.negotiated_http2.store(http2, Ordering::Relaxed);
    }

    /// The next value of the round-robin counter.
    pub(crate) fn turn(&self) -> u64 {
        self.turn.fetch_add(1, Ordering::Relaxed)
    }

    /// Whether an endpoint is ejected: only while the policy has the settings that ejected it. Endpoints without requests
    /// have no outcomes by which [`Self::observe`] would notice a change.
    pub(crate) fn is_ejected(&self, decision: &RouteDecision, key: &TargetKey) -> bool {
        decision.policy.outlier.is_some() && {
            let ejections = self.ejections.lock();
            ejections.rules == decision.policy.outlier && ejections.outliers.is_ejected(key, Instant::now().into_std())
        }
    }

    /// Whether any endpoint is ejected.
    pub(crate) fn has_ejected(&self, decision: &RouteDecision) -> bool {
        decision.policy.outlier.is_some()
            && self.ejections.lock().outliers.iter(Instant::now().into_std()).any(|(_, is_ejected, _)| is_ejected)
    }

    /// Reports the outcome of an attempt at an endpoint to outlier detection.
    pub(crate) fn observe(&self, policy: &OutlierContext, key: &TargetKey, outcome: Outcome, metrics: &Metrics) {
        let mut ejections = self.ejections.lock();
        let Ejections { outliers, rules } = &mut *ejections;
        if *rules != policy.rules.outlier {
            rules.clone_from(&policy.rules.outlier);
            *outliers = Outliers::default();
        }
        let Some(rules) = rules else { return };
        let now = Instant::now().into_std();
        if let Some(detector) = outliers.observe(rules, key, outcome, policy.targets, now) {
            drop(ejections);
            tracing::info!(destination = %self.key, endpoint = %key, detector = detector.as_str(), "an endpoint was ejected");
            metrics.policy_event(MetricEvent::Ejected(detector.as_str()), &self.key.host());
        }
    }

    /// Every endpoint with an ejection history, whether it is ejected, and how often it was.
    pub(crate) fn ejection_history(&self) -> Vec<(TargetKey, bool, u32)> {
        let ejections = self.ejections.lock();
        let now = Instant::now().into_std();
        ejections.outliers.iter(now).map(|(key, ejected, times)| (key.clone(), ejected, times)).collect()
    }

    /// How long ago an endpoint was first seen. Those that existed when the destination was first used are not new.
    pub(crate) fn age(&self, decision: &RouteDecision, key: &TargetKey) -> Option<Duration> {
        decision.policy.warmup.as_ref()?;
        self.ages.lock().first_seen.get(key).map(Instant::elapsed)
    }

    /// Whether any endpoint is in its slow start.
    pub(crate) fn is_warming(&self, decision: &RouteDecision) -> bool {
        let Some(warmup) = &decision.policy.warmup else { return false };
        self.ages.lock().newest.is_some_and(|newest| newest.elapsed() < warmup.duration)
    }

    /// Records new endpoints, for slow start.
    pub(crate) fn track_new_endpoints(&self, decision: &RouteDecision, keys: impl Iterator<Item = TargetKey>) {
        let Some(warmup) = &decision.policy.warmup else { return };
        let RouteOutcome::Forward { tiers } = &decision.outcome else { return };
        let Ages { first_seen, newest, of_tiers } = &mut *self.ages.lock();
        if of_tiers.replace(Arc::downgrade(tiers)).is_some_and(|last| last.ptr_eq(&Arc::downgrade(tiers))) {
            return;
        }
        let now = Instant::now();
        let first = first_seen.is_empty();
        let birth = if first { now.checked_sub(warmup.duration).unwrap_or(now) } else { now };
        let with_birth = |key| {
            let birth = first_seen.get(&key).copied().unwrap_or(birth);
            (key, birth)
        };
        *first_seen = keys.take(ENDPOINTS_MAX).map(with_birth).collect();
        *newest = first_seen.values().max().copied();
    }

    /// The hash ring of a tier. Each view asks once, and gets that of an earlier view if the targets are the same.
    pub(crate) fn hash_ring(&self, decision: &RouteDecision, tier: &Tier) -> Option<Arc<HashRing>> {
        let mut hasher = DefaultHasher::new();
        tier.targets.hash(&mut hasher);
        format!("{:?}", decision.policy.balancer).hash(&mut hasher);
        let fingerprint = hasher.finish();
        if let Some((_, table)) = self.hash_rings.lock().iter().find(|(known, _)| *known == fingerprint) {
            return Some(table.clone());
        }
        let table = Arc::new(mesh::request::hash_ring(decision, tier)?);
        let mut tables = self.hash_rings.lock();
        if tables.len() >= HASH_RINGS_MAX {
            tables.remove(0);
        }
        tables.push((fingerprint, table.clone()));
        Some(table)
    }
}

/// What outlier detection needs of a decision, also after it.
#[derive(Debug, Clone)]
pub(crate) struct OutlierContext {
    rules: Arc<TrafficPolicy>,
    /// How many endpoints there are.
    targets: usize,
}

impl OutlierContext {
    pub(crate) fn of(decision: &RouteDecision) -> Self {
        Self { rules: Arc::clone(&decision.policy), targets: targets(decision) }
    }

    /// For a whole group of pods, which `maxEjectionPercent` must have room for.
    pub(crate) fn in_units_of(self, pods: usize) -> Self {
        Self { targets: self.targets / pods.max(1), ..self }
    }

    /// Whether a failure can change where requests go.
    pub(crate) fn needs_outcomes(&self) -> bool {
        self.rules.outlier.is_some() || self.targets > 1
    }
}

/// How many pods and hosts a decision leads to.
fn targets(decision: &RouteDecision) -> usize {
    match &decision.outcome {
        RouteOutcome::Forward { tiers } => tiers.iter().map(Tier::endpoints).sum(),
        _ => 1,
    }
}
