//! Unmeshed servers: the gateway terminates the inner mTLS of their flows, and does what their sidecars would do.
//!
//! Each pod has an inbound engine of its own, with the pod's policies and the identity that its export names. The
//! engine authorises the *workload* that the inner mTLS authenticates; it ignores the source in the tunnel's header.
//!
//! An engine dials one address. When the pod or exported host loses that address, the engine drains: its open flows
//! continue under the same policies, and clients open their next flows on another inner connection.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use dial::Dialer;
use identity::Credentials;
use mesh::model::{Denial, HostHop, Protocol, ServiceName, SpiffeId, View, may_dial_as_pod};
use mesh::transport::EndpointCandidate;
use parking_lot::Mutex;
use proxy::directory::Directory;
use proxy::inbound::{AppPort, Inbound, InboundConfig};
use proxy::io::listen::{Lifecycle, ListenerLimits};
use proxy::outbound::Outbound;
use proxy::policy::enforcer::{PolicyEnforcer, RateLimiter};
use proxy::records::access::{self, Recorder};
use tokio::sync::watch;
use tokio_util::sync::{CancellationToken, DropGuard};

/// How long a flow waits for the first certificate of an identity.
const CERTIFICATE_TIMEOUT: Duration = Duration::from_secs(3);

/// Provides certificates of the identities under which the gateway serves unmeshed pods.
pub trait IdentityProvider: Send + Sync + 'static {
    /// Gets the certificates of these identities, and drops all others.
    fn follow(&self, wanted: &BTreeSet<SpiffeId>);
    /// The credentials of one that is followed.
    fn credentials(&self, identity: &SpiffeId) -> Option<Credentials>;
}

impl IdentityProvider for discovery::UnmeshedIdentities {
    fn follow(&self, wanted: &BTreeSet<SpiffeId>) {
        Self::set_identities(self, wanted);
    }

    fn credentials(&self, identity: &SpiffeId) -> Option<Credentials> {
        Self::credentials(self, identity)
    }
}

/// What all engines share.
pub(crate) struct EngineContext {
    pub(crate) identities: Arc<dyn IdentityProvider>,
    pub(crate) limiter: RateLimiter,
    pub(crate) views: watch::Receiver<Arc<View>>,
    pub(crate) recorder: Recorder,
    pub(crate) life: Lifecycle,
    /// Fetches what policies need from elsewhere, such as keys of tokens.
    pub(crate) outbound: Outbound,
    /// The gateway's own name.
    pub(crate) name: String,
}

/// The engines of pods, started by the first flow.
pub(crate) struct UnmeshedServers {
    context: EngineContext,
    /// Never held across an await.
    engines: Mutex<BTreeMap<Key, Engine>>,
}

/// Identifies an engine by the pod, identity and address that it serves.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    /// The pod, as `<namespace>/<name>`.
    pod: String,
    /// The identity that the pod is served under.
    identity: SpiffeId,
    address: IpAddr,
}

struct Engine {
    /// Port of the pod → its address. When one changes, a new engine takes over.
    ports: BTreeMap<u16, SocketAddr>,
    /// The service of its first flow. An exported host has no other.
    service: ServiceName,
    /// When one changes, the engine drains, so that no pooled connection outlasts its rule.
    host_hops: BTreeMap<u16, HostHop>,
    inbound: Inbound,
    /// Drains the engine's inner connections when the engine is dropped. Clients would otherwise keep reaching its old
    /// address.
    _draining: DropGuard,
}

impl UnmeshedServers {
    pub(crate) fn new(context: EngineContext) -> Self {
        Self { context, engines: Mutex::default() }
    }

    /// Gets certificates before flows need them, and forgets pods that are gone, until the process ends.
    pub(crate) async fn follow(self: Arc<Self>, ended: CancellationToken) {
        let mut views = self.context.views.clone();
        loop {
            let view = views.borrow_and_update().clone();
            let wanted = identities(&view);
            self.context.identities.follow(&wanted);
            self.retain_engines(&view, &wanted);
            tokio::select! {
                () = ended.cancelled() => return,
                changed = views.changed() => if changed.is_err() { return },
            }
        }
    }

    /// Forgets engines. An identity that comes back has new credentials, and so needs a new engine.
    fn retain_engines(&self, view: &View, wanted: &BTreeSet<SpiffeId>) {
        let mut engines = self.engines.lock();
        if engines.is_empty() {
            return;
        }

        let addresses = addresses(view);
        engines.retain(|Key { pod, identity, address }, engine| {
            let Some(workload) = view.unmeshed_workloads.get(pod) else { return false };
            let has_address =
                workload.address == *address || addresses.get(pod).is_some_and(|all| all.contains(address));
            has_address && wanted.contains(identity) && engine.host_hops == host_hops(view, &engine.service)
        });
    }

