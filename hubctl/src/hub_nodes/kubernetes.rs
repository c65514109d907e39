//! The nodes in one cluster: pods of the StatefulSet `hub`. A pod keeps its number and its addresses; its node id
//! changes whenever it gets a new volume.

use std::time::Duration;

use anyhow::{Context as _, Result};
use hint::Hint;
use kube::Client;
use tokio::time::Instant;

use super::machines::Machines;
use super::membership::{Addresses, Membership, Node, Nodes, for_clients};
use crate::kubernetes::client::connect;
use crate::kubernetes::home::{Address, Home, HubInstallation, other_nodes};
use crate::kubernetes::manifests::{HUB_NAMESPACE, HUB_PODS_MAX, Hub, ServiceType, hub_pod_name};
use crate::kubernetes::removal::remove_namespace;
use crate::kubernetes::{apply, hub_address, hub_plan, hub_pods, hub_restore, wait};
use crate::output::note;

/// A cluster that has, or is to get, nodes of the hub.
pub(crate) struct Kubernetes {
    client: Client,
    installation: HubInstallation,
    /// The hub's local files.
    pub(crate) files: Machines,
    timeout: Duration,
    /// What its first node would expose, compared with the hub's other nodes.
    pub(crate) risks: Vec<String>,
}

impl Kubernetes {
    pub(crate) fn new(client: Client, files: Machines, installation: HubInstallation, timeout: Duration) -> Self {
        Self { client, installation, files, timeout, risks: Vec::new() }
    }

    /// Connects to the cluster of an installation record, and updates the record from what runs there.
    pub(crate) async fn open(files: Machines, mut installation: HubInstallation, timeout: Duration) -> Result<Self> {
        let client = connect(&installation.context).await?;
        let cluster_uid = hub_plan::cluster_uid(&client).await?;
        // A recreated cluster may get the hub by a restore, unless it has another.
        if cluster_uid != installation.cluster_uid && hub_pods::replicas(&client).await?.is_some() {
            let message = format!("{} is not the cluster on which this hub was installed", installation.context);
            return Err(Hint::error(message, "check KUBECONFIG, or pass the other hub's credential with --operator"));
        }
        installation.cluster_uid = cluster_uid;
        hub_plan::adopt_running(&client, &mut installation).await?;
        Ok(Self::new(client, files, installation, timeout))
    }

    pub(crate) fn client(&self) -> &Client {
        &self.client
    }

    pub(crate) fn installation(&self) -> &HubInstallation {
        &self.installation
    }

    /// Fails unless the StatefulSet is there.
    pub(crate) async fn check_installed(&self) -> Result<()> {
        let message = format!("{} has no StatefulSet hub", self.installation.context);
        let hint = "check KUBECONFIG; use `hubctl hub restore` to recreate a lost hub";
        hub_pods::replicas(&self.client).await?.map(drop).ok_or_else(|| Hint::error(message, hint))
    }

    /// Places a new voter in the first pod that is not a member.
    pub(crate) async fn place(&self, membership: &Membership, advertised: Option<Addresses>) -> Result<Node> {
        let pod = (1..=HUB_PODS_MAX)
            .find(|pod| membership.at(&self.installation.pod(*pod, None)).is_none())
            .ok_or_else(|| {
                Hint::error(
                    format!("a hub has at most {HUB_PODS_MAX} nodes in one cluster"),
                    "five voters survive two failures",
                )
            })?;
        let address = match (advertised, self.installation.voters.get(index(pod))) {
            (Some(Addresses { api, join }), _) => Address { api, join },
            (None, Some(known)) => known.clone(),
            (None, None) => self.new_address(pod).await?,
        };
        Ok(self.installation.pod(pod, Some(address)))
    }

    /// The nodes of the pods in their order, as voters.
    pub(crate) fn planned(&self) -> Vec<(u64, Node)> {
        self.installation.nodes()
    }

    /// Gives a pod a new id, a new certificate and an empty volume. The other pods keep running.
    pub(crate) async fn prepare(&mut self, id: u64, node: &Node, membership: &Membership) -> Result<()> {
        if self.pods() == 0 {
            hub_pods::delete_former(&self.client, self.deadline()).await?;
        }

        let is_first = hub_pods::replicas(&self.client).await?.is_none();
        let pod = self.assign(id, node)?;
        self.installation.other_nodes = other_nodes(&membership.nodes, &self.installation.location);

        let hub = self.save()?;
        if is_first {
            apply::apply(&self.client, &hub.namespace_and_keys()?).await?;
        }
        apply::apply(&self.client, &hub.files_of(pod)?).await?;
        hub_pods::discard(&self.client, pod, self.deadline()).await
    }

    /// Scales the StatefulSet to the number of nodes.
    pub(crate) async fn scale(&self) -> Result<()> {
        let before = hub_pods::replicas(&self.client).await?;
        if before == Some(self.pods()) {
            return Ok(());
        }

        apply::apply(&self.client, &hub_plan::objects(&self.home(), &self.installation)?).await?;
        for pod in self.pods() + 1..=before.unwrap_or(0) {
            hub_pods::delete(&self.client, pod, self.deadline()).await?;
        }
        Ok(())
    }

    /// Waits until all pods have heard of a leader.
    pub(crate) async fn until_ready(&self) -> Result<()> {
        wait::until_ready(&self.client, &["hub"], self.deadline()).await.map(drop)
    }

