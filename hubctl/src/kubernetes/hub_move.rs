//! Whether a hub answers at its outside addresses, and how it gets new ones while it runs.

use std::time::Duration;

use anyhow::Result;
use api::hub::AddMemberRequest;
use hint::Hint;
use hub_client::{HubClient, HubError, OperatorCredential};
use tokio::time::Instant;

use super::home::{Home, HubInstallation};
use crate::credential;
use crate::hub_nodes::membership::{Membership, for_clients};

const INTERVAL: Duration = Duration::from_secs(1);
/// The timeout for reading the hub's members. It is long enough to skip a node that does not respond.
const MEMBERS_TIMEOUT: Duration = Duration::from_secs(10);

/// The operator's credential with the addresses of the nodes in this cluster.
pub(crate) fn operator_at(home: &Home, installation: &HubInstallation) -> Result<OperatorCredential> {
    let voters = installation.voters.iter().cloned();
    let (api_addresses, join_addresses) = voters.map(|address| (address.api, address.join)).unzip();
    Ok(OperatorCredential { api_addresses, join_addresses, ..OperatorCredential::load(&home.operator())? })
}

/// Returns the operator's credential with the addresses of all nodes, including the nodes in other locations.
pub(crate) fn operator_at_all(home: &Home, installation: &HubInstallation) -> Result<OperatorCredential> {
    let mut operator = operator_at(home, installation)?;
    for addresses in installation.other_nodes.values().map(for_clients) {
        operator.api_addresses.push(addresses.api.clone());
        operator.join_addresses.push(addresses.join.clone());
    }
    Ok(operator)
}

/// Returns the hub's members, or `None` if no known node reports them within [`MEMBERS_TIMEOUT`].
pub(crate) async fn members(home: &Home, installation: &HubInstallation) -> Option<Membership> {
    let asked =
        async { anyhow::Ok(Membership::from(&any_node(home, installation).await?.linearizable_status().await?)) };
    tokio::time::timeout(MEMBERS_TIMEOUT, asked).await.ok()?.ok()
}

/// A client for all nodes that this installation or the operator's credential knows.
pub(super) async fn any_node(home: &Home, installation: &HubInstallation) -> Result<HubClient> {
    let mut operator = OperatorCredential::load(&home.operator())?;
    operator.api_addresses.extend(operator_at_all(home, installation)?.api_addresses);
    credential::client_or_root_holder(&operator, home.path()).await
}

/// Pods that are ready are not enough: operators and other clusters must reach them.
pub(crate) async fn until_it_answers(
    home: &Home,
    operator: &OperatorCredential,
    deadline: Instant,
) -> Result<HubClient> {
    let mut interval = tokio::time::interval(INTERVAL);
    loop {
        interval.tick().await;
        match credential::client_or_root_holder(operator, home.path()).await {
            Ok(hub) => return Ok(hub),
            Err(error) if !error.is::<HubError>() => return Err(error),
            Err(error) if Instant::now() >= deadline => {
                let what = format!("the hub is running, but does not respond at {}", operator.api_addresses.join(", "));
                let hint = "check that firewalls allow these ports, or pass different addresses with --address";
                return Err(error.context(Hint { message: what, hint: hint.to_owned() }));
            }
            Err(_) => {}
        }
    }
}

/// Has the hub tell agents and operators the addresses of this installation. Its nodes read their files only when they
/// start, so this spares them a restart. Returns whether anything changed.
pub(crate) async fn advertise(hub: &HubClient, installation: &HubInstallation) -> Result<bool> {
    let (members, mut has_changed) = (hub.status().await?.members, false);
    for (pod, address) in (1..).zip(&installation.voters) {
        let Some(member) = members.iter().find(|member| member.id == installation.node_id(pod)) else { continue };
        if (&member.advertised_api_address, &member.advertised_join_address) != (&address.api, &address.join) {
            let request = AddMemberRequest {
                id: member.id,
                api_address: member.api_address.clone(),
                join_address: member.join_address.clone(),
                advertised_api_address: address.api.clone(),
                advertised_join_address: address.join.clone(),
                learner: !member.voter,
                location: member.location.clone(),
            };
            hub.add_member(request).await?;
            has_changed = true;
        }
    }
    Ok(has_changed)
}
