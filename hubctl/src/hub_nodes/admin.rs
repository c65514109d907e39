//! An operator's calls about the hub's nodes. The addresses in the credential follow what the calls show.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result};
use api::hub::AddMemberRequest;
use hint::Hint;
use hub_client::{HubClient, HubError, OperatorCredential, distinct};

use super::histories::Histories;
use super::membership::{Membership, Node, Nodes, for_clients};
use super::survey::Survey;
use crate::context::Context;
use crate::kubernetes::home::OPERATOR;
use crate::output::note;

/// A change of members may need an election or two.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a node has to report its status.
const STATUS_TIMEOUT: Duration = Duration::from_secs(4);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A client of the hub, and the file of its credential.
pub(crate) struct Admin {
    pub(crate) hub: HubClient,
    credential: PathBuf,
    /// The history that `--history` has chosen.
    chosen_history: Option<String>,
    /// The addresses that have answered with a history that is not known to count.
    avoided: Vec<String>,
}

impl Admin {
    pub(crate) fn new(context: &Context) -> Result<Self> {
        let chosen_history = context.chosen_history().map(str::to_owned);
        let avoided = context.histories().addresses_to_avoid(context.chosen_history());
        Ok(Self { hub: context.hub()?, credential: context.operator_file()?, chosen_history, avoided })
    }

    /// Asks the nodes of the credential, then the members that these name. It needs no quorum.
    pub(crate) async fn survey(&self) -> Survey {
        let mut survey = Survey::ask(&self.hub, self.hub.addresses(), STATUS_TIMEOUT).await;
        let mut others = api_addresses(&survey.membership().nodes);
        others.retain(|address| !survey.0.contains_key(address));
        survey.0.extend(Survey::ask(&self.hub, others, STATUS_TIMEOUT).await.0);

        // The old hub still lists the nodes that were recovered from it, so their answers would outrank its own.
        if let Ok(Some(history)) = Histories::of(&survey).counting(self.chosen_history.as_deref())
            && self.chosen_history.is_some()
        {
            survey.0.retain(|address, answer| answer.is_err() || history.addresses.contains(address));
        }

        // A node without a leader may have been removed long ago.
        if survey.answers().first().is_some_and(|answer| survey.of(answer.status.leader_id).is_some()) {
            self.follow(&survey.membership().nodes);
        }
        survey
    }

    /// The members, confirmed by a quorum.
    pub(crate) async fn membership(&self) -> Result<Membership> {
        let status = self.client_for_changes().linearizable_status().await?;
        let membership = Membership::from(&status);
        self.follow(&membership.nodes);
        Ok(membership)
    }

    /// The id of a node that was started at these addresses and waits to be added.
    pub(crate) async fn waiting_at(&self, node: &Node) -> Option<u64> {
        let hub = self.root_holder_if_named().unwrap_or_else(|| self.hub.clone());
        let status = hub.status_of(&for_clients(node).api).await.ok()?;
        status.members.is_empty().then_some(status.node_id)
    }

    /// A node that is not a member yet knows no named credential.
    fn root_holder_if_named(&self) -> Option<HubClient> {
        let own = OperatorCredential::load(&self.credential).ok()?;
        crate::credential::name_of(&own)?;
        crate::credential::of_root_holder(self.credential.parent()?, &own).ok()?.client().ok()
    }

    /// Adds a node that need not run yet.
    pub(crate) async fn add_learner(&self, id: u64, node: &Node) -> Result<()> {
        self.client_for_changes().add_member(AddMemberRequest { learner: true, ..request(id, node) }).await?;
        note(&format!("node {id} is a learner"));
        self.membership().await.map(drop)
    }

    /// Gives a learner its vote as soon as it has caught up.
    pub(crate) async fn promote(&self, id: u64, node: &Node, within: Duration) -> Result<()> {
        note(&format!("waiting until node {id} has caught up"));
        match self.hub.clone().with_deadline(within).add_member(request(id, node)).await {
            Err(HubError::Unreachable { .. }) => {
                let hint = format!(
                    "check that the node is running and that the other nodes can reach it at {}; run `hubctl hub \
                     promote {id}` to keep waiting, or `hubctl hub remove {id}` to cancel",
                    if node.location.is_some() { &for_clients(node).api } else { &node.addresses.api }
                );
                Err(Hint::error(format!("node {id} has not become a voter within {} s", within.as_secs()), hint))
            }
            outcome => Ok(outcome.map(|_| note(&format!("node {id} is a voter")))?),
        }
    }

