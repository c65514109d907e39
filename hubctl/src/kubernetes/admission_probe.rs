//! Pods that are created as a dry run. The API server calls all webhooks and policies for them, and stores nothing.

use std::time::Duration;

use anyhow::{Context as _, Result};
use injection::{INJECTION_LABEL, NamespacePolicy, SYSTEM_NAMESPACES};
use k8s_openapi::api::core::v1::{Namespace, Pod, ServiceAccount};
use kube::api::{Api, DeleteParams, ListParams, PostParams};
use kube::runtime::wait::await_condition;
use kube::{Client, ResourceExt as _};
use serde_json::json;

use super::client::explain;
use super::object::Object;

/// How many namespaces with injection are tried.
const NAMESPACES_MAX: usize = 10;
/// How long a new namespace may take to get its service account.
const ACCOUNT_TIMEOUT: Duration = Duration::from_secs(30);

/// What becomes of a pod that should get a sidecar.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Admission {
    /// It gets one, in this namespace.
    Injected(String),
    /// No such pod can be created, for this reason.
    Blocked(String),
    /// The pod was rejected for a reason of its own, or the operator may not create it.
    Unknown(String),
}

async fn dry_run(client: &Client, namespace: &str, pod: &Pod) -> kube::Result<Pod> {
    Api::namespaced(client.clone(), namespace).create(&PostParams { dry_run: true, field_manager: None }, pod).await
}

/// Fails if the API server would reject the pods of a Deployment or StatefulSet. Other objects have no pods to try.
pub(crate) async fn check_pods_of(client: &Client, workload: &Object) -> Result<()> {
    let Some(template) = workload.content.pointer("/spec/template") else { return Ok(()) };
    let mut pod: Pod = serde_json::from_value(template.clone())?;
    pod.metadata.generate_name = Some(format!("{}-", workload.name));
    let tried = dry_run(client, workload.namespace.as_deref().unwrap_or_default(), &pod).await;
    let rejected = |error| match error {
        kube::Error::Api(status) => hint::Hint::error(
            status.message.clone(),
            "set what the cluster's policies require with --values; see docs/install/settings.md",
        ),
        other => explain(other),
    };
    tried.map(drop).map_err(rejected).with_context(|| format!("the pods of {} would be rejected", workload.title()))
}

/// Tries a pod in the namespaces that have injection enabled. If there is none, the pod asks for a sidecar itself, or, where
/// that is left to Istio, gets a namespace of its own for a moment.
pub(crate) async fn sidecar_injection(client: &Client, image: &str, beside_istio: bool) -> Result<Admission> {
    let api = Api::<Namespace>::all(client.clone());
    let mut namespaces = api.list_metadata(&ListParams::default()).await.map_err(explain)?.items;
    namespaces.retain(|it| it.metadata.deletion_timestamp.is_none() && !SYSTEM_NAMESPACES.contains(&&*it.name_any()));
    let with = |policy| {
        let own = namespaces.iter().filter(move |it| !beside_istio || it.labels().contains_key(INJECTION_LABEL));
        own.filter(move |it| NamespacePolicy::from_labels(it.labels()) == policy).map(|it| it.name_any())
    };
    let enabled = with(NamespacePolicy::Enabled).take(NAMESPACES_MAX).map(|name| (name, true));
    let on_request = with(NamespacePolicy::OnRequest).filter(|name| name == "default").map(|name| (name, false));
    let mut found = None;
    for (namespace, is_enabled) in enabled.chain(on_request) {
        if !is_enabled && matches!(found, Some(Admission::Injected(_))) {
            break;
        }
        match judge(&namespace, dry_run(client, &namespace, &test_pod(image)).await) {
            blocked @ Admission::Blocked(_) => return Ok(blocked),
            _ if matches!(found, Some(Admission::Injected(_))) => {}
            other => found = Some(other),
        }
    }
    match found {
        Some(injected @ Admission::Injected(_)) => Ok(injected),
        _ => Ok(in_own_namespace(client, image).await.unwrap_or_else(|error| Admission::Unknown(format!("{error:#}")))),
    }
}

async fn in_own_namespace(client: &Client, image: &str) -> Result<Admission> {
    let api = Api::<Namespace>::all(client.clone());
    let labels = json!({INJECTION_LABEL: "enabled", "istio-injection": "disabled"});
    let namespace = serde_json::from_value(json!({"metadata": {"generateName": "isthmus-verify-", "labels": labels}}))?;
    let name = api.create(&PostParams::default(), &namespace).await.map_err(explain)?.name_any();
    let accounts = Api::<ServiceAccount>::namespaced(client.clone(), &name);
    let has_account = await_condition(accounts, "default", |account: Option<&ServiceAccount>| account.is_some());
    // Without the account the dry run says what is wrong.
    let _late = tokio::time::timeout(ACCOUNT_TIMEOUT, Box::pin(has_account)).await;
    let admission = judge(&name, dry_run(client, &name, &test_pod(image)).await);
    api.delete(&name, &DeleteParams::default()).await.map_err(explain)?;
    Ok(admission)
}

/// It meets the Pod Security Standard `restricted`, so that only the injected containers can violate it.
fn test_pod(image: &str) -> Pod {
    let security = json!({"allowPrivilegeEscalation": false, "runAsNonRoot": true, "capabilities": {"drop": ["ALL"]},
        "seccompProfile": {"type": "RuntimeDefault"}});
    let resources = json!({"limits": {"cpu": "10m", "memory": "16Mi"}});
    let pod = json!({
        "metadata": {"generateName": "verify-install-", "labels": {"sidecar.istio.io/inject": "true"}},
        "spec": {"containers": [{"name": "app", "image": image, "securityContext": security, "resources": resources}]},
    });
    serde_json::from_value(pod).unwrap_or_default()
}

fn judge(namespace: &str, outcome: kube::Result<Pod>) -> Admission {
    let why = match outcome {
        Ok(pod) if injection::has_sidecar(&pod) => return Admission::Injected(namespace.to_owned()),
        Ok(_) => return Admission::Blocked(format!("a pod in {namespace} is admitted without a sidecar")),
        Err(kube::Error::Api(status)) => status.message.clone(),
        Err(other) => return Admission::Unknown(other.to_string()),
    };
    let hint = if why.contains("failed calling webhook") && why.contains("isthmus.dev") {
        "the API server must reach the port `webhook` of the agent's pods; check firewalls and NetworkPolicies"
    } else if why.contains(injection::CAPTURE_CONTAINER) || why.contains("NET_ADMIN") {
        "the namespace forbids the init container; see docs/install/restricted-clusters.md"
    } else {
        return Admission::Unknown(why);
    };
    Admission::Blocked(format!("no pod with a sidecar can be created in {namespace}: {why}; hint: {hint}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_rejection_because_of_the_mesh_counts_against_it() {
        let rejected = |message: &str| {
            let status = serde_json::from_value(json!({"code": 403, "message": message})).unwrap();
            matches!(judge("shop", Err(kube::Error::Api(status))), Admission::Blocked(_))
        };
        assert!(rejected(r#"failed calling webhook "namespace.sidecar.isthmus.dev": context deadline exceeded"#));
        assert!(rejected(r#"violates PodSecurity "baseline:latest": (container "isthmus-capture" must not include"#));
        assert!(!rejected("exceeded quota: pods") && !rejected(r#"failed calling webhook "policy.example""#));
        assert!(matches!(judge("shop", Ok(test_pod("a"))), Admission::Blocked(_)));
        assert!(test_pod("a").spec.is_some());
    }
}
