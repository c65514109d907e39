//! Nodes that are pods of the StatefulSet `hub`. A pod keeps its number and its addresses; its node id changes whenever it
//! gets a new volume.

use std::time::Duration;

use anyhow::{Context as _, Result};
use hint::Hint;
use kube::Client;
use tokio::time::Instant;

use super::machines::Machines;
use super::membership::{Addresses, Membership, Node, Nodes, for_clients};
use crate::kubernetes::client::connect;
use crate::kubernetes::home::{Address, Home, HubInstallation};
use crate::kubernetes::manifests::{API_PORT, HUB_NAMESPACE, HUB_PODS_MAX, Hub, JOIN_PORT, ServiceType, hub_pod_host};
use crate::kubernetes::{apply, hub_address, hub_plan, hub_pods, hub_restore, wait};

/// A hub that `hubctl install hub` made.
pub(crate) struct Kubernetes {
    client: Client,
    installation: HubInstallation,
    /// The hub's local files; `hub-<n>` is the directory for pod `n`.
    pub(crate) files: Machines,
    timeout: Duration,
}

impl Kubernetes {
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
        Ok(Self { client, installation, files, timeout })
    }

    /// Fails unless the StatefulSet is there.
    pub(crate) async fn check_installed(&self) -> Result<()> {
        let message = format!("{} has no StatefulSet hub", self.installation.context);
        let hint = "check KUBECONFIG; use `hubctl hub restore` to recreate a lost hub";
        hub_pods::replicas(&self.client).await?.map(drop).ok_or_else(|| Hint::error(message, hint))
    }

    /// Places a new voter in the first pod that is not a member.
    pub(crate) async fn place(&self, membership: &Membership, advertised: Option<Addresses>) -> Result<Node> {
        let pod = (1..=HUB_PODS_MAX).find(|pod| membership.at(&addresses(*pod)).is_none()).ok_or_else(|| {
            Hint::error(
                format!("a hub on Kubernetes has at most {HUB_PODS_MAX} nodes"),
                "five voters survive two failures",
            )
        })?;
        let address = match (advertised, self.installation.voters.get(index(pod))) {
            (Some(Addresses { api, join }), _) => Address { api, join },
            (None, Some(known)) => known.clone(),
            (None, None) => self.new_address(pod).await?,
        };
        Ok(voter(pod, address))
    }

    /// The nodes of the pods in their order, as voters.
    pub(crate) fn planned(&self) -> Vec<(u64, Node)> {
        let pods = (1..).zip(self.installation.voters.clone());
        pods.map(|(pod, address)| (self.installation.node_id(pod), voter(pod, address))).collect()
    }

    /// Gives a pod a new id, a new certificate and an empty volume. The other pods keep running.
    pub(crate) async fn prepare(&mut self, id: u64, node: &Node) -> Result<()> {
        let pod = self.assign(id, node)?;
        apply::apply(&self.client, &self.save()?.files_of(pod)?).await?;
        hub_pods::discard(&self.client, pod, self.deadline()).await
    }

    /// Scales the StatefulSet to the number of nodes.
    pub(crate) async fn scale(&self) -> Result<()> {
        if hub_pods::replicas(&self.client).await? == Some(self.pods()) {
            return Ok(());
        }
        apply::apply(&self.client, &self.save()?.objects()?).await
    }

    /// A StatefulSet shrinks only at its end.
    pub(crate) fn check_removal(&self, id: u64) -> Result<()> {
        let Some(pod) = (1..self.pods()).find(|pod| self.installation.node_id(*pod) == id) else { return Ok(()) };
        let last = self.installation.node_id(self.pods());
        let hint = format!(
            "run `hubctl hub remove {last}` to shrink the hub, or `hubctl hub replace {id}` to replace this pod"
        );
        Err(Hint::error(format!("node {id} is the pod hub-{pod}, and only the last pod can be removed"), hint))
    }

    /// Deletes the pod of a node that was removed, with its volume.
    pub(crate) async fn retire(&mut self, id: u64) -> Result<()> {
        if self.installation.node_id(self.pods()) == id {
            self.installation.truncate(self.pods() - 1);
        }
        self.scale().await?;
        hub_pods::delete(&self.client, self.pods() + 1, self.deadline()).await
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
        for (id, node) in nodes {
            self.assign(*id, node)?;
        }
        let hub = self.save()?;
        hub_restore::fill_volumes(&self.client, &hub, file, self.deadline()).await?;
        apply::apply(&self.client, &hub.objects()?).await?;
        wait::until_ready(&self.client, &["hub"], self.deadline()).await
    }

    async fn new_address(&self, pod: u64) -> Result<Address> {
        let found = match self.installation.service_type {
            ServiceType::LoadBalancer => {
                hub_plan::load_balancers(&self.client, &self.installation, pod, self.deadline()).await?.pop()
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
        let pod = (1..=self.pods() + 1).find(|pod| addresses(*pod) == node.addresses);
        let pod = pod.with_context(|| format!("{} is not a pod of the StatefulSet hub", node.addresses.api))?;
        let Addresses { api, join } = for_clients(node).clone();
        match self.installation.voters.get_mut(index(pod)) {
            Some(known) => *known = Address { api, join },
            None => self.installation.voters.push(Address { api, join }),
        }
        self.installation.node_ids.insert(pod, id);
        self.files.write_tls(pod)?;
        Ok(pod)
    }

    fn save(&self) -> Result<Hub> {
        let home = Home::at(self.files.home.clone());
        home.save(&self.installation)?;
        hub_plan::plan(&home, &self.installation)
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

fn addresses(pod: u64) -> Addresses {
    let host = hub_pod_host(pod);
    Addresses { api: format!("{host}:{API_PORT}"), join: format!("{host}:{JOIN_PORT}") }
}

fn voter(pod: u64, Address { api, join }: Address) -> Node {
    Node { voter: true, addresses: addresses(pod), advertised: Some(Addresses { api, join }) }
}
