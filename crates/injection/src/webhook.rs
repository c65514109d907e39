//! Which pods an API server asks the agent about.

use std::collections::BTreeMap;

use k8s_openapi::api::admissionregistration::v1::{
    MutatingWebhook, MutatingWebhookConfiguration, RuleWithOperations, ServiceReference, WebhookClientConfig,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement, ObjectMeta};

use crate::names::{INJECTION_LABEL, ISTIO_INJECT, ISTIO_INJECTION_LABEL, ISTIO_REVISION_LABEL};
use crate::policy::{AFFIRMATIONS, NamespacePolicy, SYSTEM_NAMESPACES};
use crate::revision::{DEFAULT_REVISION, Revision, agent_name};

/// The name of the MutatingWebhookConfiguration.
pub const WEBHOOK_CONFIGURATION: &str = "isthmus-sidecar-injector";

/// Selects the namespaces that Isthmus injects.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Scope {
    /// Istio's injector is installed and keeps its labels: only namespaces with ours get our sidecars.
    pub beside_istio: bool,
    /// The non-default revisions.
    pub revisions: Vec<Revision>,
}

/// Whether this is the configuration of one of Istio's injectors.
pub fn is_istios_injector(configuration: &MutatingWebhookConfiguration) -> bool {
    configuration.webhooks.iter().flatten().any(|webhook| webhook.name.ends_with("sidecar-injector.istio.io"))
}

impl NamespacePolicy {
    /// The path of the webhook for pods of such a namespace. The API server knows the namespace's labels, the agent need
    /// not read them.
    pub fn webhook_path(self) -> &'static str {
        match self {
            Self::Enabled => "/inject/enabled",
            Self::Disabled => "/inject/disabled",
            Self::OnRequest => "/inject/on-request",
        }
    }

    /// The policy of a path.
    pub fn from_webhook_path(path: &str) -> Option<Self> {
        [Self::Enabled, Self::Disabled, Self::OnRequest].into_iter().find(|policy| policy.webhook_path() == path)
    }
}

/// The configuration that the installer applies. It has no `caBundle`: the agent owns that field.
///
/// Pods of namespaces without a label are created without a question, so that an agent that is down does not block them.
/// A pod that asks for a sidecar is an exception, and so are all pods of labelled namespaces: without a sidecar they
/// would run outside of the mesh's rules.
pub fn webhook_configuration(scope: &Scope) -> MutatingWebhookConfiguration {
    let revisions = [None].into_iter().chain(scope.revisions.iter().map(Some));
    let of_revision = |revision| selections(scope, revision).into_iter().map(move |it| it.webhook(revision));
    let webhooks = Some(revisions.flat_map(of_revision).collect());
    MutatingWebhookConfiguration { metadata: metadata(WEBHOOK_CONFIGURATION), webhooks }
}

pub(crate) fn metadata(name: &str) -> ObjectMeta {
    let labels = [("app.kubernetes.io/name", "isthmus-agent"), ("app.kubernetes.io/part-of", "isthmus")];
    let labels = labels.into_iter().chain([("app.kubernetes.io/managed-by", "hubctl")]);
    ObjectMeta {
        name: Some(name.to_owned()),
        // AKS would add to the namespace selectors, and a later `helm upgrade` would conflict with that.
        annotations: Some([("admissions.enforcer/disabled".to_owned(), "true".to_owned())].into()),
        labels: Some(labels.map(|(name, value)| (name.to_owned(), value.to_owned())).collect::<BTreeMap<_, _>>()),
        ..ObjectMeta::default()
    }
}

/// A path at the agents of a revision.
pub(crate) fn client_config(revision: Option<&Revision>, path: &str) -> WebhookClientConfig {
    let (name, namespace) = (agent_name(revision), "isthmus-system".to_owned());
    let service = ServiceReference { name, namespace, path: Some(path.to_owned()), port: Some(443) };
    WebhookClientConfig { ca_bundle: None, service: Some(service), url: None }
}

pub(crate) fn selector(requirements: Vec<LabelSelectorRequirement>) -> LabelSelector {
    LabelSelector { match_expressions: Some(requirements), match_labels: None }
}

