//! The inputs of the hub's manifests: the record of the installation, the files beside it, and what the cluster says.

use std::time::Duration;

use anyhow::{Context as _, Result};
use hint::Hint;
use hub_client::OperatorCredential;
use identity::files;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Node, Secret, Service};
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};
use mesh::CollectTree as _;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::client::explain;
use super::home::{Address, Home, HubInstallation, other_nodes};
use super::manifests::{
    self, HUB_NAMESPACE, Hub, MANAGED_BY, PART_OF, ServiceType, Voter, hub_pod_name, hub_secret_name, voter_services,
};
use super::object::Object;
use super::settings::{HubSettings, PlatformDefaults};
use super::{apply, hub_address, hub_pods};
use crate::hub_nodes::membership::Membership;
use crate::hub_nodes::node_config;
use crate::output::note;
use crate::selection::Identity;

/// The ConfigMap with the values, and its key.
pub(crate) const RECORD: (&str, &str) = ("installation", "hub.json");
const INTERVAL: Duration = Duration::from_secs(1);

/// A pod that was added from another copy of the files gets its certificate here.
pub(crate) fn plan(home: &Home, installation: &HubInstallation) -> Result<Hub> {
    let voter = |(pod, address): (u64, &Address)| {
        let directory = home.directory_of(installation).join(hub_pod_name(pod));
        if !directory.exists() {
            hub_client::issue_node_tls(home.path(), &installation.mesh_id, &directory)?;
        }
        let [cert, key, roots] = Voter::tls_files().map(|file| files::read_text(&directory.join("tls").join(file)));
        Ok(Voter { pod, id: installation.node_id(pod), advertised: address.into(), tls: [cert?, key?, roots?] })
    };
    Ok(Hub {
        mesh_id: installation.mesh_id.clone(),
        image: installation.image.clone(),
        storage_class: installation.storage_class.clone(),
        service_type: installation.service_type,
        settings: installation.effective_settings(),
        voters: (1..).zip(&installation.voters).map(voter).collect::<Result<_>>()?,
        location: installation.location.clone(),
        other_nodes: installation.other_nodes.clone(),
    })
}

/// The values as the cluster stores them, so that a command with an older copy of the hub directory keeps them too.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct StoredValues {
    /// They count only while this image runs. Another one was installed by a program that does not store them.
    image: String,
    service_type: ServiceType,
    storage_class: Option<String>,
    settings: HubSettings,
    defaults: PlatformDefaults,
}

/// The ConfigMap with the values of an installation.
pub(crate) fn record(installation: &HubInstallation) -> Result<Object> {
    let HubInstallation { image, service_type, storage_class, settings, defaults, .. } = installation.clone();
    let text = serde_json::to_string(&StoredValues { image, service_type, storage_class, settings, defaults })?;

    let mut metadata = manifests::namespace(HUB_NAMESPACE).metadata;
    metadata.namespace = metadata.name.replace(RECORD.0.to_owned());
    metadata.labels = Some([MANAGED_BY, PART_OF].map(|(key, value)| (key.to_owned(), value.to_owned())).into());
    Object::new(&ConfigMap { metadata, data: Some([(RECORD.1.to_owned(), text)].into()), ..ConfigMap::default() })
}

/// Everything that `hubctl` applies for an installation.
pub(crate) fn objects(home: &Home, installation: &HubInstallation) -> Result<Vec<Object>> {
    Ok([plan(home, installation)?.objects()?, vec![record(installation)?]].concat())
}

/// Takes image, nodes and values from the cluster, if it has the hub: they may have been changed from another copy of the
/// record.
pub(crate) async fn adopt_running(client: &Client, installation: &mut HubInstallation) -> Result<()> {
    let set = hub_pods::api::<StatefulSet>(client).get_opt("hub").await.map_err(explain)?;
    if let Some(image) = set.and_then(|set| set.spec.template.spec?.containers.into_iter().next()?.image) {
        installation.image = image;
    }
    adopt_values(client, installation).await?;

    let config_map = hub_pods::api::<ConfigMap>(client).get_opt("hub").await.map_err(explain)?;
    match config_map.and_then(|config_map| config_map.data?.into_values().next()) {
        Some(config) => {
            adopt(&config, installation).context("the ConfigMap hub does not have the format that hubctl writes")
        }
        None => Ok(()),
    }
}

async fn adopt_values(client: &Client, installation: &mut HubInstallation) -> Result<()> {
    let record = hub_pods::api::<ConfigMap>(client).get_opt(RECORD.0).await.map_err(explain)?;
    let Some(text) = record.and_then(|record| record.data?.remove(RECORD.1)) else { return Ok(()) };

    let stored: StoredValues = serde_json::from_str(&text).map_err(|error| {
        let message = format!("the ConfigMap {HUB_NAMESPACE}/{} cannot be read: {error}", RECORD.0);
        Hint::error(
            message,
            "use the hubctl version that wrote it, or delete it to use the values in the hub directory",
        )
    })?;
    if stored.image == installation.image {
        installation.service_type = stored.service_type;
        installation.storage_class = stored.storage_class;
        installation.settings = stored.settings;
        installation.defaults = stored.defaults;
    }
    Ok(())
}

