//! The keys of one entry's issuer.
//!
//! Keys are fetched on a timer, and only from the listed issuers. No request causes a fetch or waits for one, because
//! anybody can send requests.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use https_document::ErrorResponse;
use hub_state::{JoinEntry, NameState};
use identity::{bundle_endpoint, files};
use jwt::KeySet;
use tokio::sync::{OnceCell, watch};
use tokio_rustls::rustls::ClientConfig;

use super::schedule::{INTERVAL_MIN, Outcome, Schedule};
use crate::node::Node;

const DOCUMENT_MAX: usize = 256 * 1024;

/// The TLS configuration with the system's roots, or why there is none. All issuers of a node share it.
pub(super) type SystemTls = OnceCell<Result<Arc<ClientConfig>, String>>;

/// The issuer of a cluster that may join.
pub(in crate::join) struct Issuer {
    /// The entry that named the issuer first. Its scope and trust domain may be outdated.
    entry: JoinEntry,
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

impl Issuer {
    pub(super) fn of(entry: &JoinEntry) -> Self {
        let issuer = Self { entry: entry.clone(), keys: watch::Sender::default() };

        match entry.keys.as_deref().map(public_keys) {
            Some(Ok(set)) => issuer.update(Some(set), None),
            Some(Err(error)) => issuer.update(None, Some(format!("{error:#}"))),
            None => {}
        }
        issuer
    }

    /// Whether these are still the keys of a cluster's entry.
    pub(super) fn is_of(&self, entry: &JoinEntry) -> bool {
        self.entry.has_same_issuer(entry)
    }

    /// The issuer's keys, if this node has ever had any.
    pub(in crate::join) fn keys(&self) -> Option<Arc<KeySet>> {
        self.keys.borrow().set.clone()
    }

    /// Why the issuer's tokens may be rejected.
    pub(super) fn error(&self) -> Option<String> {
        self.keys.borrow().error.clone()
    }

    /// Keeps published keys current until the future is dropped. Ends at once if the entry has the keys.
    pub(super) async fn refresh_keys(self: Arc<Self>, node: Node, system_tls: Arc<SystemTls>) {
        if self.entry.keys.is_some() {
            return;
        }

        let tls = match &self.entry.issuer_ca {
            Some(pem) => tls_for(pem).map_err(|error| format!("issuer_ca: {error:#}")),
            None => {
                let load = || async { tls_of_system().await.map_err(|error| format!("{error:#}")) };
                system_tls.get_or_init(load).await.clone()
            }
        };

        match tls {
            Ok(tls) => self.fetch_repeatedly(&node, &tls).await,
            Err(why) => self.update(None, Some(why)),
        }
    }

    async fn fetch_repeatedly(&self, node: &Node, tls: &Arc<ClientConfig>) {
        let mut schedule = Schedule::new();
        loop {
            let is_wanted = match node.replica().read(|state| state.name_state(&self.entry.cluster)) {
                NameState::Free => true,
                // The member may have missed the answer to its join, and needs the keys to be known when it retries.
                NameState::Member => self.keys().is_none(),
                NameState::Removed => false,
            };

            let pause = if is_wanted {
                let outcome = self.record(Box::pin(fetch(&self.entry.issuer, tls)).await);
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
                self.update(Some(set), misspelling(&self.entry.issuer, &issuer));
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
                tracing::warn!(cluster = %self.entry.cluster, error, "a listed cluster may be unable to join");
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
