//! Says in the About API (KEP-2149) which cluster of which mesh this is, for other multi-cluster software.

use std::time::Duration;

use backoff::Backoff;
use federation_crds::about::{CLUSTER_ID, CLUSTERSET_ID, ClusterProperty, ClusterPropertySpec};
use kube::api::PostParams;
use kube::{Api, Client, ResourceExt as _};
use mesh::model::{ClusterName, MeshId};

use super::imports::{FIELD_MANAGER, MANAGED_BY, labels};

/// While the API server is unavailable, or has no such kind.
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(3600));

/// Returns when both properties exist. One that somebody else wrote stays as it is: others may rely on it.
pub(crate) async fn write(client: Client, cluster: ClusterName, mesh: MeshId) {
    let properties = Api::all(client);
    let mut backoff = BACKOFF;
    for (name, value) in [(CLUSTER_ID, cluster.as_str()), (CLUSTERSET_ID, mesh.as_str())] {
        while let Err(error) = write_one(&properties, name, value).await {
            tracing::warn!(name, error = &error as &dyn std::error::Error, "failed to write a ClusterProperty");
            let delay = backoff.next_delay(&mut rand::rng());
            tokio::time::sleep(delay).await;
        }
    }
}

async fn write_one(properties: &Api<ClusterProperty>, name: &str, value: &str) -> kube::Result<()> {
    let mut wanted = ClusterProperty::new(name, ClusterPropertySpec { value: value.to_owned() });
    wanted.metadata.labels = Some(labels());
    match properties.get_opt(name).await? {
        None => drop(properties.create(&PostParams::default(), &wanted).await?),
        Some(known) if known.spec == wanted.spec => {}
        Some(known) if known.labels().get(MANAGED_BY).is_some_and(|manager| manager == FIELD_MANAGER) => {
            wanted.metadata.resource_version = known.resource_version();
            properties.replace(name, &PostParams::default(), &wanted).await?;
        }
        Some(known) => tracing::warn!(
            name,
            theirs = known.spec.value,
            ours = value,
            "other software set a ClusterProperty to a different value, which is left unchanged; hint: use the same \
             cluster name everywhere"
        ),
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::kubernetes::testing::ApiServer;

    #[tokio::test]
    async fn properties_are_written_and_renamed_unless_they_are_those_of_others() {
        let server = ApiServer::default();
        let value =
            |name| server.object(&format!("clusterproperties/{name}")).expect("it exists")["spec"]["value"].clone();
        let theirs =
            json!({"apiVersion": "about.k8s.io/v1beta1", "kind": "ClusterProperty", "spec": {"value": "theirs"}});
        server.put(&format!("clusterproperties/{CLUSTERSET_ID}"), theirs);
        for cluster in ["east", "west"] {
            write(server.client(), cluster.parse().expect("a name"), MeshId::new("demo").expect("an id")).await;
            assert_eq!([value(CLUSTER_ID), value(CLUSTERSET_ID)], [cluster, "theirs"]);
        }
    }
}
