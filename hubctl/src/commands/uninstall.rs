//! `hubctl uninstall`: takes back what `install`, `join-cluster` and the agent wrote, and nothing of others.

use std::time::Duration;

use anyhow::{Context as _, Result};
use federation_crds::about::ClusterProperty;
use hint::Hint;
use k8s_openapi::api::admissionregistration::v1::{
    MutatingWebhookConfiguration, ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding,
    ValidatingWebhookConfiguration,
};
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Pod, Service};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding, Role, RoleBinding};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{Api, DeleteParams, DynamicObject, ListParams};
use kube::core::discovery::ApiResource;
use kube::runtime::conditions;
use kube::runtime::wait::await_condition;
use kube::{Client, Resource, ResourceExt as _};
use mesh::model::SYSTEM_NAMESPACE;
use serde::de::DeserializeOwned;

use super::join::member_name;
use crate::cli::Uninstall;
use crate::installation::recorded;
use crate::kubernetes::client::{connect, explain};
use crate::kubernetes::home::Home;
use crate::kubernetes::manifests::{HUB_NAMESPACE, MANAGED_BY, PART_OF};
use crate::kubernetes::{changes, cluster_dns, neighbours, wait};
use crate::output::note;

/// Label selector for the objects that the agent created.
const OF_AGENT: &str = "app.kubernetes.io/managed-by=isthmus-agent";
/// The end of a namespace waits for its pods, which drain.
const NAMESPACE_TIMEOUT: Duration = Duration::from_secs(180);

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
        delete_all::<CustomResourceDefinition>(&client, &ListParams::default().labels(&managed_by_us())).await?;
        note("the CRDs and all objects of their kinds are deleted");
    }
    recorded::remove(&options.context)?;
    if let Some(member) = member {
        if !(has_hub && options.hub) {
            note(&format!(
                "{member} is still registered as a member of the mesh: run `hubctl cluster leave {member}` to \
                 remove it"
            ));
        }
        note("pods keep their sidecar until they are recreated");
    }
    Ok(0)
}

fn managed_by_us() -> String {
    format!("{}={}", MANAGED_BY.0, MANAGED_BY.1)
}

/// What the agent wrote or was granted outside of its namespace. The agent goes first, for it would write its objects again.
async fn remove_member(client: &Client) -> Result<()> {
    let ours = ListParams::default().labels(&format!("{}={}", PART_OF.0, PART_OF.1));
    delete_in_namespace::<Deployment>(client, &ours).await?;
    delete_in_namespace::<StatefulSet>(client, &ours).await?;
    for pod in namespaced::<Pod>(client).list(&ours).await.map_err(explain)? {
        wait::until_pod_is_gone(client, &pod.name_any()).await?;
    }
    let of_agent = ListParams::default().labels(OF_AGENT);
    delete_imports(client, &of_agent).await?;
    delete_everywhere::<EndpointSlice>(client, &of_agent).await?;
    delete_everywhere::<Service>(client, &of_agent).await?;
    delete_everywhere::<ConfigMap>(client, &of_agent).await?;
    let properties = Api::<ClusterProperty>::all(client.clone());
    deleted(properties.delete_collection(&DeleteParams::default(), &of_agent).await)?;
    delete_everywhere::<RoleBinding>(client, &ours).await?;
    delete_everywhere::<Role>(client, &ours).await
}

/// ServiceImports, in the version that this cluster has; none if it has no such kind.
async fn delete_imports(client: &Client, of_agent: &ListParams) -> Result<()> {
    let crds: Api<CustomResourceDefinition> = Api::all(client.clone());
    let Some(crd) = crds.get_opt("serviceimports.multicluster.x-k8s.io").await.map_err(explain)? else { return Ok(()) };
    let Some(version) = crd.spec.versions.iter().find(|version| version.served) else { return Ok(()) };
    let group = crd.spec.group.clone();
    let resource = ApiResource {
        api_version: format!("{group}/{}", version.name),
        version: version.name.clone(),
        kind: crd.spec.names.kind.clone(),
        plural: crd.spec.names.plural.clone(),
        group,
    };
    let everywhere: Api<DynamicObject> = Api::all_with(client.clone(), &resource);
    for import in everywhere.list(of_agent).await.map_err(explain)? {
        let namespace = import.namespace().unwrap_or_default();
        let imports: Api<DynamicObject> = Api::namespaced_with(client.clone(), &namespace, &resource);
        deleted(imports.delete(&import.name_any(), &DeleteParams::default()).await)?;
    }
    Ok(())
}

async fn remove_namespace(client: &Client, name: &str) -> Result<()> {
    let namespaces: Api<Namespace> = Api::all(client.clone());
    let Some(namespace) = namespaces.get_opt(name).await.map_err(explain)? else {
        return Ok(());
    };
    deleted(namespaces.delete(name, &DeleteParams::default()).await)?;
    note(&format!("waiting for namespace {name} to be deleted"));
    let uid = namespace.uid().unwrap_or_default();
    let gone = await_condition(namespaces, name, conditions::is_deleted(&uid));
    match tokio::time::timeout(NAMESPACE_TIMEOUT, gone).await {
        Ok(gone) => gone.map(|_| ()).context("cannot watch the deletion of the namespace"),
        Err(_) => Err(Hint::error(
            format!("timed out waiting for namespace {name} to be deleted"),
            format!("run `kubectl get namespace {name} -o yaml` to see what blocks the deletion"),
        )),
    }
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

fn namespaced<K>(client: &Client) -> Api<K>
where
    K: Resource<Scope = k8s_openapi::NamespaceResourceScope, DynamicType = ()>,
{
    Api::namespaced(client.clone(), SYSTEM_NAMESPACE)
}

/// Deletes objects of a cluster-scoped kind.
async fn delete_all<K>(client: &Client, which: &ListParams) -> Result<()>
where
    K: Resource<DynamicType = ()> + Clone + std::fmt::Debug + DeserializeOwned,
{
    let api: Api<K> = Api::all(client.clone());
    api.delete_collection(&DeleteParams::default(), which).await.map_err(explain)?;
    Ok(())
}

async fn delete_in_namespace<K>(client: &Client, which: &ListParams) -> Result<()>
where
    K: Resource<Scope = k8s_openapi::NamespaceResourceScope, DynamicType = ()>
        + Clone
        + std::fmt::Debug
        + DeserializeOwned,
{
    namespaced::<K>(client).delete_collection(&DeleteParams::default(), which).await.map_err(explain)?;
    Ok(())
}

/// In every namespace, one by one: the API server deletes no collection across them.
async fn delete_everywhere<K>(client: &Client, which: &ListParams) -> Result<()>
where
    K: Resource<Scope = k8s_openapi::NamespaceResourceScope, DynamicType = ()>
        + Clone
        + std::fmt::Debug
        + DeserializeOwned,
{
    let everywhere: Api<K> = Api::all(client.clone());
    for object in everywhere.list(which).await.map_err(explain)? {
        let namespace = object.namespace().unwrap_or_default();
        let api: Api<K> = Api::namespaced(client.clone(), &namespace);
        deleted(api.delete(&object.name_any(), &DeleteParams::default()).await)?;
    }
    Ok(())
}

/// What is gone already needs no deletion.
fn deleted<T>(outcome: Result<T, kube::Error>) -> Result<()> {
    match outcome {
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
        outcome => outcome.map(|_| ()).map_err(explain),
    }
}
