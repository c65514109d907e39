//! What an installation must look up in the cluster when the namespaces of deployed gateways change.

use anyhow::Result;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::rbac::v1::{ClusterRole, Role};
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};
use mesh::model::SYSTEM_NAMESPACE;

use super::changes::{self, Action, Change};
use super::client::explain;
use super::manifests::{GATEWAY_MANAGER, OF_GATEWAYS, gateway_manager};
use super::settings::MemberSettings;
use crate::output::note;

/// Deletes the roles in namespaces that are not listed any more.
pub(crate) async fn surplus_roles(client: &Client, settings: &MemberSettings) -> Result<Vec<Change>> {
    let mut deletions = Vec::new();
    for namespace in unlisted_namespaces(client, settings).await? {
        deletions.extend(gateway_manager(&namespace)?.into_iter().rev().map(|it| Change::new(Action::Delete, it)));
    }
    Ok(deletions)
}

/// Names the running gateways that the agent will not manage with these settings, if the operator may list them.
pub(crate) async fn warn_of_abandoned(client: &Client, settings: &MemberSettings) {
    if settings.deploys_gateways_everywhere() {
        return;
    }
    let deployed = ListParams::default().labels(&format!("{}={}", OF_GATEWAYS.0, OF_GATEWAYS.1));
    for gateway in Api::<Deployment>::all(client.clone()).list_metadata(&deployed).await.into_iter().flatten() {
        let namespace = gateway.namespace().unwrap_or_default();
        if !is_listed(settings, &namespace) {
            note(&format!(
                "warning: the gateway {namespace}/{} is not updated any more, and may lose its certificates\n  \
                 hint: add {namespace} to --managed-gateways-in, or delete its Gateway",
                gateway.name_any()
            ));
        }
    }
}

/// Whether the agent may read the Secrets of a namespace for its gateways now, but not with these settings. `None` if that is
/// true of no namespace, or if the operator may not read roles.
pub(crate) async fn revoked(client: &Client, settings: &MemberSettings) -> Option<impl Fn(&str) -> bool> {
    if settings.deploys_gateways_everywhere() {
        return None;
    }
    let rules = Api::<ClusterRole>::all(client.clone()).get("isthmus-agent").await.ok()?.rules?;
    let is_everywhere = rules.iter().flat_map(|rule| rule.resources.iter().flatten()).any(|it| it == "secrets");
    let unlisted = unlisted_namespaces(client, settings).await.ok()?;
    (is_everywhere || !unlisted.is_empty()).then_some(move |namespace: &str| {
        let is_granted = is_everywhere || unlisted.iter().any(|it| it == namespace);
        is_granted && namespace != SYSTEM_NAMESPACE && !is_listed(settings, namespace)
    })
}

/// The namespaces that have the role, but are not listed.
async fn unlisted_namespaces(client: &Client, settings: &MemberSettings) -> Result<Vec<String>> {
    let named = ListParams::default().fields(&format!("metadata.name={GATEWAY_MANAGER}"));
    let roles = Api::<Role>::all(client.clone()).list_metadata(&named).await.map_err(explain)?;
    let namespaces = roles.iter().filter(|it| changes::is_ours(*it)).filter_map(|it| it.namespace());
    Ok(namespaces.filter(|it| !is_listed(settings, it)).collect())
}

fn is_listed(settings: &MemberSettings, namespace: &str) -> bool {
    settings.managed_gateways_in.iter().any(|it| it.as_str() == namespace)
}