/// The pods of one revision. No pod is in two selections, of whichever revisions.
fn selections(scope: &Scope, revision: Option<&Revision>) -> Vec<Selection> {
    let absent = |label: &str| requirement(label, "DoesNotExist", &[]);
    let enabled = |label: &str| requirement(label, "In", &["enabled"]);
    let named = || requirement(ISTIO_REVISION_LABEL, "In", &[revision.map_or(DEFAULT_REVISION, Revision::as_str)]);
    let unlabelled = || vec![absent(INJECTION_LABEL), absent(ISTIO_INJECTION_LABEL), absent(ISTIO_REVISION_LABEL)];
    let not_declined = || requirement(ISTIO_INJECT, "NotIn", &["false"]);
    let all_pods =
        |name, namespace| Selection { name, policy: NamespacePolicy::Enabled, namespace, pod: vec![not_declined()] };

    let others: Vec<&str> = scope.revisions.iter().map(Revision::as_str).collect();
    let of_revision = match revision {
        Some(_) => Some(named()),
        None => (!others.is_empty()).then(|| requirement(ISTIO_REVISION_LABEL, "NotIn", &others)),
    };
    let mut selections =
        vec![all_pods("namespace", [enabled(INJECTION_LABEL)].into_iter().chain(of_revision).collect())];
    if scope.beside_istio {
        return selections;
    }
    selections.push(all_pods("rev-namespace", vec![absent(INJECTION_LABEL), absent(ISTIO_INJECTION_LABEL), named()]));
    selections.push(Selection { pod: vec![not_declined(), named()], ..all_pods("rev-pod", unlabelled()) });
    if revision.is_none() {
        selections.push(all_pods("istio-namespace", vec![absent(INJECTION_LABEL), enabled(ISTIO_INJECTION_LABEL)]));
        let pod = vec![requirement(ISTIO_INJECT, "In", &AFFIRMATIONS), absent(ISTIO_REVISION_LABEL)];
        selections.push(Selection { name: "pod", policy: NamespacePolicy::OnRequest, namespace: unlabelled(), pod });
    }
    selections
}

/// One webhook: pods that match both selectors.
struct Selection {
    name: &'static str,
    policy: NamespacePolicy,
    namespace: Vec<LabelSelectorRequirement>,
    pod: Vec<LabelSelectorRequirement>,
}

impl Selection {
    fn webhook(self, revision: Option<&Revision>) -> MutatingWebhook {
        let mut namespace = self.namespace;
        namespace.push(requirement("kubernetes.io/metadata.name", "NotIn", &SYSTEM_NAMESPACES));
        MutatingWebhook {
            name: match revision {
                None => format!("{}.sidecar.isthmus.dev", self.name),
                Some(revision) => format!("{}.{revision}.sidecar.isthmus.dev", self.name),
            },
            admission_review_versions: vec!["v1".to_owned()],
            client_config: client_config(revision, self.policy.webhook_path()),
            failure_policy: Some("Fail".to_owned()),
            match_conditions: None,
            match_policy: Some("Equivalent".to_owned()),
            namespace_selector: Some(selector(namespace)),
            object_selector: Some(selector(self.pod)),
            // A later webhook may add a container with probes.
            reinvocation_policy: Some("IfNeeded".to_owned()),
            rules: Some(vec![RuleWithOperations {
                api_groups: Some(vec![String::new()]),
                api_versions: Some(vec!["v1".to_owned()]),
                operations: Some(vec!["CREATE".to_owned()]),
                resources: Some(vec!["pods".to_owned()]),
                scope: Some("Namespaced".to_owned()),
            }]),
            side_effects: "None".to_owned(),
            timeout_seconds: Some(10),
        }
    }
}

pub(crate) fn requirement(label: &str, operator: &str, values: &[&str]) -> LabelSelectorRequirement {
    LabelSelectorRequirement {
        key: label.to_owned(),
        operator: operator.to_owned(),
        values: (!values.is_empty()).then(|| values.iter().map(|value| (*value).to_owned()).collect()),
    }
}

#[cfg(test)]
mod tests {
    use kube::core::{Selector, SelectorExt as _};

    use super::*;

    type Labels = BTreeMap<String, String>;

