//! Deletes the CRDs that Isthmus installed, with all objects of their kinds.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context as _, Result};
use hint::Hint;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{Api, DeleteParams, ListParams, ObjectMeta};
use kube::{Client, ResourceExt as _};
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;
use tokio::time::Instant;

use super::client::explain;
use super::manifests::{MANAGED_BY, PART_OF, all_crds};
use super::removal::{deleted, objects_of};
use crate::output::note;

/// How long the API server may take to delete the objects.
const TIMEOUT: Duration = Duration::from_secs(120);
/// Interval between polls of the cluster.
const INTERVAL: Duration = Duration::from_millis(500);
/// Maximum number of objects of one kind that an error lists.
const NAMED: u32 = 5;

/// Returns when the CRDs are gone, and says which CRDs are kept.
pub(crate) async fn remove(client: &Client) -> Result<()> {
    let api: Api<CustomResourceDefinition> = Api::all(client.clone());
    let installed = api.list_metadata(&ListParams::default()).await.map_err(explain)?;
    let Plan { own, foreign } = Plan::new(installed.iter().map(|crd| &crd.metadata));
    // One by one: when CRDs are deleted as a collection, the API server leaves their objects in etcd, and serves them
    // again with the next installation.
    for name in &own {
        deleted(api.delete(name, &DeleteParams::default()).await)
            .with_context(|| format!("the CRD {name} cannot be deleted"))?;
    }
    until_gone(client, &own).await?;
    note(match (own.is_empty(), foreign.is_empty()) {
        (true, _) => "the cluster has no CRDs that Isthmus installed",
        (false, true) => "the CRDs and all objects of their kinds are deleted",
        (false, false) => "the CRDs that Isthmus installed are deleted, with their objects",
    });
    if !foreign.is_empty() {
        note(&format!(
            "these CRDs and their objects are kept, because Isthmus does not manage them: {}\nhint: if nothing \
             else uses them, delete them with `kubectl delete crd`",
            foreign.join(" ")
        ));
    }
    Ok(())
}

/// What [`remove`] would delete: the CRDs, and the objects of each kind that has some.
pub(crate) async fn losses(client: &Client) -> Result<Vec<String>> {
    let installed = Api::<CustomResourceDefinition>::all(client.clone()).list_metadata(&ListParams::default()).await;
    let own = Plan::new(installed.map_err(explain)?.iter().map(|crd| &crd.metadata)).own;

    let mut losses = Vec::from_iter((!own.is_empty()).then(|| format!("deletes {} CRDs", own.len())));
    for name in &own {
        let count = objects_of(client, name, &ListParams::default()).await?.map_or(0, |(_, objects)| objects.len());
        losses.extend((count > 0).then(|| format!("deletes all {name} ({count})")));
    }
    Ok(losses)
}

/// The names of the CRDs that concern Isthmus.
#[derive(Debug, Default)]
struct Plan {
    /// Installed by `hubctl` or by the chart.
    own: Vec<String>,
    /// Read by Isthmus, but managed by other software.
    foreign: Vec<String>,
}

impl Plan {
    fn new<'a>(installed: impl Iterator<Item = &'a ObjectMeta>) -> Self {
        let known: BTreeSet<String> = all_crds().iter().map(|crd| crd.name_any()).collect_tree();
        let mut plan = Self::default();
        for crd in installed {
            let name = crd.name.clone().unwrap_or_default();
            let has = |(key, value): (&str, &str)| crd.labels.iter().flatten().any(|it| it.0 == key && it.1 == value);
            // The chart installs only into this namespace. `helm template` writes no such annotation.
            let release = crd.annotations.as_ref().and_then(|all| all.get("meta.helm.sh/release-namespace"));
            let is_of_chart = release.map_or(has(PART_OF), |namespace| namespace == SYSTEM_NAMESPACE);
            // If Istio was installed afterwards, its labels are alongside ours.
            let is_of_istio = has(("release", "istio")) || has((PART_OF.0, "istio"));
            // A parent chart may have put other CRDs into the same release.
            if !is_of_istio && (has(MANAGED_BY) || (is_of_chart && known.contains(&name))) {
                plan.own.push(name);
            } else if known.contains(&name) {
                plan.foreign.push(name);
            }
        }
        plan
    }
}

/// The API server removes a CRD after the last object of its kind.
async fn until_gone(client: &Client, names: &[String]) -> Result<()> {
    let api: Api<CustomResourceDefinition> = Api::all(client.clone());
    let deadline = Instant::now() + TIMEOUT;
    let mut is_announced = false;
    for name in names {
        while api.get_metadata_opt(name).await.map_err(explain)?.is_some() {
            if Instant::now() >= deadline {
                return Err(timed_out(client, name).await);
            }
            if !std::mem::replace(&mut is_announced, true) {
                note("waiting for the CRDs to be deleted");
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }
    Ok(())
}

async fn timed_out(client: &Client, crd: &str) -> anyhow::Error {
    let mut message = format!("timed out waiting for the CRD {crd} to be deleted");
    let left = objects_of(client, crd, &ListParams::default().limit(NAMED)).await.ok().flatten();
    for object in left.iter().flat_map(|(_, objects)| objects).filter(|object| !object.finalizers().is_empty()) {
        let namespace = object.namespace().map(|namespace| namespace + "/").unwrap_or_default();
        let finalizers = object.finalizers().join(", ");
        message.push_str(&format!("\n  {namespace}{}: metadata.finalizers: {finalizers}", object.name_any()));
    }
    let hint = format!(
        "run `kubectl get {crd} -A` to list the remaining objects, remove their finalizers, and run this command again"
    );
    Hint::error(message, hint)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_crds_of_hubctl_and_of_the_chart_are_deleted() {
        const KNOWN: &str = "gateways.networking.istio.io";
        let (manager, part) = (MANAGED_BY.0, PART_OF.0);
        // The name, the labels and the namespace of the Helm release; how many CRDs are deleted, and reported as kept.
        for (name, labels, release, expected) in [
            (KNOWN, json!({manager: "hubctl"}), None, (1, 0)),
            (KNOWN, json!({manager: "Helm"}), Some("isthmus-system"), (1, 0)),
            (KNOWN, json!({manager: "Helm", part: "isthmus"}), None, (1, 0)),
            (KNOWN, json!({manager: "Helm", part: "isthmus"}), Some("istio-system"), (0, 1)),
            (KNOWN, json!({manager: "hubctl", "release": "istio"}), None, (0, 1)),
            (KNOWN, json!({manager: "Helm", part: "istio"}), Some("isthmus-system"), (0, 1)),
            (KNOWN, json!({manager: "Helm"}), None, (0, 1)),
            ("newer.isthmus.dev", json!({manager: "hubctl"}), None, (1, 0)),
            ("issuers.cert-manager.io", json!({manager: "Helm"}), Some("isthmus-system"), (0, 0)),
        ] {
            let annotations = release.map(|namespace| json!({"meta.helm.sh/release-namespace": namespace}));
            let crd = json!({"name": name, "labels": labels, "annotations": annotations});
            let plan = Plan::new([serde_json::from_value(crd.clone()).unwrap()].iter());
            assert_eq!((plan.own.len(), plan.foreign.len()), expected, "{crd}");
        }
    }
}