    /// The engine that serves the pod of `candidate`.
    pub(crate) async fn engine(
        &self,
        service: &ServiceName,
        candidate: &EndpointCandidate,
    ) -> Result<Inbound, (Denial, String)> {
        let identity = candidate.unmeshed_identity.clone().ok_or((Denial::Policy, String::new()))?;
        let pod = format!("{}/{}", service.namespace(), candidate.endpoint);
        let missing = || {
            (Denial::Overloaded, format!("no certificate for {identity} yet; hint: check that the agent is reachable"))
        };
        let credentials = self.context.identities.credentials(&identity).ok_or_else(missing)?;
        tokio::time::timeout(CERTIFICATE_TIMEOUT, credentials.ready()).await.map_err(|_| missing())?;

        // The view is read under the lock, so that no engine starts for an address that `retain_engines` has already
        // removed.
        let mut engines = self.engines.lock();
        let view = self.context.views.borrow().clone();
        let no_endpoint = || (Denial::NoEndpoint, pod.clone());
        let workload = view.unmeshed_workloads.get(&pod).ok_or_else(no_endpoint)?;
        let address = if has_candidate(&view, service, candidate) { candidate.address.ip() } else { workload.address };
        if !may_dial_as_pod(&view, address) {
            return Err(no_endpoint());
        }

        let ports = workload.ports_at(address);
        // Without its service, a host would be dialled without its TLS.
        let host_hops = view.services.get(service).ok_or_else(no_endpoint)?.host_hops();
        let key = Key { pod, identity, address };
        if let Some(engine) = engines.get(&key).filter(|engine| engine.ports == ports && engine.host_hops == host_hops)
        {
            return Ok(engine.inbound.clone());
        }

        let mut life = self.context.life.clone();
        life.draining = life.draining.child_token();
        let draining = life.draining.clone().drop_guard();
        let inbound = self.start(&key.pod, credentials, &ports, &host_hops, life);
        let service = service.clone();
        engines.insert(key, Engine { ports, service, host_hops, inbound: inbound.clone(), _draining: draining });
        Ok(inbound)
    }

    fn start(
        &self,
        pod: &str,
        credentials: Credentials,
        ports: &BTreeMap<u16, SocketAddr>,
        host_hops: &BTreeMap<u16, HostHop>,
        life: Lifecycle,
    ) -> Inbound {
        let context = &self.context;
        let view = context.views.borrow().clone();
        let gateway = view.cluster().map_or_else(|| context.name.clone(), |own| format!("{own}/{}", context.name));
        let port =
            |(number, app): (&u16, &SocketAddr)| AppPort { number: *number, app: Some(*app), protocol: Protocol::Auto };

        Inbound::start(InboundConfig {
            directory: Arc::new(PodDirectory {
                views: context.views.clone(),
                pod: pod.to_owned(),
                last: Mutex::default(),
            }),
            credentials,
            recorder: context.recorder.clone(),
            life,
            limits: ListenerLimits { listener: "stand-in", ..ListenerLimits::default() },
            ports: ports.iter().map(port).collect(),
            application: None,
            policy_enforcer: PolicyEnforcer::new(context.outbound.own_calls(), context.limiter.for_pod(pod)),
            dialer: Dialer::unmarked(),
            unmeshed_server: Some(access::unmeshed(&gateway)),
            host_hops: host_hops.clone(),
        })
    }
}

fn host_hops(view: &View, service: &ServiceName) -> BTreeMap<u16, HostHop> {
    view.services.get(service).map(|service| service.host_hops()).unwrap_or_default()
}

/// The identities under which the gateway serves unmeshed pods.
fn identities(view: &View) -> BTreeSet<SpiffeId> {
    let endpoints = view.services.values().flat_map(|service| &service.endpoints);
    endpoints.filter_map(|endpoint| endpoint.unmeshed_identity.clone()).collect()
}

/// The addresses of the unmeshed pods and exported hosts that the gateway serves, by `<namespace>/<name>`.
fn addresses(view: &View) -> BTreeMap<String, BTreeSet<IpAddr>> {
    let mut all: BTreeMap<String, BTreeSet<IpAddr>> = BTreeMap::new();
    for service in view.services.values() {
        for endpoint in service.endpoints.iter().filter(|endpoint| endpoint.unmeshed_identity.is_some()) {
            let pod = format!("{}/{}", service.name.namespace(), endpoint.name);
            all.entry(pod).or_default().extend(endpoint.addresses());
        }
    }
    all
}

/// Whether the endpoint of a candidate, which was chosen from an earlier view, still has the candidate's address.
fn has_candidate(view: &View, service: &ServiceName, candidate: &EndpointCandidate) -> bool {
    let mut endpoints = view.services.get(service).into_iter().flat_map(|service| &service.endpoints);
    endpoints.any(|endpoint| endpoint.name == candidate.endpoint && endpoint.has_address(candidate.address.ip()))
}

/// The view that the pod's sidecar would have; once the pod is gone it has no workload, and no port is open.
struct PodDirectory {
    views: watch::Receiver<Arc<View>>,
    pod: String,
    /// The last whole view, and the pod's view made from it.
    last: Mutex<Option<(Arc<View>, Arc<View>)>>,
}

impl Directory for PodDirectory {
    fn changes(&self) -> watch::Receiver<Arc<View>> {
        self.views.clone()
    }

    fn view(&self) -> Arc<View> {
        let whole = self.views.borrow().clone();
        let mut last = self.last.lock();
        if let Some((of, made)) = &*last
            && Arc::ptr_eq(of, &whole)
        {
            return made.clone();
        }
        let made = Arc::new(
            whole
                .unmeshed_workloads
                .get(&self.pod)
                .map(|unmeshed_workload| unmeshed_workload.view(&whole))
                .unwrap_or_default(),
        );
        *last = Some((whole, made.clone()));
        made
    }
}