    /// The agents and paths that would be asked about a pod.
    fn services(scope: &Scope, namespace: &Labels, pod: &Labels) -> Vec<ServiceReference> {
        let matches = |selector: Option<LabelSelector>, labels: &Labels| {
            Selector::try_from(selector.unwrap()).unwrap().matches(labels)
        };
        let webhooks = webhook_configuration(scope).webhooks.unwrap().into_iter();
        let matching = webhooks
            .filter(|webhook| matches(webhook.namespace_selector.clone(), namespace))
            .filter(|webhook| matches(webhook.object_selector.clone(), pod));
        matching.map(|webhook| webhook.client_config.service.unwrap()).collect()
    }

    fn asked(namespace: &Labels, pod: &Labels) -> Vec<NamespacePolicy> {
        let policy = |service: ServiceReference| NamespacePolicy::from_webhook_path(&service.path.unwrap()).unwrap();
        services(&Scope::default(), namespace, pod).into_iter().map(policy).collect()
    }

    #[test]
    fn labels_choose_one_revision_and_beside_istio_only_ours_counts() {
        // Labels of the namespace and of the pod; who is asked without Istio, and beside it.
        for (namespace, pod, alone, beside) in [
            ("{istio-injection: enabled}", "{}", "agent", ""),
            ("{istio-injection: enabled, istio.io/rev: canary}", "{}", "agent", ""),
            ("{istio.io/rev: default}", "{}", "agent", ""),
            ("{istio.io/rev: canary}", "{}", "agent-canary", ""),
            ("{istio.io/rev: canary}", "{sidecar.istio.io/inject: 'false'}", "", ""),
            ("{istio.io/rev: canary}", "{istio.io/rev: default}", "agent-canary", ""),
            ("{istio.io/rev: 1-28}", "{}", "", ""),
            ("{}", "{istio.io/rev: canary, sidecar.istio.io/inject: 'true'}", "agent-canary", ""),
            ("{}", "{sidecar.istio.io/inject: 'true'}", "agent", ""),
            ("{isthmus.dev/injection: enabled, istio-injection: disabled}", "{}", "agent", "agent"),
            ("{isthmus.dev/injection: enabled, istio.io/rev: 1-28}", "{}", "agent", "agent"),
            ("{isthmus.dev/injection: enabled, istio.io/rev: canary}", "{}", "agent-canary", "agent-canary"),
            ("{isthmus.dev/injection: disabled, istio.io/rev: canary}", "{}", "", ""),
        ] {
            let [of_namespace, of_pod] = [namespace, pod].map(|text| serde_saphyr::from_str(text).unwrap());
            let agents = [false, true].map(|beside_istio| {
                let scope = Scope { beside_istio, revisions: vec!["canary".parse().unwrap()] };
                services(&scope, &of_namespace, &of_pod).into_iter().map(|service| service.name).collect::<String>()
            });
            assert_eq!(agents, [alone, beside], "{namespace} {pod}");
        }
    }

    fn labels(pairs: &[(&str, Option<&str>)]) -> BTreeMap<String, String> {
        pairs.iter().filter_map(|(name, value)| Some((name.to_string(), value.as_ref()?.to_string()))).collect()
    }

    #[test]
    fn selectors_agree_with_the_policy_of_a_namespace() {
        let values = [None, Some("enabled"), Some("disabled")];
        for (ours, istio) in values.into_iter().flat_map(|ours| values.map(|istio| (ours, istio))) {
            for revision in [None, Some("canary"), Some("default")] {
                let namespace = labels(&[
                    (INJECTION_LABEL, ours),
                    (ISTIO_INJECTION_LABEL, istio),
                    (ISTIO_REVISION_LABEL, revision),
                ]);
                let policy = NamespacePolicy::from_labels(&namespace);
                for inject in [None, Some("true"), Some("false")] {
                    let expected = match (policy, inject) {
                        (_, Some("false")) | (NamespacePolicy::Disabled, _) | (NamespacePolicy::OnRequest, None) => {
                            vec![]
                        }
                        _ => vec![policy],
                    };
                    assert_eq!(
                        asked(&namespace, &labels(&[(ISTIO_INJECT, inject)])),
                        expected,
                        "{namespace:?} {inject:?}"
                    );
                }
                let system =
                    labels(&[(INJECTION_LABEL, ours), ("kubernetes.io/metadata.name", Some("isthmus-system"))]);
                assert_eq!(asked(&system, &labels(&[(ISTIO_INJECT, Some("true"))])), []);
            }
        }
    }
}
