//! Whether a hub answers at its outside addresses, and how it gets new ones while it runs.

use std::time::Duration;

use anyhow::Result;
use api::hub::AddMemberRequest;
use hint::Hint;
use hub_client::{HubClient, HubError, OperatorCredential};
use tokio::time::Instant;

use super::home::{Home, HubInstallation};
use crate::credential;

const INTERVAL: Duration = Duration::from_secs(1);

/// The operator's credential with the addresses of this installation.
pub(crate) fn operator_at(home: &Home, installation: &HubInstallation) -> Result<OperatorCredential> {
    let voters = installation.voters.iter().cloned();
    let (api_addresses, join_addresses) = voters.map(|address| (address.api, address.join)).unzip();
    Ok(OperatorCredential { api_addresses, join_addresses, ..OperatorCredential::load(&home.operator())? })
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
            };
            hub.add_member(request).await?;
            has_changed = true;
        }
    }
    Ok(has_changed)
}
