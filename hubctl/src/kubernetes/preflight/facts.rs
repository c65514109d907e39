//! What the preflight check reads from a cluster. It changes nothing.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use k8s_openapi::api::authorization::v1::SelfSubjectAccessReview;
use k8s_openapi::api::core::v1::{ConfigMap, Node, PersistentVolume, Secret, Service};
use k8s_openapi::api::storage::v1::StorageClass;
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, ListParams, PostParams};
use kube::{Client, Resource, ResourceExt as _};
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::kubernetes::client::explain;
use crate::kubernetes::cluster_dns::Forwarders;
use crate::kubernetes::manifests::HUB_NAMESPACE;
use crate::kubernetes::platform::Platform;

/// The kinds without a namespace that a member needs, by group and plural.
const CLUSTER_KINDS: [(&str, &str); 4] = [
    ("apiextensions.k8s.io", "customresourcedefinitions"),
    ("rbac.authorization.k8s.io", "clusterroles"),
    ("rbac.authorization.k8s.io", "clusterrolebindings"),
    ("admissionregistration.k8s.io", "mutatingwebhookconfigurations"),
];

/// What the operator may not read is `None` or empty, and then no obstacle.
#[derive(Debug, Clone)]
pub(crate) struct Facts {
    pub(crate) platform: Platform,
    pub(crate) nodes: Vec<Node>,
    /// The kinds that the operator may not write.
    pub(super) forbidden: Vec<&'static str>,
    pub(crate) dns: Forwarders,
    /// The data of the ConfigMap `cilium-config`.
    pub(super) cilium: BTreeMap<String, String>,
    /// The spec of Calico's FelixConfiguration `default`.
    pub(super) calico: Value,
    /// The Service that has each node port, as `<namespace>/<name>`.
    pub(super) node_ports: BTreeMap<i32, String>,
    pub(super) storage: Option<(Vec<StorageClass>, Vec<PersistentVolume>)>,
    /// `<namespace>/<name>` of the Secrets in our namespaces.
    pub(super) secrets: BTreeSet<String>,
}

impl Facts {
    pub(crate) async fn gather(client: &Client) -> Result<Self> {
        let version = client.apiserver_version().await.map_err(explain)?.git_version;
        let groups =
            client.list_api_groups().await.map_err(explain)?.groups.into_iter().map(|it| it.name).collect_tree();
        let nodes: Vec<Node> = list(Api::all(client.clone())).await.unwrap_or_default();
        let cilium = Api::<ConfigMap>::all(client.clone())
            .list(&ListParams::default().fields("metadata.name=cilium-config"))
            .await;
        let felix = ApiResource::from_gvk(&GroupVersionKind::gvk("crd.projectcalico.org", "v1", "FelixConfiguration"));
        let calico = Api::<DynamicObject>::all_with(client.clone(), &felix).get("default").await;
        Ok(Self {
            platform: Platform::detect(&version, &groups, &nodes),
            nodes,
            forbidden: forbidden(client).await,
            dns: Forwarders::detect(client).await.unwrap_or_default(),
            cilium: cilium.ok().and_then(|found| found.items.into_iter().next()?.data).unwrap_or_default(),
            calico: calico.map(|mut object| object.data["spec"].take()).unwrap_or_default(),
            node_ports: node_ports(&list(Api::all(client.clone())).await.unwrap_or_default()),
            storage: list(Api::all(client.clone())).await.zip(list(Api::all(client.clone())).await),
            secrets: secrets(client).await,
        })
    }
}

async fn list<K: Resource + Clone + std::fmt::Debug + DeserializeOwned>(api: Api<K>) -> Option<Vec<K>> {
    api.list(&ListParams::default()).await.ok().map(|found| found.items)
}

async fn forbidden(client: &Client) -> Vec<&'static str> {
    let mut forbidden = Vec::new();
    for (group, resource) in CLUSTER_KINDS {
        let asked = json!({"spec": {"resourceAttributes": {"group": group, "resource": resource, "verb": "create"}}});
        let review: SelfSubjectAccessReview = serde_json::from_value(asked).unwrap_or_default();
        let answer = Api::all(client.clone()).create(&PostParams::default(), &review).await;
        forbidden.extend(answer.ok().and_then(|it| it.status).filter(|status| !status.allowed).map(|_| resource));
    }
    forbidden
}

fn node_ports(services: &[Service]) -> BTreeMap<i32, String> {
    let of_service = |service: &Service| {
        let name = format!("{}/{}", service.namespace().unwrap_or_default(), service.name_any());
        let ports = service.spec.iter().flat_map(|spec| spec.ports.iter().flatten());
        ports.filter_map(|port| Some((port.node_port?, name.clone()))).collect::<Vec<_>>()
    };
    services.iter().flat_map(of_service).collect_tree()
}

async fn secrets(client: &Client) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for namespace in [SYSTEM_NAMESPACE, HUB_NAMESPACE] {
        let found = Api::<Secret>::namespaced(client.clone(), namespace).list_metadata(&ListParams::default()).await;
        names.extend(found.iter().flatten().map(|secret| format!("{namespace}/{}", secret.name_any())));
    }
    names
}
