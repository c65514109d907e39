//! Finds the optional components of a cluster by their objects. Only `hubctl` records what it installs; Helm does not.

use std::collections::BTreeSet;

use anyhow::Result;
use k8s_openapi::api::apps::v1::{DaemonSet, Deployment};
use k8s_openapi::api::core::v1::{ConfigMap, Service};
use kube::Client;
use kube::api::{Api, ListParams, ObjectMeta};
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;

use super::client::explain;
use super::manifests::{CNI_NAMESPACE, NAME_LABEL, OF_PROFILE, PART_OF};

/// The revisions, the CNI plugin, and the ingress and egress gateways, as [`super::wait`] names them. A component whose
/// workload was deleted is still found: by its Service, or because the agents depend on it.
pub(crate) async fn optional(client: &Client) -> Result<BTreeSet<String>> {
    let ours = ListParams::default().labels(&format!("{}={}", PART_OF.0, PART_OF.1));
    let deployments = Api::<Deployment>::all(client.clone()).list_metadata(&ours).await.map_err(explain)?;
    let services = Api::<Service>::all(client.clone()).list_metadata(&ours).await.map_err(explain)?;
    let daemons = Api::<DaemonSet>::namespaced(client.clone(), CNI_NAMESPACE);
    let daemons = daemons.list_metadata(&ours).await.map_err(explain)?;
    let maps = Api::<ConfigMap>::namespaced(client.clone(), SYSTEM_NAMESPACE);
    let of_agent = maps.get_opt("agent").await.map_err(explain)?;

    let objects = deployments.iter().map(|it| &it.metadata).chain(services.iter().map(|it| &it.metadata));
    let found = objects.chain(daemons.iter().map(|it| &it.metadata)).filter_map(component_of);
    Ok(found.chain(of_agent.filter(expects_cni).map(|_| "cni".to_owned())).collect_tree())
}

fn component_of(object: &ObjectMeta) -> Option<String> {
    let (namespace, name, labels) = (object.namespace.as_deref()?, object.name.as_deref()?, object.labels.as_ref()?);
    // An operator's own Service in front of a gateway may have the gateway's labels.
    let label = labels.get(NAME_LABEL).filter(|label| label.strip_prefix("isthmus-") == Some(name))?;
    match namespace {
        _ if object.deletion_timestamp.is_some() => None,
        SYSTEM_NAMESPACE => (injection::is_agent_label(label) && name != "agent").then(|| name.to_owned()),
        CNI_NAMESPACE if name == "cni" => Some(name.to_owned()),
        _ => (labels.get(OF_PROFILE.0)? == OF_PROFILE.1).then(|| format!("{namespace}/{name}")),
    }
}

/// Whether the agents inject pods that wait for the CNI plugin.
fn expects_cni(of_agent: &ConfigMap) -> bool {
    let text = of_agent.data.as_ref().and_then(|files| files.get("agent.yaml"));
    text.and_then(|text| serde_saphyr::from_str::<serde_json::Value>(text).ok()).is_some_and(|it| it["cni"] == true)
}

#[cfg(test)]
mod tests {
    use serde_json::from_value;

    use super::*;
    use crate::kubernetes::manifests::Member;
    use crate::kubernetes::profile;

    #[test]
    fn the_objects_of_a_member_show_the_components_of_its_record() {
        let plain = Member::new("east".parse().unwrap(), "isthmus".to_owned());
        let settings = [("profile", "demo"), ("components.cni.enabled", "true")];
        let profile = profile::tests::read_first(&[], &settings.map(|(path, value)| (path.into(), value.into())))
            .unwrap()
            .profile;
        let revisions = [("canary".parse().unwrap(), "isthmus".to_owned())].into();
        for (member, count) in [(plain.clone(), 0), (Member { profile, revisions, ..plain }, 4)] {
            let parts = [member.control_plane(None), member.proxies(), member.profile_objects()];
            let objects = parts.map(Result::unwrap).concat();
            for kinds in [["Deployment", "DaemonSet"], ["Service", "DaemonSet"]] {
                let listed = objects.iter().filter(|object| kinds.contains(&object.resource.kind.as_str()));
                let found: BTreeSet<String> = listed
                    .filter_map(|it| component_of(&from_value(it.content["metadata"].clone()).unwrap()))
                    .collect();
                assert_eq!((found.len(), found), (count, BTreeSet::from_iter(member.optional_components())));
            }
            let of_agent = objects.iter().find(|object| object.title() == "ConfigMap agent").unwrap();
            assert_eq!(expects_cni(&from_value(of_agent.content.clone()).unwrap()), member.profile.cni.enabled);
        }
    }
}
