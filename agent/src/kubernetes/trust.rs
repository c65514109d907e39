//! The objects that a rotation of the CA reads and writes: the operator's Secrets, the status, the Secret `ca`, the pods
//! of the agents and the configuration of the webhook.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant, SystemTime};

use hub_client::ca_rotation::{REQUEST_FILE, REQUEST_SECRET, STATUS_FILE, STATUS_SECRET};
use identity::{ClusterCa, ProvidedCa, files};
use k8s_openapi::ByteString;
use k8s_openapi::api::admissionregistration::v1::MutatingWebhookConfiguration;
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::api::{ListParams, PostParams};
use kube::runtime::{WatchStreamExt as _, watcher::watch_object};
use kube::{Api, Client, ResourceExt as _};
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_stream::StreamExt as _;
use tokio_util::task::AbortOnDropHandle;

use super::state::{CA_SECRET, secret_of_texts, texts_of_secret};

/// Timeout for one API server request.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The label that says which program a pod runs.
const NAME_LABEL: &str = "app.kubernetes.io/name";
/// How long a list of the agents' pods is used. A proxy that moves to a new one is remembered by the old one for longer.
const AGENTS_MAX_AGE: Duration = Duration::from_secs(3);

type Failure = Box<dyn std::error::Error + Send + Sync>;
type Texts = BTreeMap<String, String>;

/// The watches run as long as this lives.
pub(crate) struct TrustObjects {
    /// The name of this agent's pod.
    pub(crate) pod: String,
    client: Client,
    request: FollowedSecret,
    provided: FollowedSecret,
    agents: BTreeSet<String>,
    agents_listed_at: Option<Instant>,
    /// The roots that the webhook's configuration was seen with.
    webhook_roots: String,
}

impl TrustObjects {
    pub(crate) fn follow(client: Client, pod: String) -> Self {
        let [request, provided] = [REQUEST_SECRET, ProvidedCa::NAME].map(|name| FollowedSecret::new(&client, name));
        Self {
            pod,
            client,
            request,
            provided,
            agents: BTreeSet::new(),
            agents_listed_at: None,
            webhook_roots: String::new(),
        }
    }

    /// The operator's request, JSON.
    pub(crate) fn request(&self) -> Option<String> {
        self.request.texts.borrow().as_ref()?.get(REQUEST_FILE).cloned()
    }

    /// Resolves when the request or the provided CA has changed.
    pub(crate) async fn changed(&mut self) {
        tokio::select! {
            Ok(()) = self.request.texts.changed() => {}
            Ok(()) = self.provided.texts.changed() => {}
            else => std::future::pending().await,
        }
    }

    pub(crate) fn provided(&self) -> Option<ProvidedCa> {
        self.provided.texts.borrow().clone().map(ProvidedCa)
    }

    /// The pods of the agents that may have proxies.
    pub(crate) async fn agents(&mut self) -> Result<BTreeSet<String>, Failure> {
        if self.agents_listed_at.is_none_or(|at| at.elapsed() > AGENTS_MAX_AGE) {
            let pods: Api<Pod> = Api::namespaced(self.client.clone(), SYSTEM_NAMESPACE);
            let pods = timeout(TIMEOUT, pods.list(&ListParams::default())).await??.items;
            self.agents = pods
                .into_iter()
                .filter(|pod| pod.labels().get(NAME_LABEL).is_some_and(|name| injection::is_agent_label(name)))
                .filter(|pod| runs(pod, SystemTime::now()))
                .filter_map(|pod| pod.metadata.name)
                .collect_tree();
            self.agents_listed_at = Some(Instant::now());
        }
        Ok(self.agents.clone())
    }

    /// Whether the API server verifies the webhook with other roots than these.
    pub(crate) async fn webhook_lacks(&mut self, roots_pem: String) -> Result<bool, Failure> {
        if self.webhook_roots == roots_pem {
            return Ok(false);
        }
        let api: Api<MutatingWebhookConfiguration> = Api::all(self.client.clone());
        let found = timeout(TIMEOUT, api.get_opt(injection::WEBHOOK_CONFIGURATION)).await??;
        let wanted = Some(ByteString(roots_pem.clone().into_bytes()));
        let lacks = found.and_then(|it| it.webhooks).iter().flatten().any(|it| it.client_config.ca_bundle != wanted);
        if !lacks {
            self.webhook_roots = roots_pem;
        }
        Ok(lacks)
    }

    pub(crate) async fn store_ca(&self, ca: &ClusterCa) -> Result<(), Failure> {
        let texts =
            [("ca.crt".to_owned(), files::certs_to_pem([ca.root_der()])), ("ca.key".to_owned(), ca.to_private_pem())];
        Ok(timeout(TIMEOUT, self.store(CA_SECRET, texts.into())).await??)
    }

    pub(crate) async fn store_status(&self, json: String) -> Result<(), Failure> {
        Ok(timeout(TIMEOUT, self.store(STATUS_SECRET, [(STATUS_FILE.to_owned(), json)].into())).await??)
    }

    /// The agent's role has no `patch` for Secrets.
    async fn store(&self, name: &str, texts: Texts) -> kube::Result<()> {
        let secrets: Api<Secret> = Api::namespaced(self.client.clone(), SYSTEM_NAMESPACE);
        let (wanted, parameters) = (secret_of_texts(name, texts), PostParams::default());
        match secrets.get_opt(name).await? {
            Some(found) if found.data == wanted.data => Ok(()),
            Some(found) => secrets.replace(name, &parameters, &Secret { data: wanted.data, ..found }).await.map(drop),
            None => secrets.create(&parameters, &wanted).await.map(drop),
        }
    }
}

/// The phase does not tell: it stays `Running` in a crash loop, and on a node that is gone.
fn runs(pod: &Pod, now: SystemTime) -> bool {
    let is_overdue = pod.metadata.deletion_timestamp.as_ref().is_some_and(|end| SystemTime::from(end.0) < now);
    let mut containers = pod.status.iter().flat_map(|status| status.container_statuses.iter().flatten());
    !is_overdue && containers.any(|it| it.state.as_ref().is_some_and(|state| state.running.is_some()))
}

/// A Secret of `isthmus-system` as it was seen last.
struct FollowedSecret {
    texts: watch::Receiver<Option<Texts>>,
    _task: AbortOnDropHandle<()>,
}

impl FollowedSecret {
    fn new(client: &Client, name: &'static str) -> Self {
        let (seen, texts) = watch::channel(None);
        let mut changes =
            Box::pin(watch_object(Api::namespaced(client.clone(), SYSTEM_NAMESPACE), name).default_backoff());
        let task = telemetry::spawn(async move {
            while let Some(change) = changes.next().await {
                match change {
                    Ok(secret) => drop(seen.send_replace(secret.map(texts_of_secret))),
                    Err(error) => tracing::warn!(%error, "the watch on the Secret {name} failed"),
                }
            }
        });
        Self { texts, _task: AbortOnDropHandle::new(task) }
    }
}
