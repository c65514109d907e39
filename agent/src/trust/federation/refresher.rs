//! The task that keeps foreign bundles as MeshConfig and their endpoints say. Every agent fetches; the leader stores.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::path::PathBuf;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use admin_api::agent::FederatedDomain;
use config::mesh_config::MeshConfig;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use identity::now_ms;
use mesh::CollectTree as _;
use mesh::model::{FederatedBundle, MeshId, TrustDomain};
use tokio::sync::watch;

use super::domain::{ForeignDomain, is_of_mesh};
use super::fetch::fetch;
use super::store::{self, Stored};
use crate::facts::RemoteFacts;
use crate::leadership::Leadership;
use crate::source::Content;
use crate::state::StateError;
use crate::trust::peer_trust::PeerTrust;

const OF_MESH: &str = "the trust domain belongs to this mesh or is listed in trustDomainAliases; hint: a federated \
     trust domain needs a distinct name";

/// What federation reads of the agent, and where its result goes.
pub(crate) struct FederationContext {
    pub(crate) mesh_id: MeshId,
    pub(crate) own: TrustDomain,
    pub(crate) data_dir: PathBuf,
    pub(crate) content: watch::Receiver<Arc<Content>>,
    pub(crate) facts: watch::Receiver<Arc<RemoteFacts>>,
    pub(crate) leadership: Leadership,
    pub(crate) trust: watch::Sender<Arc<PeerTrust>>,
}

/// What a trust domain with an endpoint waits for.
enum Event {
    Due,
    Answer(Result<String, String>),
}

pub(super) struct Refresher {
    context: FederationContext,
    stored: Stored,
    domains: BTreeMap<TrustDomain, ForeignDomain>,
    /// Configured, but names of the mesh.
    refused: Vec<TrustDomain>,
    pending: BTreeMap<TrustDomain, BoxFuture<'static, Event>>,
    /// Status shown in `/debug/federation`.
    pub(super) status: watch::Sender<Vec<FederatedDomain>>,
}

impl Refresher {
    /// Publishes what is configured and stored, so that the first snapshot has it.
    pub(super) fn load(context: FederationContext) -> Result<Self, StateError> {
        let (domains, refused, pending, status) = Default::default();
        let mut refresher =
            Self { stored: store::load(&context.data_dir)?, context, domains, refused, pending, status };
        refresher.configure();
        refresher.publish();
        Ok(refresher)
    }

    pub(super) async fn run(mut self) {
        loop {
            tokio::select! {
                Ok(()) = self.context.content.changed() => self.configure(),
                Ok(()) = self.context.facts.changed(), if !self.domains.is_empty() => self.configure(),
                (name, event) = next_event(&mut self.pending) => match event {
                    Event::Due => self.request(name),
                    Event::Answer(answer) => self.handle_answer(name, answer).await,
                },
            }
            self.publish();
        }
    }

    fn configure(&mut self) {
        let config = MeshConfig::clone(self.context.content.borrow().inventory.manifests.settings());
        let facts = Arc::clone(&self.context.facts.borrow());
        let members = facts.accepted.members.values().map(|member| member.trust.trust_domain().as_str());
        let aliases = config.trust_domain_aliases.iter().map(String::as_str);
        let known: Vec<_> = members.chain(aliases).chain([self.context.own.as_str()]).collect();
        let all = config.federation.trust_domains.into_iter();
        let (refused, wanted): (BTreeMap<_, _>, _) =
            all.partition(|(name, _)| is_of_mesh(name, &self.context.mesh_id, &known));
        for name in refused.keys().filter(|name| !self.refused.contains(name)) {
            tracing::error!(trust_domain = %name, error = OF_MESH, "cannot federate with a trust domain");
        }
        self.refused = refused.into_keys().collect();
        self.domains.retain(|name, domain| wanted.get(name) == Some(&domain.source));
        self.pending.retain(|name, _| self.domains.contains_key(name));
        for (name, source) in wanted {
            self.domains.entry(name).or_insert_with_key(|name| {
                self.pending.insert(name.clone(), due_in(Duration::ZERO));
                let domain = ForeignDomain::new(name.clone(), source, self.stored.trust_domains.get(name));
                report(&domain);
                domain
            });
        }
    }

    fn request(&mut self, name: TrustDomain) {
        let Some(endpoint) = self.domains.get(&name).and_then(|domain| domain.source.endpoint.clone()) else { return };
        let of_server = endpoint.profile.trust_domain().and_then(|server| self.domains.get(&server)?.trust_bundle());
        self.pending.insert(name, fetch(endpoint, of_server).map(Event::Answer).boxed());
    }

    async fn handle_answer(&mut self, name: TrustDomain, answer: Result<String, String>) {
        let Some(domain) = self.domains.get_mut(&name) else { return };
        let fetched = domain.handle_answer(answer, now_ms());
        report(domain);
        self.pending.insert(name.clone(), due_in(domain.refresh_after()));
        let Some(fetched) = fetched else { return };
        self.stored.trust_domains.insert(name.clone(), fetched.clone());
        let data_dir = self.context.data_dir.clone();
        // It is used even if it cannot be stored: it may withdraw a root. The next answer is stored again.
        self.publish();
        if self.context.leadership.leads()
            && let Ok(Err(error)) = tokio::task::spawn_blocking(move || store::save(&data_dir, name, &fetched)).await
        {
            tracing::error!(error = &error as &dyn std::error::Error, "failed to store a federated bundle");
        }
    }

    fn publish(&self) {
        let bundles = self.domains.iter().map(|(name, domain)| {
            let roots = domain.bundle.roots.iter().map(|root| root.to_vec()).collect();
            (name.clone(), FederatedBundle { trust_domain: name.clone(), roots })
        });
        let bundles: BTreeMap<_, _> = bundles.collect_tree();
        if self.context.trust.borrow().federated != bundles {
            self.context.trust.send_modify(|trust| Arc::make_mut(trust).federated = bundles);
        }
        let refused = self.refused.iter().map(|name| FederatedDomain {
            trust_domain: name.to_string(),
            error: Some(OF_MESH.to_owned()),
            ..FederatedDomain::default()
        });
        self.status.send_replace(self.domains.values().map(describe).chain(refused).collect());
    }
}

fn due_in(pause: Duration) -> BoxFuture<'static, Event> {
    tokio::time::sleep(pause).map(|()| Event::Due).boxed()
}

/// Waits for all at once, so that a slow endpoint delays no other.
async fn next_event(pending: &mut BTreeMap<TrustDomain, BoxFuture<'static, Event>>) -> (TrustDomain, Event) {
    let (name, event) = poll_fn(|cx| {
        let mut polled = pending.iter_mut().map(|(name, next)| next.poll_unpin(cx).map(|event| (name.clone(), event)));
        polled.find(Poll::is_ready).unwrap_or(Poll::Pending)
    })
    .await;
    pending.remove(&name);
    (name, event)
}

fn report(domain: &ForeignDomain) {
    if let Some(error) = &domain.error {
        tracing::warn!(trust_domain = %domain.name, error, "a federated bundle is not up to date");
    }
}

fn describe(domain: &ForeignDomain) -> FederatedDomain {
    FederatedDomain {
        trust_domain: domain.name.to_string(),
        url: Some(domain.source.endpoint.as_ref().map(|endpoint| endpoint.url.clone())),
        roots: domain.bundle.roots.iter().map(|root| identity::root_hash(root)).collect(),
        sequence: Some(domain.bundle.sequence),
        fetched_at_ms: Some(domain.fetched_at_ms),
        error: domain.error.clone(),
    }
}
