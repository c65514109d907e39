//! The entries of `joins`, with the keys of their issuers (ADR 51).
//!
//! Keys are fetched on a timer, and only from the configured issuers. No request causes a fetch or waits for one, because
//! anybody can send requests.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use api::hub as pb;
use hub_state::{NameState, State};
use identity::{bundle_endpoint, files};
use jwt::KeySet;
use mesh::CollectTree as _;
use mesh::model::ClusterName;
use settings::joins::{IssuerKeys, ListedCluster};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_rustls::rustls::ClientConfig;

use crate::node::Node;

/// How often the keys of a cluster that has yet to join are fetched. An agent retries at least as often.
const REFRESH_INTERVAL: Duration = Duration::from_secs(15);
const DOCUMENT_MAX: usize = 256 * 1024;

/// The clusters that this node admits without a secret.
pub(crate) struct JoinEntries(BTreeMap<ClusterName, Arc<Entry>>);

/// One cluster that may join.
pub(super) struct Entry {
    pub(super) listed: ListedCluster,
    keys: watch::Sender<Keys>,
}

/// What is known about an issuer's keys.
#[derive(Default)]
struct Keys {
    /// The last valid key set. A failed fetch does not remove it.
    set: Option<Arc<KeySet>>,
    /// Why the last attempt to get the keys failed.
    error: Option<String>,
}

impl JoinEntries {
    pub(crate) fn new(listed: &[ListedCluster]) -> Self {
        let entry = |listed: &ListedCluster| {
            let entry = Entry { listed: listed.clone(), keys: watch::Sender::default() };
            if let IssuerKeys::Inline(document) = &listed.keys {
                entry.update(public_keys(document));
            }
            (listed.cluster.clone(), Arc::new(entry))
        };

        Self(listed.iter().map(entry).collect_tree())
    }

    pub(super) fn get(&self, cluster: &ClusterName) -> Option<&Entry> {
        self.0.get(cluster).map(Arc::as_ref)
    }

    /// Keeps the issuers' keys current until the future is dropped. Each issuer has its own task, so that a stalled
    /// issuer delays no other.
    pub(crate) async fn refresh_keys(self: Arc<Self>, node: Node) {
        let mut system_tls = None;
        let mut tasks = JoinSet::new();

        for entry in self.0.values() {
            let tls = match &entry.listed.keys {
                IssuerKeys::Inline(_) => continue,
                IssuerKeys::Published { ca: Some(pem) } => {
                    tls_for(pem).map_err(|error| format!("issuer_ca: {error:#}"))
                }
                IssuerKeys::Published { ca: None } => match system_tls.clone() {
                    Some(tls) => tls,
                    None => system_tls.insert(tls_of_system().await.map_err(|error| format!("{error:#}"))).clone(),
                },
            };

            match tls {
                Ok(tls) => drop(tasks.spawn(Arc::clone(entry).refresh_keys(node.clone(), tls))),
                Err(why) => entry.update(Err(anyhow!(why))),
            }
        }

        tasks.join_all().await;
    }

    /// Describes the entries for `hubctl hub joins`.
    pub(crate) fn describe(&self, state: &State) -> Vec<pb::JoinEntry> {
        let describe = |entry: &Arc<Entry>| pb::JoinEntry {
            cluster: entry.listed.cluster.to_string(),
            issuer: entry.listed.issuer.clone(),
            state: match state.name_state(&entry.listed.cluster) {
                NameState::Free => "waiting",
                NameState::Member => "member",
                NameState::Removed => "removed",
            }
            .to_owned(),
            scope: entry.listed.scope.as_ref().map(Into::into),
            keys_error: entry.keys.borrow().error.clone().unwrap_or_default(),
        };

        self.0.values().map(describe).collect()
    }
}

impl Entry {
    /// The issuer's keys, if this node has ever had any.
    pub(super) fn keys(&self) -> Option<Arc<KeySet>> {
        self.keys.borrow().set.clone()
    }

    async fn refresh_keys(self: Arc<Self>, node: Node, tls: Arc<ClientConfig>) {
        loop {
            let is_wanted = match node.replica().read(|state| state.name_state(&self.listed.cluster)) {
                NameState::Free => true,
                // The member may have missed the answer to its join, and needs the keys to be known when it retries.
                NameState::Member => self.keys().is_none(),
                NameState::Removed => false,
            };
            if is_wanted {
                self.update(Box::pin(fetch(&self.listed.issuer, &tls)).await);
            }

            tokio::time::sleep(REFRESH_INTERVAL).await;
        }
    }

    fn update(&self, result: Result<KeySet>) {
        self.keys.send_modify(|keys| match result {
            Ok(set) => *keys = Keys { set: Some(Arc::new(set)), error: None },
            Err(error) => {
                let error = format!("{error:#}");
                if keys.error.as_ref() != Some(&error) {
                    tracing::warn!(cluster = %self.listed.cluster, error, "cannot get the keys of a listed cluster");
                }
                keys.error = Some(error);
            }
        });
    }
}

async fn fetch(issuer: &str, tls: &Arc<ClientConfig>) -> Result<KeySet> {
    let get = async |url: String| https_document::get(&url, Arc::clone(tls), DOCUMENT_MAX).await.context(url);

    let configuration = get(jwt::discovery_url(issuer)).await?;
    let url = jwt::keys_url(configuration.as_bytes(), issuer).map_err(anyhow::Error::msg)?;

    public_keys(&get(url).await?)
}

fn public_keys(document: &str) -> Result<KeySet> {
    let keys = KeySet::parse(document.as_bytes()).map_err(anyhow::Error::msg)?;
    ensure!(!keys.has_secret(), "the key set has a shared secret, with which anybody could sign");
    Ok(keys)
}

fn tls_for(roots_pem: &str) -> Result<Arc<ClientConfig>> {
    Ok(bundle_endpoint::web_client(files::certs_from_pem(roots_pem)?)?)
}

async fn tls_of_system() -> Result<Arc<ClientConfig>> {
    let roots = tokio::task::spawn_blocking(rustls_native_certs::load_native_certs).await?.certs;
    Ok(bundle_endpoint::web_client(roots)?)
}
