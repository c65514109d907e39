//! What applying objects would change in a cluster. The API server works that out, by a dry run of server-side apply.

use std::collections::BTreeSet;
use std::fmt;

use anyhow::{Context as _, Result};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use hint::Hint;
use k8s_openapi::api::apps::v1::{DaemonSet, Deployment};
use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Service, ServiceAccount};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding, Role, RoleBinding};
use kube::api::{Api, ApiResource, DeleteParams, DynamicObject, ListParams, ObjectMeta, Patch, PatchParams};
use kube::{Client, ResourceExt};
use mesh::CollectTree as _;
use serde::Serialize;
use serde_json::Value;

use super::apply::{FIELD_MANAGER, api};
use super::client::explain;
use super::manifests::{MANAGED_BY, OF_PROFILE};
use super::object::Object;

/// How many objects are compared at a time.
const CONCURRENCY: usize = 8;
/// Fields that the API server maintains.
const BOOKKEEPING: [&str; 4] = ["status", "metadata.managedFields", "metadata.generation", "metadata.resourceVersion"];

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Action {
    Create,
    Update,
    Delete,
}

/// An object that differs.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Change {
    pub(crate) action: Action,
    #[serde(serialize_with = "by_name")]
    pub(crate) object: Object,
    /// For an update, one line for each changed field.
    pub(crate) differences: Vec<String>,
    /// For an update, the object as it is.
    #[serde(skip)]
    pub(super) before: Value,
    /// The object as it will be.
    #[serde(skip)]
    pub(super) after: Value,
}

fn by_name<S: serde::Serializer>(object: &Object, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&object.full_name())
}

impl Change {
    pub(crate) fn new(action: Action, object: Object) -> Self {
        Self { action, differences: Vec::new(), before: Value::Null, after: object.content.clone(), object }
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = match self.action {
            Action::Create => '+',
            Action::Update => '~',
            Action::Delete => '-',
        };
        write!(f, "{sign} {}", self.object.full_name())?;
        self.differences.iter().try_for_each(|line| write!(f, "\n    {line}"))
    }
}

/// Whether hubctl installed an object.
pub(crate) fn is_ours(live: &impl ResourceExt) -> bool {
    live.labels().get(MANAGED_BY.0).is_some_and(|it| it == MANAGED_BY.1)
}

/// The objects that are missing or differ. Fails if the API server would reject one, or if one is somebody else's.
pub(crate) async fn of_applying(client: &Client, objects: &[Object]) -> Result<Vec<Change>> {
    let compared = objects.iter().map(async |object| {
        compare(client, object).await.with_context(|| format!("{} cannot be applied", object.full_name()))
    });
    let changes: Vec<_> = stream::iter(Vec::from_iter(compared)).buffered(CONCURRENCY).try_collect().await?;
    Ok(changes.into_iter().flatten().collect())
}

async fn compare(client: &Client, object: &Object) -> Result<Option<Change>> {
    let api = api(client, object);
    let live = api.get_opt(&object.name).await.map_err(explain)?;
    // Only these are in namespaces that others use too, such as Istio.
    let is_of_profile = object.content["metadata"]["labels"][OF_PROFILE.0] == OF_PROFILE.1;
    if is_of_profile && live.as_ref().is_some_and(|live| !is_ours(live)) {
        let hint = format!(
            "give the gateway a different name or namespace, or omit meshConfig; to let hubctl take over the \
             object, label it {}={}",
            MANAGED_BY.0, MANAGED_BY.1
        );
        return Err(Hint::error("the object already exists and was not installed by hubctl", hint));
    }
    let dry_run = PatchParams::apply(FIELD_MANAGER).force().dry_run();
    let applied = match api.patch(&object.name, &dry_run, &Patch::Apply(&object.content)).await {
        // The object's namespace does not exist yet.
        Err(kube::Error::Api(status)) if status.code == 404 => None,
        applied => Some(applied.map_err(explain)?),
    };
    let Some((live, applied)) = live.zip(applied) else { return Ok(Some(Change::new(Action::Create, object.clone()))) };
    let before = serde_json::to_value(live)?;
    let after = serde_json::to_value(applied)?;

    let differences = differences(&object.resource.kind, &before, &after);
    Ok((!differences.is_empty()).then(|| Change {
        action: Action::Update,
        object: object.clone(),
        differences,
        before,
        after,
    }))
}

/// One line for each changed field. Neither the data of a Secret nor the password in a URL is shown.
fn differences(kind: &str, before: &Value, after: &Value) -> Vec<String> {
    let mut lines = Vec::new();
    add_differences("", before, after, &mut lines);

    if kind == "Secret" && !lines.is_empty() {
        return vec!["its content changes".to_owned()];
    }
    lines.iter().map(|line| without_passwords(line)).collect()
}

fn without_passwords(line: &str) -> String {
    let mut parts = line.split("://");
    let start = parts.next().unwrap_or_default().to_owned();
    parts.fold(start, |shown, rest| {
        let authority = rest.split(['/', '"', ' ']).next().unwrap_or_default();
        authority.rfind('@').map_or_else(|| format!("{shown}://{rest}"), |at| format!("{shown}://***{}", &rest[at..]))
    })
}

