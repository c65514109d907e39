//! What is installed in a member cluster.

use anyhow::Result;
use hint::Hint;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::api::rbac::v1::RoleBinding;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};
use mesh::model::{Namespace, SYSTEM_NAMESPACE};

use super::changes;
use super::client::explain;
use super::manifests::{Member, SECRET_READER};

/// The name with which the cluster's agent is configured.
pub(crate) async fn member_name(client: &Client) -> Result<Option<String>> {
    let config_maps: Api<ConfigMap> = Api::namespaced(client.clone(), SYSTEM_NAMESPACE);
    let agent = config_maps.get_opt("agent").await.map_err(explain)?;
    let config = agent.and_then(|agent| agent.data?.remove("agent.yaml")).unwrap_or_default();
    Ok(config.lines().find_map(|line| line.strip_prefix("cluster: ")).map(str::to_owned))
}

/// What was installed last; `None` on a cluster that is no member.
pub(crate) async fn recorded_member(client: &Client) -> Result<Option<Member>> {
    let (name, key) = Member::RECORD;
    let record = Api::<ConfigMap>::namespaced(client.clone(), SYSTEM_NAMESPACE).get_opt(name).await.map_err(explain)?;
    let member = record.and_then(|record| record.data?.remove(key)).map(|text| serde_json::from_str(&text));
    member.transpose().map_err(|error| {
        let hint =
            "use the hubctl version that wrote it, or delete it and run `hubctl join-cluster` and `hubctl install` \
             again";
        Hint::error(format!("the ConfigMap {SYSTEM_NAMESPACE}/{name} cannot be read: {error}"), hint)
    })
}

/// The record, completed with the grants that the cluster has now.
pub(crate) async fn installed_member(client: &Client) -> Result<Option<Member>> {
    let Some(member) = recorded_member(client).await? else { return Ok(None) };
    Ok(Some(Member { secrets_in: secrets_in(client).await?, ..member }))
}

/// The namespaces in which the grant of `join-cluster --secrets-in` still exists.
pub(crate) async fn secrets_in(client: &Client) -> Result<Vec<Namespace>> {
    let named = ListParams::default().fields(&format!("metadata.name={SECRET_READER}"));
    let bindings = Api::<RoleBinding>::all(client.clone()).list_metadata(&named).await.map_err(explain)?;
    let namespaces = bindings.iter().filter(|it| changes::is_ours(*it)).filter_map(|it| it.namespace());
    Ok(namespaces.map(Namespace::new).collect::<Result<_, _>>()?)
}