fn adopt(config: &str, installation: &mut HubInstallation) -> Result<()> {
    #[derive(Deserialize)]
    struct Config {
        /// The hub's members: first this cluster's pods in their order, then the nodes in other locations.
        members: Vec<Member>,
    }
    #[derive(Deserialize)]
    struct Member {
        id: u64,
        advertised: Option<Address>,
        location: Option<String>,
    }

    let Config { mut members } = serde_saphyr::from_str(config)?;
    let location = members.first().context("it lists no members")?.location.clone();
    members.retain(|member| member.location == location);

    installation.other_nodes = other_nodes(&node_config::members(config)?, &location);
    installation.location = location;
    installation.node_ids =
        (1..).zip(members.iter().map(|member| member.id)).filter(|(pod, id)| pod != id).collect_tree();
    let voters = members.into_iter().map(|member| member.advertised.context("a pod has no advertised address"));
    installation.voters = voters.collect::<Result<_>>()?;
    Ok(())
}

/// Copies the settings that cannot change on running nodes, the StorageClass and the Service type, from the cluster
/// into a record. A record needs this if it was not created when the nodes were installed.
pub(crate) async fn adopt_fixed_settings(client: &Client, installation: &mut HubInstallation) -> Result<()> {
    let set = hub_pods::api::<StatefulSet>(client).get_opt("hub").await.map_err(explain)?;
    if let Some(claim) = set.and_then(|set| set.spec.volume_claim_templates?.into_iter().next()?.spec) {
        installation.storage_class = claim.storage_class_name;
    }

    let service = hub_pods::api::<Service>(client).get_opt(&hub_pod_name(1)).await.map_err(explain)?;
    if let Some(kind) = service.and_then(|service| service.spec?.type_) {
        installation.service_type =
            if kind == "LoadBalancer" { ServiceType::LoadBalancer } else { ServiceType::NodePort };
    }
    Ok(())
}

/// Whether the cluster's hub has nodes elsewhere, as far as its ConfigMap tells.
pub(crate) async fn lists_other_locations(client: &Client) -> Result<bool> {
    let config_map = hub_pods::api::<ConfigMap>(client).get_opt("hub").await.map_err(explain)?;
    let nodes = config_map.and_then(|it| node_config::members(&it.data?.into_values().next()?).ok());
    Ok(Membership { nodes: nodes.unwrap_or_default(), ..Membership::default() }.is_spread())
}

/// The hub whose keys the cluster has, if any.
pub(crate) async fn running_hub(client: &Client) -> Result<Option<Identity>> {
    let [.., roots_file] = Voter::tls_files();
    let secret = hub_pods::api::<Secret>(client).get_opt(&hub_secret_name(1)).await.map_err(explain)?;
    let roots = secret.and_then(|secret| secret.data?.remove(roots_file));
    Ok(roots.map(|roots| Identity::of_pem(&String::from_utf8_lossy(&roots.0))))
}

/// Whether the cluster has the keys of a hub with another root. Node IDs and addresses do not tell two hubs apart.
pub(crate) async fn has_foreign_hub(client: &Client, home: &Home) -> Result<bool> {
    let Some(running) = running_hub(client).await? else { return Ok(false) };

    let mut own = Identity::of_credential(&OperatorCredential::load(&home.operator())?);
    own.extend(&Identity::of_roots(home.retired_roots()?));
    Ok(!own.is_same(&running))
}

/// The Services of the hub's pods.
pub(crate) async fn services(client: &Client) -> Result<Vec<Service>> {
    Ok(hub_pods::api::<Service>(client).list(&ListParams::default()).await.map_err(explain)?.items)
}

/// Writes the members in other locations into the cluster's ConfigMap and into its record. No pod restarts.
pub(crate) async fn share_members(
    client: &Client,
    home: &Home,
    installation: &mut HubInstallation,
    membership: &Membership,
) -> Result<()> {
    anyhow::ensure!(cluster_uid(client).await? == installation.cluster_uid, "the context refers to another cluster");
    adopt_running(client, installation).await?;

    installation.other_nodes = other_nodes(&membership.nodes, &installation.location);
    apply::apply(client, &[Object::new(&plan(home, installation)?.config_map()?)?]).await?;
    home.save(installation)
}

