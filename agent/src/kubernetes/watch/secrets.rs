//! Follows the named Secrets of one namespace, with one watch however many they are. ConfigMaps with root certificates
//! are followed in the same way.
//!
//! The watch has only metadata. The content is fetched, and only of Secrets that are named. Where the agent may not list
//! Secrets, it may still have been granted single ones; those are polled.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::marker::PhantomData;
use std::pin::pin;
use std::time::Duration;

use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::api::ListParams;
use kube::core::PartialObjectMeta;
use kube::runtime::watcher::{Config, Event, watcher};
use kube::{Api, Client, Resource, ResourceExt as _};
use serde::de::DeserializeOwned;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, timeout};
use tokio_stream::StreamExt as _;

use super::follow::{BACKOFF, LONGEST_DELAY, PAGE_TIMEOUT, Reports};
use super::observed::{Change, Loss};
use super::read::{self, Read};

/// The label of the mesh's own Secrets. No object may name them.
const OF_THE_MESH: (&str, &str) = ("app.kubernetes.io/part-of", "isthmus");
/// Between two polls of granted Secrets, and before a failed fetch is repeated.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// The least time between two polls, however often the names change.
const MIN_PAUSE: Duration = Duration::from_millis(500);
/// Names that one poll tries besides those of the Secrets that it read last time.
const TRIES_PER_POLL: usize = 64;

/// Each name with the id under which it is reported. A name that comes back has a new id.
pub(super) type Names = BTreeMap<String, u64>;

/// A kind of which only named objects are read.
pub(super) trait Named:
    Resource<DynamicType = (), Scope = NamespaceResourceScope> + Clone + Debug + DeserializeOwned + Send + Sync + 'static
{
    /// Whether objects with the label of the mesh are hidden.
    const IS_CONFIDENTIAL: bool;

    fn read(self) -> Read;
}

impl Named for Secret {
    const IS_CONFIDENTIAL: bool = true;

    fn read(self) -> Read {
        read::secret(self)
    }
}

impl Named for ConfigMap {
    const IS_CONFIDENTIAL: bool = false;

    fn read(self) -> Read {
        read::roots(self)
    }
}

struct Follower<K> {
    kind: PhantomData<K>,
    client: Client,
    namespace: String,
    names: watch::Receiver<Names>,
    changes: mpsc::Sender<(u64, Change)>,
}

/// What polling remembers, by id.
#[derive(Default)]
struct Polled {
    tried_at: BTreeMap<u64, Instant>,
    found: BTreeSet<u64>,
}

/// Follows the Secrets for ever.
pub(super) async fn follow<K: Named>(
    client: Client,
    namespace: String,
    names: watch::Receiver<Names>,
    changes: mpsc::Sender<(u64, Change)>,
) {
    let mut follower = Follower::<K> { kind: PhantomData, client, namespace, names, changes };
    let (mut backoff, mut polled) = (BACKOFF, Polled::default());
    let mut was_forbidden = false;
    loop {
        let began = Instant::now();
        let denial = if was_forbidden { Box::pin(follower.denial()).await } else { None };
        let loss = match denial {
            Some(denial) => denial,
            None => Box::pin(follower.watch_until_lost()).await,
        };
        was_forbidden = loss.forbidden;
        if began.elapsed() > LONGEST_DELAY {
            backoff.reset();
        }
        let mut delay = backoff.next_delay(&mut rand::rng());
        let names = follower.names.borrow_and_update().clone();
        if !loss.forbidden {
            polled = Polled::default();
            for id in names.values() {
                follower.reports(*id).send(Change::Lost(loss.clone())).await;
            }
        } else if follower.poll(&names, &loss, &mut polled).await {
            delay = delay.min(POLL_INTERVAL);
        }
        sleep(MIN_PAUSE).await;
        drop(timeout(delay.saturating_sub(MIN_PAUSE), follower.names.changed()).await);
    }
}

impl<K: Named> Follower<K> {
    /// Whether a list is forbidden. A watch would log a warning at each poll.
    async fn denial(&self) -> Option<Loss> {
        let api = Api::<K>::namespaced(self.client.clone(), &self.namespace);
        let listed = timeout(PAGE_TIMEOUT, api.list_metadata(&ListParams::default().limit(1))).await.ok()?;
        listed.err().map(Loss::of_request).filter(|loss| loss.forbidden)
    }

