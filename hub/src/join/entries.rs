//! The entries of `joins`, with the keys of their issuers (ADR 51).
//!
//! Keys are fetched on a timer, and only from the configured issuers. No request causes a fetch or waits for one, because
//! anybody can send requests.

mod schedule;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use api::hub as pb;
use https_document::ErrorResponse;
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
use schedule::{INTERVAL_MIN, Outcome, Schedule};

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
    /// Why the last attempt to get the keys failed, or why the issuer's tokens will not match the entry.
    error: Option<String>,
}

/// The keys that an issuer publishes.
struct Published {
    set: KeySet,
    fresh_for: Duration,
    /// The issuer's own spelling of its name.
    issuer: String,
}

impl JoinEntries {
    pub(crate) fn new(listed: &[ListedCluster]) -> Self {
        let entry = |listed: &ListedCluster| {
            let entry = Entry { listed: listed.clone(), keys: watch::Sender::default() };
            if let IssuerKeys::Inline(document) = &listed.keys {
                match public_keys(document) {
                    Ok(set) => entry.update(Some(set), None),
                    Err(error) => entry.update(None, Some(format!("{error:#}"))),
                }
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
                Err(why) => entry.update(None, Some(why)),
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
        let mut schedule = Schedule::new();
        loop {
            let is_wanted = match node.replica().read(|state| state.name_state(&self.listed.cluster)) {
                NameState::Free => true,
                // The member may have missed the answer to its join, and needs the keys to be known when it retries.
                NameState::Member => self.keys().is_none(),
                NameState::Removed => false,
            };

            let pause = if is_wanted {
                let outcome = self.record(Box::pin(fetch(&self.listed.issuer, &tls)).await);
                schedule.pause_after(outcome, &mut rand::rng())
            } else {
                INTERVAL_MIN
            };
            tokio::time::sleep(pause).await;
        }
    }

    fn record(&self, fetched: Result<Published>) -> Outcome {
        match fetched {
            Ok(Published { set, fresh_for, issuer }) => {
                self.update(Some(set), misspelling(&self.listed.issuer, &issuer));
                Outcome::Fetched { fresh_for }
            }
            Err(error) => match error.downcast_ref::<ErrorResponse>().filter(|it| it.is_throttling()) {
                Some(response) => {
                    self.update(None, Some(format!("{error:#}; hint: wait, because the hub now asks less often")));
                    Outcome::Throttled { retry_after: response.retry_after }
                }
                None => {
                    self.update(None, Some(format!("{error:#}")));
                    Outcome::Failed
                }
            },
        }
    }

    /// Replaces the error, and the keys if there are new ones.
    fn update(&self, set: Option<KeySet>, error: Option<String>) {
        self.keys.send_modify(|keys| {
            if let Some(error) = error.as_ref().filter(|_| keys.error != error) {
                tracing::warn!(cluster = %self.listed.cluster, error, "a listed cluster may be unable to join");
            }
            *keys = Keys { set: set.map(Arc::new).or(keys.set.take()), error };
        });
    }
}

async fn fetch(issuer: &str, tls: &Arc<ClientConfig>) -> Result<Published> {
    let get = async |url: String| https_document::get(&url, Arc::clone(tls), DOCUMENT_MAX).await.context(url);

    let configuration = get(jwt::discovery_url(issuer)).await?;
    let discovered = jwt::discover(configuration.text.as_bytes(), issuer).map_err(anyhow::Error::msg)?;

    let keys = get(discovered.keys_url).await?;
    Ok(Published { set: public_keys(&keys.text)?, fresh_for: keys.fresh_for, issuer: discovered.issuer })
}

/// The error for an entry whose issuer differs from the `own` spelling in a trailing slash, which AKS's issuers have.
/// The keys are used anyway, because a configuration that was written by hand may differ from the tokens too.
fn misspelling(listed: &str, own: &str) -> Option<String> {
    (listed != own).then(|| {
        format!(
            "`issuer` is {listed:?}, but the issuer calls itself {own:?}, and a token must match exactly; hint: set \
             `issuer` to {own:?}"
        )
    })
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
