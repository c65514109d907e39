//! Who else manages parts of a cluster: Istio, and Helm.

use anyhow::Result;
use hint::Hint;
use k8s_openapi::api::admissionregistration::v1::MutatingWebhookConfiguration;
use k8s_openapi::api::core::v1::ServiceAccount;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};

use super::client::explain;
use super::manifests::{MANAGED_BY, namespace_of};

/// Whether Istio adds sidecars to pods there.
pub(crate) async fn has_istio(client: &Client) -> Result<bool> {
    let configurations = Api::<MutatingWebhookConfiguration>::all(client.clone());
    Ok(configurations.list(&ListParams::default()).await.map_err(explain)?.iter().any(injection::is_istios_injector))
}

/// Fails if a component comes from a Helm chart: each would undo what the other one does.
pub(crate) async fn refuse_helm(client: &Client, component: &str, hint: &str) -> Result<()> {
    let namespace = namespace_of(component);
    let account =
        Api::<ServiceAccount>::namespaced(client.clone(), namespace).get_opt(component).await.map_err(explain)?;
    let Some(account) = account else { return Ok(()) };
    match account.annotations().get("meta.helm.sh/release-name") {
        // Argo CD and other tools apply the output of `helm template`, which has no release.
        None if account.labels().get(MANAGED_BY.0).is_some_and(|manager| manager == "Helm") => Err(Hint::error(
            format!("the {component} in {namespace} was installed from `helm template`"),
            "change or remove it with the tool that applies the chart",
        )),
        None => Ok(()),
        Some(release) => {
            Err(Hint::error(format!("the {component} belongs to the Helm release {release} in {namespace}"), hint))
        }
    }
}