    /// Waits until a new node answers at its address, because its Service can become reachable later than its pod. A
    /// timeout is only a warning, because the node is already a member.
    pub(crate) async fn until_it_answers(&self, id: u64, node: &Node) {
        let address = &for_clients(node).api;
        if !self.hub.addresses().contains(address) {
            return;
        }

        let answered = async {
            while !self.hub.status_of(address).await.is_ok_and(|status| status.node_id == id) {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        if tokio::time::timeout(CHANGE_TIMEOUT, answered).await.is_err() {
            note(&format!(
                "warning: node {id} does not respond at {address}\nhint: check its Service and the firewalls, and then \
                 `hubctl hub status`"
            ));
        }
    }

    /// Removes a member.
    pub(crate) async fn remove(&self, id: u64, membership: &Membership) -> Result<()> {
        // The node that goes may never learn the outcome, so the others are asked.
        let mut others = membership.nodes.clone();
        others.remove(&id);
        if self.reaches_directly(&others) {
            self.hub.set_addresses(api_addresses(&others))?;
        }
        self.client_for_changes().remove_member(id).await.with_context(|| format!("node {id} cannot be removed"))?;
        note(&format!("node {id} is removed"));
        self.follow(&others);
        Ok(())
    }

    fn client_for_changes(&self) -> HubClient {
        self.hub.clone().with_deadline(CHANGE_TIMEOUT)
    }

    /// Otherwise somebody wrote addresses of a tunnel or a proxy into the credential, which must stay.
    fn reaches_directly(&self, nodes: &Nodes) -> bool {
        api_addresses(nodes).iter().any(|address| self.hub.addresses().contains(address))
    }

    /// A credential that cannot be written, such as a mounted Secret, fails no command.
    fn follow(&self, nodes: &Nodes) {
        if !self.reaches_directly(nodes) || api_addresses(nodes).iter().any(|address| self.avoided.contains(address)) {
            return;
        }
        let known = self.hub.set_addresses(api_addresses(nodes)).map_err(anyhow::Error::from);
        if let Err(error) = known.and_then(|()| save_addresses(&self.credential, nodes)) {
            note(&format!(
                "warning: cannot update the hub addresses in {}: {}",
                self.credential.display(),
                error.root_cause()
            ));
        }
    }
}

/// Writes the addresses of these nodes into an operator's credential. Beside a named one, the hub directory's own
/// credential gets them too, because commands with the root's key read them there.
pub(crate) fn save_addresses(path: &Path, nodes: &Nodes) -> Result<()> {
    let credential = OperatorCredential::load(path)?;
    let beside = path.with_file_name(OPERATOR);
    if crate::credential::name_of(&credential).is_some()
        && let Ok(shared) = OperatorCredential::load(&beside)
        && shared.hub_roots_pem == credential.hub_roots_pem
    {
        replace_addresses(&beside, shared, nodes)?;
    }
    replace_addresses(path, credential, nodes)
}

fn replace_addresses(path: &Path, mut credential: OperatorCredential, nodes: &Nodes) -> Result<()> {
    let (api, join) = (api_addresses(nodes), distinct(nodes.values().map(|node| &for_clients(node).join)));
    if credential.api_addresses != api || credential.join_addresses != join {
        (credential.api_addresses, credential.join_addresses) = (api, join);
        crate::credential::replace(path, &credential)?;
    }
    Ok(())
}

/// Where agents and operators reach these nodes.
pub(crate) fn api_addresses(nodes: &Nodes) -> Vec<String> {
    distinct(nodes.values().map(|node| &for_clients(node).api))
}

fn request(id: u64, node: &Node) -> AddMemberRequest {
    AddMemberRequest {
        id,
        api_address: node.addresses.api.clone(),
        join_address: node.addresses.join.clone(),
        advertised_api_address: node.advertised.as_ref().map(|to| to.api.clone()).unwrap_or_default(),
        advertised_join_address: node.advertised.as_ref().map(|to| to.join.clone()).unwrap_or_default(),
        learner: false,
        location: node.location.clone().unwrap_or_default(),
    }
}