    async fn watch_until_lost(&mut self) -> Loss {
        let api = Api::<PartialObjectMeta<K>>::namespaced(self.client.clone(), &self.namespace);
        let label_selector = K::IS_CONFIDENTIAL.then(|| format!("{}!={}", OF_THE_MESH.0, OF_THE_MESH.1));
        let mut events = pin!(watcher(api, Config { label_selector, ..Config::default() }));
        // The resource version of each Secret of the namespace, and the one that was reported for each id.
        let (mut versions, mut reported) = (BTreeMap::new(), BTreeMap::new());
        let (mut is_listed, mut is_current) = (false, true);
        loop {
            tokio::select! {
                event = events.next() => match event {
                    None => return Loss::ended(),
                    Some(Err(error)) => return Loss::of(&error),
                    Some(Ok(Event::Init)) => (versions, is_listed) = (BTreeMap::new(), false),
                    Some(Ok(Event::InitDone)) => is_listed = true,
                    Some(Ok(Event::Delete(secret))) => drop(versions.remove(&secret.name_any())),
                    Some(Ok(Event::InitApply(secret) | Event::Apply(secret))) => {
                        versions.insert(secret.name_any(), secret.resource_version().unwrap_or_default());
                    }
                },
                () = sleep(PAGE_TIMEOUT), if !is_listed => return Loss::timed_out(),
                Ok(()) = self.names.changed(), if is_listed => {}
                () = sleep(POLL_INTERVAL), if !is_current => {}
            }
            is_current = !is_listed || self.report_changed(&versions, &mut reported).await;
        }
    }

    /// Reports the names whose Secret is not in the version that was reported. Returns whether all are now.
    async fn report_changed(
        &mut self,
        versions: &BTreeMap<String, String>,
        reported: &mut BTreeMap<u64, Option<String>>,
    ) -> bool {
        let names = self.names.borrow_and_update().clone();
        let mut before = std::mem::take(reported);
        for (name, id) in &names {
            let version = versions.get(name).cloned();
            let is_reported = match (before.remove(id).as_ref() == Some(&version), &version) {
                (true, _) => true,
                (false, None) => self.report(name, *id, Ok(None)).await,
                (false, Some(_)) => self.report(name, *id, self.fetch(name).await).await,
            };
            reported.extend(is_reported.then_some((*id, version)));
        }
        reported.len() == names.len()
    }

    /// Fetches the Secrets that could be read last time, and some others. Returns whether it is worth polling again soon.
    async fn poll(&self, names: &Names, refusal: &Loss, polled: &mut Polled) -> bool {
        let before = std::mem::take(polled);
        let (found, mut others): (Vec<_>, Vec<_>) = names.iter().partition(|(_, id)| before.found.contains(id));
        others.sort_by_key(|(_, id)| before.tried_at.get(id));
        let waiting = others.split_off(TRIES_PER_POLL.min(others.len()));
        let mut is_worth_it = false;
        for (name, id) in found.into_iter().chain(others) {
            let fetched = self.fetch(name).await;
            polled.found.extend(matches!(fetched, Ok(Some(_))).then_some(*id));
            polled.tried_at.insert(*id, Instant::now());
            is_worth_it |= self.report(name, *id, fetched).await;
        }
        for (_, id) in waiting {
            match before.tried_at.get(id) {
                Some(tried_at) => drop(polled.tried_at.insert(*id, *tried_at)),
                None => self.reports(*id).send(Change::Lost(refusal.clone())).await,
            }
        }
        is_worth_it
    }

    async fn fetch(&self, name: &str) -> Result<Option<K>, Loss> {
        let api = Api::<K>::namespaced(self.client.clone(), &self.namespace);
        let found = timeout(PAGE_TIMEOUT, api.get_opt(name)).await.map_err(|_| Loss::timed_out())?;
        let is_of_a_user =
            |secret: &K| !K::IS_CONFIDENTIAL || secret.labels().get(OF_THE_MESH.0).is_none_or(|it| it != OF_THE_MESH.1);
        Ok(found.map_err(Loss::of_request)?.filter(is_of_a_user))
    }

    /// Returns whether it is known if the Secret exists.
    async fn report(&self, name: &str, id: u64, fetched: Result<Option<K>, Loss>) -> bool {
        let (reports, is_known) = (self.reports(id), fetched.is_ok());
        match fetched {
            Ok(secret) => {
                let key = format!("{}/{name}", self.namespace);
                reports.send(Change::Set(key, secret.map_or(Ok(None), K::read))).await;
                reports.send(Change::Listed).await;
            }
            Err(loss) => reports.send(Change::Lost(loss)).await,
        }
        is_known
    }

    fn reports(&self, task: u64) -> Reports {
        Reports { task, changes: self.changes.clone() }
    }
}
