//! `hubctl uninstall`: takes back what `install`, `join-cluster` and the agent wrote, and nothing of others.

use anyhow::Result;
use k8s_openapi::api::admissionregistration::v1::{
    MutatingWebhookConfiguration, ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding,
    ValidatingWebhookConfiguration,
};
use k8s_openapi::api::core::v1::Namespace;
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding};
use kube::api::{Api, DeleteParams, ListParams};
use mesh::model::SYSTEM_NAMESPACE;

use super::join::member_name;
use crate::cli::Uninstall;
use crate::installation::recorded;
use crate::kubernetes::client::{connect, explain};
use crate::kubernetes::home::Home;
use crate::kubernetes::manifests::{HUB_NAMESPACE, MANAGED_BY, PART_OF};
use crate::kubernetes::removal::{delete_all, deleted, mark_exports_withdrawn, remove_member, remove_namespace};
use crate::kubernetes::{changes, cluster_dns, crd_removal, neighbours};
use crate::output::note;

pub(super) async fn run(options: Uninstall) -> Result<u8> {
    let client = connect(&options.context).await?;
    let helm_first = "run `helm uninstall` first; this command then removes what is left";
    neighbours::refuse_helm(&client, "agent", helm_first).await?;
    if let Some(revision) = &options.revision {
        return super::revision::uninstall(&client, revision).await;
    }
    if options.hub {
        neighbours::refuse_helm(&client, "hub", helm_first).await?;
    }
    let member = member_name(&client).await?;
    // First what others wait for: without an agent, neither the webhook nor the DNS shim answers.
    let ours = ListParams::default().labels(&format!("{}={},{}={}", PART_OF.0, PART_OF.1, MANAGED_BY.0, MANAGED_BY.1));
    delete_all::<MutatingWebhookConfiguration>(&client, &ours).await?;
    delete_all::<ValidatingWebhookConfiguration>(&client, &ours).await?;
    if cluster_dns::restore(&client).await? {
        note("the cluster's DNS configuration is restored");
    }
    changes::execute(&client, &changes::of_pruning(&client, &[]).await?).await?;
    Box::pin(remove_member(&client)).await?;
    // In a cluster that never had Isthmus, the conditions are those of another implementation.
    if Api::<Namespace>::all(client.clone()).get_metadata_opt(SYSTEM_NAMESPACE).await.map_err(explain)?.is_some() {
        mark_exports_withdrawn(&client).await?;
    }
    // Older clusters lack these two kinds.
    deleted(
        Api::<ValidatingAdmissionPolicyBinding>::all(client.clone())
            .delete_collection(&DeleteParams::default(), &ours)
            .await,
    )?;
    deleted(
        Api::<ValidatingAdmissionPolicy>::all(client.clone()).delete_collection(&DeleteParams::default(), &ours).await,
    )?;
    delete_all::<ClusterRoleBinding>(&client, &ours).await?;
    delete_all::<ClusterRole>(&client, &ours).await?;
    remove_namespace(&client, SYSTEM_NAMESPACE).await?;
    // After Helm, only the hub's volumes and keys are left, and they are its data too.
    let has_hub = Api::<Namespace>::all(client.clone()).get_opt(HUB_NAMESPACE).await.map_err(explain)?.is_some();
    if has_hub && !options.hub {
        note("the hub is kept; use --hub to remove it with all its data");
    } else {
        remove_namespace(&client, HUB_NAMESPACE).await?;
        if options.hub {
            retire_files(&options.context)?;
        }
    }
    if options.crds {
        Box::pin(crd_removal::remove(&client)).await?;
    }
    recorded::remove(&options.context)?;
    if let Some(member) = member {
        if !(has_hub && options.hub) {
            note(&format!(
                "{member} is still registered as a member of the mesh: unless another cluster has replaced this one, \
                 run `hubctl cluster leave {member}` to remove it"
            ));
        }
        note("pods keep their sidecar until they are recreated");
    }
    Ok(0)
}

/// The hub is gone, so commands must not find its credential any more.
fn retire_files(context: &str) -> Result<()> {
    let home = Home::of_context(context)?;
    if let Some(installation) = home.installation()? {
        let retired = home.retire(&installation.cluster_uid)?;
        note(&format!("the hub's local files are in {}; you can delete them", retired.display()));
    }
    Ok(())
}
