//! Unmeshed servers: the gateway terminates the inner mTLS of their flows, and does what their sidecars would do.
//!
//! Each pod has an inbound engine of its own, with the pod's policies and the identity that its export names. The
//! engine authorises the *workload* that the inner mTLS authenticates; it ignores the source in the tunnel's header.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use dial::Dialer;
use identity::Credentials;
use mesh::model::{Denial, Namespace, Protocol, SpiffeId, View};
use mesh::transport::EndpointCandidate;
use proxy::directory::Directory;
use proxy::inbound::{AppPort, Inbound, InboundConfig};
use proxy::io::listen::{Lifecycle, ListenerLimits};
use proxy::outbound::Outbound;
use proxy::policy::enforcer::{PolicyEnforcer, RateLimiter};
use proxy::records::access::{self, Recorder};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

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

/// The pod, `<namespace>/<name>`, and the identity that it is served under.
type Key = (String, SpiffeId);

struct Engine {
    /// Port of the pod → its address. When one changes, a new engine takes over.
    ports: BTreeMap<u16, SocketAddr>,
    inbound: Inbound,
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
        let mut engines = self.engines.lock().unwrap_or_else(PoisonError::into_inner);
        engines.retain(|(pod, identity), _| view.unmeshed_workloads.contains_key(pod) && wanted.contains(identity));
    }

    /// The engine that serves the pod of `candidate`.
    pub(crate) async fn engine(
        &self,
        namespace: &Namespace,
        candidate: &EndpointCandidate,
    ) -> Result<Inbound, (Denial, String)> {
        let identity = candidate.unmeshed_identity.clone().ok_or((Denial::Policy, String::new()))?;
        let pod = format!("{namespace}/{}", candidate.endpoint);
        let missing = || {
            (Denial::Overloaded, format!("no certificate for {identity} yet; hint: check that the agent is reachable"))
        };
        let credentials = self.context.identities.credentials(&identity).ok_or_else(missing)?;
        tokio::time::timeout(CERTIFICATE_TIMEOUT, credentials.ready()).await.map_err(|_| missing())?;
        let view = self.context.views.borrow().clone();
        let unmeshed_workload =
            view.unmeshed_workloads.get(&pod).filter(|workload| workload.is_served_by_gateway(&view));
        let unmeshed_workload = unmeshed_workload.ok_or_else(|| (Denial::NoEndpoint, pod.clone()))?;
        let ports = unmeshed_workload.ports();
        let mut engines = self.engines.lock().unwrap_or_else(PoisonError::into_inner);
        let key = (pod, identity);
        if let Some(engine) = engines.get(&key).filter(|engine| engine.ports == ports) {
            return Ok(engine.inbound.clone());
        }
        let inbound = self.start(&key.0, credentials, &ports);
        engines.insert(key, Engine { ports, inbound: inbound.clone() });
        Ok(inbound)
    }

    fn start(&self, pod: &str, credentials: Credentials, ports: &BTreeMap<u16, SocketAddr>) -> Inbound {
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
            life: context.life.clone(),
            limits: ListenerLimits { listener: "stand-in", ..ListenerLimits::default() },
            ports: ports.iter().map(port).collect(),
            application: None,
            policy_enforcer: PolicyEnforcer::new(context.outbound.own_calls(), context.limiter.for_pod(pod)),
            dialer: Dialer::unmarked(),
            unmeshed_server: Some(access::unmeshed(&gateway)),
        })
    }
}

/// The identities under which the gateway serves unmeshed pods.
fn identities(view: &View) -> BTreeSet<SpiffeId> {
    let endpoints = view.services.values().flat_map(|service| &service.endpoints);
    endpoints.filter_map(|endpoint| endpoint.unmeshed_identity.clone()).collect()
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
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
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
