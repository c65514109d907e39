//! Lists the members as ClusterProfiles (KEP-4322) in the Kubernetes clusters where the hub runs, for other
//! multi-cluster software. One node in each such cluster writes the profiles, if the cluster has that kind. The
//! profiles have no address and no credential, because the hub knows neither.

use std::collections::BTreeMap;
use std::time::Duration;

use hub_state::{ClusterRecord, Key, Kind, LeaseRecord, State, Value as Stored};
use k8s_openapi::jiff::Timestamp;
use kube::api::{Api, ApiResource, DeleteParams, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use mesh::CollectTree as _;
use mesh::model::{ClusterName, MeshId};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, timeout};

use crate::node::Node;

/// Names the namespace of the profiles.
const NAMESPACE_VARIABLE: &str = "ISTHMUS_CLUSTER_PROFILES";
const GROUP: &str = "multicluster.x-k8s.io";
/// The preferred version first. The fields that the hub writes are the same in both.
const VERSIONS: [&str; 2] = ["v1alpha2", "v1alpha1"];
const MANAGER_LABEL: &str = "x-k8s.io/cluster-manager";
const MANAGER: &str = "isthmus";
/// Interval between checks of the member clusters.
const INTERVAL: Duration = Duration::from_secs(2);
/// Without a change the API server is asked again after this time: the kind may have come, or a profile was deleted.
const RESYNC: Duration = Duration::from_secs(30);
/// Timeout for one round of requests. The next round continues where this round stopped.
const TIMEOUT: Duration = Duration::from_secs(60);

type Profiles = BTreeMap<String, Value>;
/// All that profiles are made of.
type Members = Vec<(ClusterName, ClusterRecord, Option<LeaseRecord>)>;

/// Runs until it is dropped. Outside Kubernetes it does nothing.
pub(crate) async fn run(node: Node) {
    let Ok(namespace) = std::env::var(NAMESPACE_VARIABLE) else { return };
    let client = match apiserver::infer().await {
        Ok(client) => client,
        Err(error) => {
            return tracing::warn!(%error, "not writing ClusterProfiles: cannot locate the Kubernetes API server");
        }
    };
    let (mut written, mut resync) = (Members::new(), Instant::now());
    loop {
        sleep(INTERVAL).await;
        if !is_writer(&node) {
            continue;
        }
        let is_current = node.replica().read(members) == written && Instant::now() < resync;
        // One that believes itself the leader may be behind, and would delete the profiles of newer members.
        if is_current || node.barrier().await.is_err() {
            continue;
        }
        written = node.replica().read(members);
        let wanted = written
            .iter()
            .map(|(name, record, lease)| (name.to_string(), profile(name, &node.inner.mesh, record, lease.as_ref())));
        let wanted: Profiles = wanted.collect_tree();
        match timeout(TIMEOUT, write(&client, &namespace, wanted)).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::warn!(%error, "the ClusterProfiles are not up to date"),
            Err(_) => tracing::warn!("the ClusterProfiles are not up to date: the API server is slow"),
        }
        resync = Instant::now() + RESYNC;
    }
}

/// Whether this node writes the profiles in its cluster. The leader writes them in its own cluster, and the node with
/// the lowest ID in each other cluster.
fn is_writer(node: &Node) -> bool {
    let leader = node.raft().server_metrics().borrow().current_leader;
    let mut neighbours = node.replica().nodes();
    neighbours.retain(|_, other| other.location.as_deref() == node.consensus().settings.location());

    let writer = leader.filter(|id| neighbours.contains_key(id)).or_else(|| neighbours.keys().next().copied());
    leader.is_some() && writer == Some(node.id())
}

/// Writes the newest version that the cluster serves, or nothing if the cluster does not have the kind.
async fn write(client: &Client, namespace: &str, mut wanted: Profiles) -> kube::Result<()> {
    for version in VERSIONS {
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(GROUP, version, "ClusterProfile"));
        wanted.values_mut().for_each(|profile| profile["apiVersion"] = json!(resource.api_version));
        match write_version(&Api::namespaced_with(client.clone(), namespace, &resource), &wanted).await {
            // An unknown version gets a 404 in plain text, without a reason.
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            outcome => return outcome,
        }
    }
    Ok(())
}

async fn write_version(api: &Api<DynamicObject>, wanted: &Profiles) -> kube::Result<()> {
    let ours = api.list(&ListParams::default().labels(&format!("{MANAGER_LABEL}={MANAGER}"))).await?;
    let live: Profiles = ours.into_iter().map(|profile| (profile.name_any(), profile.data)).collect_tree();
    for name in live.keys().filter(|name| !wanted.contains_key(*name)) {
        api.delete(name, &DeleteParams::default()).await?;
    }
    let parameters = PatchParams::apply("isthmus-hub").force();
    for (name, profile) in wanted {
        if live.get(name).is_none_or(|live| ["spec", "status"].iter().any(|part| live[part] != profile[part])) {
            api.patch(name, &parameters, &Patch::Apply(profile)).await?;
            api.patch_status(name, &parameters, &Patch::Apply(profile)).await?;
        }
    }
    Ok(())
}

/// Only copies: writes wait while the state is read.
fn members(state: &State) -> Members {
    let lease = |name: &ClusterName| match state.resources().get(&Key::Lease(name.clone())).map(|it| &it.value) {
        Some(Stored::Lease(lease)) => Some(lease.clone()),
        _ => None,
    };
    let members = state.of_kind(Kind::Cluster).filter_map(|(key, resource)| match (key, resource.value.cluster()) {
        (Key::Cluster(name), Some(record)) => Some((name.clone(), record.clone(), lease(name))),
        _ => None,
    });
    members.collect()
}

