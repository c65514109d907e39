//! Tasks that follow the API server, one for each watch.

use std::fmt::Debug;
use std::pin::pin;
use std::time::Duration;

use backoff::Backoff;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::runtime::watcher::{self, Event, watcher};
use kube::{Api, Client, Resource, ResourceExt as _};
use serde::de::DeserializeOwned;
use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio_stream::StreamExt as _;

use super::definitions;
use super::observed::{Change, Content, Loss};
use super::read::Read;

/// Delays before a failed watch begins again.
pub(super) const BACKOFF: Backoff = Backoff::new(Duration::from_millis(500), LONGEST_DELAY);
pub(super) const LONGEST_DELAY: Duration = Duration::from_secs(30);
/// The longest delay for pods. Once the API server is back, addresses change hands again, while remembered pods are still named.
pub(super) const POD_BACKOFF: Backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(4));
/// A server that takes longer for the next page of a list hangs.
pub(super) const PAGE_TIMEOUT: Duration = Duration::from_secs(60);

/// Where a task reports to.
#[derive(Debug, Clone)]
pub(super) struct Reports {
    /// Tells the task apart from an earlier one of the same watch.
    pub(super) task: u64,
    pub(super) changes: mpsc::Sender<(u64, Change)>,
}

impl Reports {
    /// Waits while the receiver is busy. Once it is gone, the task is about to be aborted.
    pub(super) async fn send(&self, change: Change) {
        drop(self.changes.send((self.task, change)).await);
    }
}

/// Follows a kind for ever. After an error it begins again with a list: only a list tells what was missed for certain, and that
/// the contact is back.
pub(super) async fn follow<K, F, R>(api: Api<K>, config: watcher::Config, reports: Reports, read: F)
where
    K: Resource + Clone + DeserializeOwned + Debug + Send + 'static,
    F: Fn(K) -> R,
    R: Future<Output = Result<Read, kube::Error>>,
{
    follow_with(BACKOFF, api, config, reports, read).await;
}

/// As [`follow`], with other delays.
pub(super) async fn follow_with<K, F, R>(
    mut backoff: Backoff,
    api: Api<K>,
    config: watcher::Config,
    reports: Reports,
    read: F,
) where
    K: Resource + Clone + DeserializeOwned + Debug + Send + 'static,
    F: Fn(K) -> R,
    R: Future<Output = Result<Read, kube::Error>>,
{
    loop {
        let began = Instant::now();
        let loss = until_lost(&api, &config, &reports, &read).await;
        reports.send(Change::Lost(loss)).await;
        if began.elapsed() > LONGEST_DELAY {
            backoff.reset();
        }
        let delay = backoff.next_delay(&mut rand::rng());
        tokio::time::sleep(delay).await;
    }
}

async fn until_lost<K, F, R>(api: &Api<K>, config: &watcher::Config, reports: &Reports, read: &F) -> Loss
where
    K: Resource + Clone + DeserializeOwned + Debug + Send + 'static,
    F: Fn(K) -> R,
    R: Future<Output = Result<Read, kube::Error>>,
{
    let mut events = pin!(watcher(api.clone(), config.clone()));
    let mut listing = true;
    loop {
        let event = match listing {
            true => tokio::time::timeout(PAGE_TIMEOUT, events.next()).await,
            false => Ok(events.next().await),
        };
        let change = match event {
            Err(_) => return Loss::timed_out(),
            Ok(None) => return Loss::ended(),
            Ok(Some(Err(error))) => return Loss::of(&error),
            Ok(Some(Ok(Event::Init))) => {
                listing = true;
                Change::List
            }
            Ok(Some(Ok(Event::InitDone))) => {
                listing = false;
                Change::Listed
            }
            Ok(Some(Ok(Event::Delete(object)))) => Change::Remove(key(&object)),
            Ok(Some(Ok(Event::InitApply(object) | Event::Apply(object)))) => {
                let key = key(&object);
                match read(object).await {
                    Ok(read) => Change::Set(key, read),
                    Err(error) => return Loss::of_request(error),
                }
            }
        };
        reports.send(change).await;
    }
}

/// Reads a CRD, of which the watch has only the metadata: schemas are large, and most CRDs belong to others.
pub(super) async fn definition(client: &Client, name: &str) -> Result<Read, kube::Error> {
    let Some(kind) = definitions::kind_of(name) else { return Ok(Ok(None)) };
    let definition = Api::<CustomResourceDefinition>::all(client.clone()).get_opt(name).await?;
    let release =
        definition.as_ref().and_then(|it| it.annotations().get("gateway.networking.k8s.io/bundle-version")).cloned();
    // One that is gone by now is reported by the watch, too.
    let version = definition.map_or(Ok(None), |definition| definitions::version(kind, &definition));
    Ok(version.map(|version| version.map(|version| Content::Definition(kind, version, release))).map_err(Into::into))
}

/// `<namespace>/<name>`, or the name of an object without a namespace.
fn key(object: &impl Resource) -> String {
    match object.namespace() {
        Some(namespace) => format!("{namespace}/{}", object.name_any()),
        None => object.name_any(),
    }
}

impl Loss {
    pub(super) fn timed_out() -> Self {
        Self { error: "the API server is not responding".to_owned(), forbidden: false }
    }

    pub(super) fn ended() -> Self {
        Self { error: "the API server ended the watch".to_owned(), forbidden: false }
    }

    pub(super) fn of_request(error: kube::Error) -> Self {
        Self::of(&watcher::Error::WatchFailed(error))
    }

    pub(super) fn of(error: &watcher::Error) -> Self {
        let status = match error {
            watcher::Error::InitialListFailed(kube::Error::Api(status))
            | watcher::Error::WatchStartFailed(kube::Error::Api(status))
            | watcher::Error::WatchFailed(kube::Error::Api(status))
            | watcher::Error::WatchError(status) => status,
            other => {
                // The errors around the first one only name the layers of the client.
                let mut cause: &dyn std::error::Error = other;
                while let Some(source) = cause.source() {
                    cause = source;
                }
                return Self { error: format!("cannot read from the API server: {cause}"), forbidden: false };
            }
        };
        let forbidden = status.is_forbidden();
        let hint = match forbidden {
            true => "\nhint: grant the agent's service account the verbs get, list and watch for this resource",
            false => "",
        };
        Self { error: format!("the API server rejected the request: {}{hint}", status.message), forbidden }
    }
}