/// A cluster is told apart by its first namespace: contexts are names that are used again.
pub(crate) async fn cluster_uid(client: &Client) -> Result<String> {
    let namespaces: Api<Namespace> = Api::all(client.clone());
    namespaces.get("kube-system").await.map_err(explain)?.uid().context("the namespace kube-system has no UID")
}

/// The Kubernetes nodes of the cluster.
pub(crate) async fn machines(client: &Client) -> Result<Vec<Node>> {
    Ok(Api::all(client.clone()).list(&ListParams::default()).await.map_err(explain)?.items)
}

/// Applies the Services of so many voters, and returns them.
pub(crate) async fn apply_services(
    client: &Client,
    installation: &HubInstallation,
    voters: u64,
) -> Result<Vec<Service>> {
    let services = voter_services(installation.service_type, &installation.effective_settings().service, voters);
    if Api::<Namespace>::all(client.clone()).get_opt(HUB_NAMESPACE).await.map_err(explain)?.is_none() {
        apply::apply(client, &[Object::new(&manifests::namespace(HUB_NAMESPACE))?]).await?;
    }
    apply::apply(client, &services.iter().map(Object::new).collect::<Result<Vec<_>>>()?).await?;
    Ok(services)
}

/// Load balancers get their addresses once their Services exist, so these are applied first.
pub(crate) async fn load_balancers(
    client: &Client,
    installation: &HubInstallation,
    voters: u64,
    deadline: Instant,
) -> Result<Vec<Address>> {
    let services = apply_services(client, installation, voters).await?;
    note("waiting for the addresses of the load balancers");
    let api: Api<Service> = Api::namespaced(client.clone(), HUB_NAMESPACE);
    let mut interval = tokio::time::interval(INTERVAL);
    loop {
        interval.tick().await;
        let mut found = Vec::new();
        for service in &services {
            found.push(api.get(&service.name_any()).await.map_err(explain)?);
        }
        if let Some(addresses) = hub_address::at_load_balancers(&found) {
            return Ok(addresses);
        }
        if Instant::now() >= deadline {
            let hint = "use --service-type node-port if the cluster has no load balancers";
            return Err(Hint::error("the hub's load balancers were not assigned an address", hint));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outdated_record_gives_the_nodes_that_run() {
        let directory = tempfile::tempdir().unwrap();
        let home = Home::at(directory.path().to_owned());
        let mut outdated = HubInstallation {
            context: "east".to_owned(),
            cluster_uid: "1".to_owned(),
            mesh_id: "mesh".parse().unwrap(),
            image: "isthmus:1".to_owned(),
            service_type: ServiceType::NodePort,
            storage_class: None,
            voters: hub_address::given(&["hub.example".to_owned()], 1).unwrap(),
            location: None,
            node_ids: [].into(),
            other_nodes: [].into(),
            settings: Default::default(),
            defaults: Default::default(),
        };
        let (mesh_id, members) = (outdated.mesh_id.clone(), vec!["1=a:1,a:2".parse().unwrap()]);
        hub_client::init(&hub_client::InitRequest { mesh_id, dir: home.path().to_owned(), members }).unwrap();
        let mut running = HubInstallation { node_ids: [(2, 4)].into(), ..outdated.clone() };
        running.voters.extend([2, 3].map(|pod| hub_address::continued(&outdated.voters, &[], pod).unwrap()));
        assert_eq!(running.voters[2].api, "hub.example:30447");

        let content = |installation: &HubInstallation, title: &str| {
            let objects = plan(&home, installation).unwrap().objects().unwrap();
            objects.into_iter().find(|object| object.title() == title).unwrap().content
        };
        let template =
            |installation: &HubInstallation| content(installation, "StatefulSet hub")["spec"]["template"].take();
        assert_eq!(template(&running), template(&outdated), "a change of members restarts no pod");
        let config = content(&running, "ConfigMap hub")["data"]["hub-2.yaml"].as_str().unwrap().to_owned();
        assert!(config.starts_with("node_id: 4\n") && config.contains("- id: 4\n  api: hub-2."), "{config}");
        adopt(&config, &mut outdated).unwrap();
        assert_eq!(outdated, running);

        let west = HubInstallation {
            location: Some("a \"b\": c".to_owned()),
            voters: hub_address::given(&["west.example".to_owned()], 1).unwrap(),
            node_ids: [(1, 5)].into(),
            other_nodes: running.nodes().into_iter().collect(),
            ..running.clone()
        };
        let east = HubInstallation { other_nodes: west.nodes().into_iter().collect(), ..running.clone() };
        for spread in [&west, &east] {
            assert_eq!(template(spread), template(&running), "nodes in other clusters restart no pod");
            adopt(content(spread, "ConfigMap hub")["data"]["hub-1.yaml"].as_str().unwrap(), &mut outdated).unwrap();
            assert_eq!(outdated, *spread);
        }
    }
}