fn profile(name: &ClusterName, mesh: &MeshId, record: &ClusterRecord, lease: Option<&LeaseRecord>) -> Value {
    let condition = |kind: &str, status: &str, reason: &str, message: &str, since_ms: u64| {
        let since = i64::try_from(since_ms / 1000).ok().and_then(|seconds| Timestamp::from_second(seconds).ok());
        let since = since.unwrap_or_default().to_string();
        json!({"type": kind, "status": status, "reason": reason, "message": message, "lastTransitionTime": since})
    };
    // A silent agent may only be cut off from the hub, so an expired lease does not show that the cluster is down.
    let (status, reason, message) = match lease.is_some_and(|lease| lease.live) {
        true => ("True", "LeaseRenewed", "the cluster's agent is renewing its lease at the hub"),
        false => ("Unknown", "LeaseExpired", "the hub receives no lease renewals from the cluster's agent"),
    };
    let changed = lease.map_or(record.joined_at_ms, |lease| lease.changed_at_ms);
    json!({
        "kind": "ClusterProfile",
        "metadata": {"name": name, "labels": {MANAGER_LABEL: MANAGER}},
        "spec": {"displayName": name, "clusterManager": {"name": MANAGER}},
        "status": {
            "conditions": [
                condition("Joined", "True", "Joined", "the cluster is a member of the mesh", record.joined_at_ms),
                condition("ControlPlaneHealthy", status, reason, message, changed),
            ],
            "properties": [
                {"name": "cluster.clusterset.k8s.io", "value": name},
                {"name": "clusterset.k8s.io", "value": mesh},
                {"name": "trust-domain.isthmus.dev", "value": record.trust_domain},
            ],
        },
    })
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use hub_state::{Action, Claim, FeatureLevel, HistoryId, HolderSign, Instance};
    use kube::client::Body;
    use tonic::codegen::http::{Method, Request, Response};

    use super::*;
    use crate::test_state::{apply, join};

    /// The versions of the patches that an API server gets if it serves these versions.
    async fn written_versions(served: &'static [&str]) -> Vec<Value> {
        let (record, patches) = mpsc::channel();
        let server = tower::service_fn(move |request: Request<Body>| {
            let record = record.clone();
            async move {
                if !served.iter().any(|version| request.uri().path().contains(version)) {
                    return Response::builder().status(404).body(Body::from(b"404 page not found".to_vec()));
                }
                if request.method() == Method::PATCH {
                    let body = request.into_body().collect_bytes().await.unwrap();
                    record.send(serde_json::from_slice::<Value>(&body).unwrap()["apiVersion"].take()).unwrap();
                }
                Ok(Response::new(Body::from(br#"{"metadata": {}, "items": []}"#.to_vec())))
            }
        });
        write(&Client::new(server, "hub"), "hub", [("east".to_owned(), json!({}))].into()).await.unwrap();
        patches.try_iter().collect()
    }

    #[tokio::test]
    async fn the_newest_served_version_is_written() {
        assert_eq!(written_versions(&["v1alpha1", "v1alpha2"]).await, ["multicluster.x-k8s.io/v1alpha2"; 2]);
        assert_eq!(written_versions(&["v1alpha1"]).await, ["multicluster.x-k8s.io/v1alpha1"; 2]);
        assert!(written_versions(&[]).await.is_empty());
    }

    #[test]
    fn a_member_is_listed_before_and_after_its_agent_claims_the_name() {
        let mut state = State::default();
        let (level, history_id) = (FeatureLevel::MEMBER_CONTROLS, HistoryId([1; 16]));
        apply(&mut state, Action::RaiseFeatureLevel { level, history_id });
        let [east, west] = ["east", "west"].map(|name| join(&mut state, name));
        let instance = Instance { id: "1".to_owned(), description: "the original".to_owned() };
        let claim = Claim { instance, ..Claim::default() };
        apply(&mut state, Action::ClaimName { cluster: east.clone(), claim, sign: HolderSign::Unheard });
        assert!(state.details(&east).is_some() && state.details(&west).is_none(), "both forms of a member are stored");

        let listed: Vec<ClusterName> = members(&state).into_iter().map(|(name, ..)| name).collect();
        assert_eq!(listed, [east, west]);
    }

    #[test]
    fn a_member_is_healthy_while_its_lease_lives() {
        let (name, mesh) = ("east".parse().unwrap(), "demo".parse().unwrap());
        let trust_domain = "east.demo".parse().unwrap();
        let record = ClusterRecord { trust_domain, joined_at_ms: 1_500, key_fingerprint: [0; 32] };
        for (live, status, since) in [
            (Some(true), "True", "1970-01-01T00:01:00Z"),
            (Some(false), "Unknown", "1970-01-01T00:01:00Z"),
            (None, "Unknown", "1970-01-01T00:00:01Z"),
        ] {
            let lease = live.map(|live| LeaseRecord { live, changed_at_ms: 60_000, epoch: 1 });
            let healthy = profile(&name, &mesh, &record, lease.as_ref())["status"]["conditions"][1].take();
            assert_eq!([&healthy["status"], &healthy["lastTransitionTime"]], [status, since]);
        }
    }
}