fn add_differences(path: &str, old: &Value, new: &Value, lines: &mut Vec<String>) {
    if old == new || BOOKKEEPING.contains(&path) {
        return;
    }
    match (old, new) {
        (Value::Object(before), Value::Object(after)) => {
            for key in before.keys().chain(after.keys()).collect_tree::<BTreeSet<_>>() {
                add_differences(format!("{path}.{key}").trim_start_matches('.'), &old[key], &new[key], lines);
            }
        }
        (Value::Array(before), Value::Array(after)) => {
            for index in 0..before.len().max(after.len()) {
                add_differences(&format!("{path}[{index}]"), &old[index], &new[index], lines);
            }
        }
        (Value::String(before), Value::String(after)) if before.contains('\n') => {
            let (before, after): (Vec<_>, Vec<_>) = (before.lines().collect(), after.lines().collect());
            lines.push(format!("{path}:"));
            lines.extend(before.iter().filter(|line| !after.contains(line)).map(|line| format!("  - {line}")));
            lines.extend(after.iter().filter(|line| !before.contains(line)).map(|line| format!("  + {line}")));
        }
        _ => lines.push(format!("{path}: {old} -> {new}")),
    }
}

/// The objects of an earlier profile that are not among these.
pub(crate) async fn of_pruning(client: &Client, wanted: &[Object]) -> Result<Vec<Change>> {
    let kinds = [
        ApiResource::erase::<HorizontalPodAutoscaler>(&()),
        ApiResource::erase::<Deployment>(&()),
        ApiResource::erase::<DaemonSet>(&()),
        ApiResource::erase::<PodDisruptionBudget>(&()),
        ApiResource::erase::<Service>(&()),
        ApiResource::erase::<ConfigMap>(&()),
        ApiResource::erase::<ServiceAccount>(&()),
        ApiResource::erase::<RoleBinding>(&()),
        ApiResource::erase::<Role>(&()),
        ApiResource::erase::<ClusterRoleBinding>(&()),
        ApiResource::erase::<ClusterRole>(&()),
        ApiResource::erase::<Namespace>(&()),
    ];
    let ours =
        ListParams::default().labels(&format!("{}={},{}={}", MANAGED_BY.0, MANAGED_BY.1, OF_PROFILE.0, OF_PROFILE.1));
    let wanted: BTreeSet<String> = wanted.iter().map(Object::full_name).collect_tree();
    let mut changes = Vec::new();
    for resource in kinds {
        for live in Api::<DynamicObject>::all_with(client.clone(), &resource).list(&ours).await.map_err(explain)? {
            let (name, namespace) = (live.name_any(), live.namespace());
            let object = Object { resource: resource.clone(), name, namespace, content: Value::Null };
            if !wanted.contains(&object.full_name()) && live.metadata.deletion_timestamp.is_none() {
                changes.push(Change::new(Action::Delete, object));
            }
        }
    }
    Ok(changes)
}

/// Those of the operator's namespaces that do not exist. They get no label of ours, so nothing deletes them.
pub(crate) async fn missing_namespaces(client: &Client, names: BTreeSet<&str>) -> Result<Vec<Object>> {
    let mut missing = Vec::new();
    for name in names {
        if Api::<Namespace>::all(client.clone()).get_opt(name).await.map_err(explain)?.is_none() {
            let metadata = ObjectMeta { name: Some(name.to_owned()), ..ObjectMeta::default() };
            missing.push(Object::new(&Namespace { metadata, ..Namespace::default() })?);
        }
    }
    Ok(missing)
}

/// Makes the changes in their order.
pub(crate) async fn execute(client: &Client, changes: &[Change]) -> Result<()> {
    for Change { action, object, .. } in changes {
        if *action != Action::Delete {
            super::apply::apply(client, std::slice::from_ref(object)).await?;
            continue;
        }
        match api(client, object).delete(&object.name, &DeleteParams::default()).await {
            Err(kube::Error::Api(status)) if status.code == 404 => {}
            deleted => drop(deleted.map_err(explain).with_context(|| format!("{} stays", object.full_name()))?),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn differences_name_fields_and_lines_but_no_bookkeeping() {
        let old = json!({"metadata": {"generation": 1}, "spec": {"ports": [80], "a": 1}, "data": "a: 1\nb: 1\n"});
        let new =
            json!({"metadata": {"generation": 2}, "spec": {"ports": [80, 81]}, "data": "a: 1\nb: 2\n", "status": {}});
        let mut lines = Vec::new();
        add_differences("", &old, &new, &mut lines);
        assert_eq!(lines, ["data:", "  - b: 1", "  + b: 2", "spec.a: 1 -> null", "spec.ports[1]: null -> 81"]);
    }

    #[test]
    fn differences_show_no_secret() {
        let [old, new] = ["http://a", "http://user:p@ss@b/c@d"].map(|url| json!({"url": url}));

        assert_eq!(differences("Deployment", &old, &new), [r#"url: "http://a" -> "http://***@b/c@d""#]);
        assert_eq!(differences("Secret", &old, &new), ["its content changes"]);
    }
}