    /// A StatefulSet shrinks only at its end.
    pub(crate) fn check_removal(&self, id: u64, membership: &Membership) -> Result<()> {
        let needed = self.needed_pods(membership);
        let pod = (1..needed).find(|pod| self.installation.node_id(*pod) == id && membership.nodes.contains_key(&id));
        let Some(pod) = pod else { return Ok(()) };

        let last = self.installation.node_id(needed);
        let hint = format!(
            "run `hubctl hub remove {last}` to shrink the hub, or `hubctl hub replace {id}` to replace this pod"
        );
        Err(Hint::error(format!("node {id} is the pod hub-{pod}, and only the last pod can be removed"), hint))
    }

    /// Deletes the pods of removed nodes, with their volumes. The namespace is deleted with the last node.
    pub(crate) async fn retire(&mut self, remaining: &Membership) -> Result<()> {
        self.installation.truncate(self.needed_pods(remaining));
        if self.pods() == 0 {
            if hub_plan::has_foreign_hub(&self.client, &self.home()).await? {
                note(&format!("{} has the nodes of another hub, which stay", self.installation.context));
            } else {
                remove_namespace(&self.client, HUB_NAMESPACE).await?;
            }
            return self.home().forget(self.installation.clone());
        }

        self.installation.other_nodes = other_nodes(&remaining.nodes, &self.installation.location);
        self.scale().await?;
        hub_pods::delete(&self.client, self.pods() + 1, self.deadline()).await?;
        // Save the record last, so that a repeated command still finds the cluster by the node's ID.
        self.home().save(&self.installation)
    }

    /// Stops all pods, and keeps their volumes.
    pub(crate) async fn stop(&self) -> Result<()> {
        hub_pods::scale_to_zero(&self.client).await?;
        hub_pods::until_all_gone(&self.client, self.deadline()).await
    }

    /// Fails while a node runs or may start.
    pub(crate) async fn check_stopped(&self) -> Result<()> {
        if hub_pods::replicas(&self.client).await?.unwrap_or(0) == 0 {
            return hub_pods::until_all_gone(&self.client, self.deadline()).await;
        }
        let context = &self.installation.context;
        let hint =
            format!("stop it with `kubectl --context {context} -n {HUB_NAMESPACE} scale statefulset hub --replicas=0`");
        Err(Hint::error("the hub is still running", hint))
    }

    /// Starts these nodes from a restore file, and makes whatever objects are missing.
    pub(crate) async fn restore(&mut self, nodes: &Nodes, file: &[u8]) -> Result<()> {
        self.installation.truncate(nodes.len() as u64);
        self.installation.other_nodes.clear();
        for (id, node) in nodes {
            self.assign(*id, node)?;
        }

        let hub = self.save()?;
        hub_restore::fill_volumes(&self.client, &hub, file, self.deadline()).await?;
        apply::apply(&self.client, &hub_plan::objects(&self.home(), &self.installation)?).await?;
        self.until_ready().await
    }

    async fn new_address(&self, pod: u64) -> Result<Address> {
        let found = match self.installation.service_type {
            ServiceType::LoadBalancer => {
                hub_plan::load_balancers(&self.client, &self.installation, pod, self.deadline()).await?.pop()
            }
            ServiceType::NodePort if pod == 1 => {
                hub_address::at_nodes(&hub_plan::machines(&self.client).await?, 1)?.pop()
            }
            ServiceType::NodePort => {
                hub_address::continued(&self.installation.voters, &hub_plan::machines(&self.client).await?, pod)
            }
        };
        let message = format!("cannot derive the address of pod hub-{pod} from the addresses of the other pods");
        found.ok_or_else(|| Hint::error(message, "add the node with `hubctl hub add --advertise HOST:PORT`"))
    }

    /// Notes which pod the node is, and issues its certificate. Returns the pod.
    fn assign(&mut self, id: u64, node: &Node) -> Result<u64> {
        let pod = (1..=self.pods() + 1).find(|pod| self.installation.pod(*pod, None).addresses == node.addresses);
        let pod = pod.with_context(|| format!("{} is not a pod of the StatefulSet hub", node.addresses.api))?;
        let Addresses { api, join } = for_clients(node).clone();
        match self.installation.voters.get_mut(index(pod)) {
            Some(known) => *known = Address { api, join },
            None => self.installation.voters.push(Address { api, join }),
        }
        self.installation.node_ids.insert(pod, id);

        let directory = self.home().directory_of(&self.installation).join(hub_pod_name(pod));
        hub_client::issue_node_tls(&self.files.home, &self.files.mesh_id, &directory)?;
        Ok(pod)
    }

    fn save(&self) -> Result<Hub> {
        self.home().save(&self.installation)?;
        hub_plan::plan(&self.home(), &self.installation)
    }

    fn home(&self) -> Home {
        Home::at(self.files.home.clone())
    }

    /// Returns the number of the last pod that is a member of the hub, or 0 if no pod is a member.
    fn needed_pods(&self, membership: &Membership) -> u64 {
        (1..=self.pods()).rfind(|pod| self.installation.is_member(*pod, membership)).unwrap_or(0)
    }

    fn pods(&self) -> u64 {
        self.installation.voters.len() as u64
    }

    fn deadline(&self) -> Instant {
        Instant::now() + self.timeout
    }
}

fn index(pod: u64) -> usize {
    usize::try_from(pod - 1).unwrap_or(usize::MAX)
}
