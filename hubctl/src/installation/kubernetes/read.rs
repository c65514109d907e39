//! Reads the clusters behind contexts, all at once.
//!
//! **Guarantee:** a cluster that fails or is silent is reported by name, and delays the others only by the patience of the
//! command.

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use futures_util::future::join_all;
use k8s_openapi::api::core::v1::{Namespace, Pod};
use kube::api::ListParams;
use kube::{Api, Client};
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;
use tokio::time::timeout;

use super::{NamedContext, identity, namespace, pods};
use crate::installation::forward::Forwarder;
use crate::installation::model::Cluster;
use crate::kubernetes::{agent_secrets, client};
use crate::selection::Identity;

/// How long an API server that answers may take for all lists.
const READ_TIMEOUT: Duration = Duration::from_secs(30);

/// How clusters are read.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Reading<'a> {
    /// How long an API server has for its first response.
    pub(crate) patience: Duration,
    /// Only the proxies of this namespace, which needs no permission outside it.
    pub(crate) namespace: Option<&'a str>,
}

/// What was found behind one context.
pub(in crate::installation) struct ReadContext {
    pub(in crate::installation) named: NamedContext,
    pub(in crate::installation) outcome: Result<(Cluster, Client)>,
}

/// The outcome for each context, in their order.
pub(in crate::installation) async fn all(contexts: &[NamedContext], reading: Reading<'_>) -> Vec<ReadContext> {
    // Logins can prompt, so they run one after the other, and before any time counts.
    let mut clients = Vec::new();
    for named in contexts {
        clients.push(client::connect(&named.context).await);
    }

    let reads = contexts.iter().zip(clients).map(async |(named, client)| {
        let outcome = async { Box::pin(one(named, client?, reading)).await }.await;
        let outcome = outcome.with_context(|| format!("the cluster of context {} cannot be read", named.context));
        ReadContext { named: named.clone(), outcome }
    });
    join_all(reads).await
}

async fn one(named: &NamedContext, client: Client, reading: Reading<'_>) -> Result<(Cluster, Client)> {
    let read = async {
        match reading.namespace {
            Some(namespace) => namespace::cluster(&client, named, namespace).await,
            None => cluster(&client, named).await,
        }
    };
    let read = async { timeout(READ_TIMEOUT, read).await.unwrap_or_else(|_| Err(silence(READ_TIMEOUT))) };

    // A large cluster takes its time for the lists, but not for its version. Any response shows that it is there.
    let cluster = tokio::select! {
        cluster = Box::pin(read) => cluster?,
        Err(_) = timeout(reading.patience, client.apiserver_version()) => return Err(silence(reading.patience)),
    };
    Ok((cluster, client))
}

fn silence(waited: Duration) -> anyhow::Error {
    anyhow!("no response within {} s", waited.as_secs())
}

async fn cluster(client: &Client, named: &NamedContext) -> Result<Cluster> {
    let system = Api::<Pod>::namespaced(client.clone(), SYSTEM_NAMESPACE);
    let everywhere = Api::<Pod>::all(client.clone());
    let namespaces = Api::<Namespace>::all(client.clone());
    let [of_isthmus, meshed] = [pods::OF_ISTHMUS, pods::MESHED].map(|labels| ListParams::default().labels(labels));
    let all = ListParams::default();

    let lists =
        async { tokio::try_join!(system.list(&of_isthmus), everywhere.list(&meshed), namespaces.list_metadata(&all)) };
    let (lists, membership) = tokio::join!(lists, agent_secrets::membership(client));
    let (system, meshed, namespaces) = lists.map_err(client::explain)?;

    let pods = pods::Pods { system: system.items, meshed: meshed.items };
    let mut cluster = pods::cluster(&pods, &Forwarder::new(client.clone()), k8s_openapi::jiff::Timestamp::now());
    cluster.namespaces = namespaces.items.into_iter().filter_map(|namespace| namespace.metadata.name).collect_tree();
    cluster.name = named.cluster.as_ref().unwrap_or(&named.context).clone();

    // A user who may not read Secrets learns all but the hub's roots from the processes.
    if let Ok(Some(member)) = membership {
        cluster.hub_roots = Identity::of_member(&member).roots;
        cluster.name = member.cluster.to_string();
        cluster.mesh_id = member.mesh_id.to_string();
        cluster.trust_domain = member.trust_domain.to_string();
    } else if let Some(identity) = identity(&cluster).await {
        cluster.name = identity.cluster;
        cluster.mesh_id = identity.mesh_id;
        cluster.trust_domain = identity.trust_domain;
    }
    Ok(cluster)
}
