//! Which objects an API server has the agent validate.

use k8s_openapi::api::admissionregistration::v1::{
    MatchCondition, RuleWithOperations, ValidatingWebhook, ValidatingWebhookConfiguration,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelectorRequirement;

use crate::names::{INJECTION_LABEL, ISTIO_REVISION_LABEL};
use crate::policy::SYSTEM_NAMESPACES;
use crate::revision::Revision;
use crate::webhook::{Scope, client_config, metadata, requirement, selector};

/// The name of the ValidatingWebhookConfiguration.
pub const VALIDATOR_CONFIGURATION: &str = "isthmus-validator";
/// The path of the webhook.
pub const VALIDATE_PATH: &str = "/validate";

const NAMESPACE_NAME: &str = "kubernetes.io/metadata.name";
/// Other Services have nothing that we could find wrong, and need not wait for an answer.
const HAS_MESH_METADATA: &str = "(has(object.metadata.labels) && object.metadata.labels.exists(key, key.startsWith('isthmus.dev/'))) || \
    (has(object.metadata.annotations) && \
    object.metadata.annotations.exists(key, key.startsWith('isthmus.dev/') || key.startsWith('networking.istio.io/')))";

/// A kind that configures the mesh.
#[derive(Debug, Clone, Copy)]
pub struct Resource<'a> {
    /// Its API group.
    pub group: &'a str,
    /// The plural resource name, as used in RBAC roles.
    pub plural: &'a str,
    /// Whether Istio reads it too.
    pub is_of_istio: bool,
}

/// One webhook of each revision.
struct Selection {
    name: &'static str,
    rules: Vec<RuleWithOperations>,
    namespace: Vec<LabelSelectorRequirement>,
    condition: Option<&'static str>,
}

/// The configuration that the installer applies. It has no `caBundle`: the agent owns that field.
///
/// A webhook that does not answer lets the object in. Otherwise nobody could repair the configuration while the agents are
/// down, and the agent validates each object again when it reads it.
pub fn validator_configuration(scope: &Scope, resources: &[Resource<'_>]) -> ValidatingWebhookConfiguration {
    let selections = selections(scope, resources);
    let revisions = [None].into_iter().chain(scope.revisions.iter().map(Some));
    let webhooks = revisions.flat_map(|revision| selections.iter().map(move |it| it.webhook(scope, revision)));
    ValidatingWebhookConfiguration { metadata: metadata(VALIDATOR_CONFIGURATION), webhooks: Some(webhooks.collect()) }
}

fn selections(scope: &Scope, resources: &[Resource<'_>]) -> Vec<Selection> {
    let rules = |is_of_istio| {
        resources.iter().filter(|it| it.is_of_istio == is_of_istio).map(|it| rule(it.group, it.plural)).collect()
    };
    // Istio implements more than we do, and its namespaces are none of our business.
    let ours = || Vec::from_iter(scope.beside_istio.then(|| requirement(INJECTION_LABEL, "In", &["enabled"])));
    let of_users = [ours(), vec![requirement(NAMESPACE_NAME, "NotIn", &SYSTEM_NAMESPACES)]].concat();
    let root = [ours(), vec![requirement(NAMESPACE_NAME, "In", &["istio-system"])]].concat();
    let is_mesh_config = "object.metadata.name == 'istio'";
    vec![
        Selection { name: "istio", rules: rules(true), namespace: ours(), condition: None },
        Selection { name: "multicluster", rules: rules(false), namespace: Vec::new(), condition: None },
        Selection {
            name: "service",
            rules: vec![rule("", "services")],
            namespace: of_users,
            condition: Some(HAS_MESH_METADATA),
        },
        Selection {
            name: "mesh-config",
            rules: vec![rule("", "configmaps")],
            namespace: root,
            condition: Some(is_mesh_config),
        },
    ]
}

/// Neither deletions nor subresources such as `status`.
fn rule(group: &str, plural: &str) -> RuleWithOperations {
    RuleWithOperations {
        api_groups: Some(vec![group.to_owned()]),
        api_versions: Some(vec!["*".to_owned()]),
        operations: Some(vec!["CREATE".to_owned(), "UPDATE".to_owned()]),
        resources: Some(vec![plural.to_owned()]),
        scope: Some("Namespaced".to_owned()),
    }
}

impl Selection {
    /// As in Istio, the label `istio.io/rev` of an object chooses who validates it.
    fn webhook(&self, scope: &Scope, revision: Option<&Revision>) -> ValidatingWebhook {
        let others: Vec<&str> = scope.revisions.iter().map(Revision::as_str).collect();
        let of_revision = match revision {
            Some(revision) => Some(requirement(ISTIO_REVISION_LABEL, "In", &[revision.as_str()])),
            None => (!others.is_empty()).then(|| requirement(ISTIO_REVISION_LABEL, "NotIn", &others)),
        };
        let of_users = requirement("app.kubernetes.io/managed-by", "NotIn", &["isthmus-agent"]);
        let condition =
            |expression: &str| MatchCondition { name: self.name.to_owned(), expression: expression.to_owned() };
        ValidatingWebhook {
            name: match revision {
                None => format!("{}.validation.isthmus.dev", self.name),
                Some(revision) => format!("{}.{revision}.validation.isthmus.dev", self.name),
            },
            admission_review_versions: vec!["v1".to_owned()],
            client_config: client_config(revision, VALIDATE_PATH),
            failure_policy: Some("Ignore".to_owned()),
            match_conditions: self.condition.map(|expression| vec![condition(expression)]),
            match_policy: Some("Equivalent".to_owned()),
            namespace_selector: Some(self.namespace.clone()).filter(|all| !all.is_empty()).map(selector),
            object_selector: Some(selector([of_users].into_iter().chain(of_revision).collect())),
            rules: Some(self.rules.clone()),
            side_effects: "None".to_owned(),
            timeout_seconds: Some(5),
        }
    }
}

#[cfg(test)]
mod tests {
    use kube::core::{Selector, SelectorExt as _};

    use super::*;

    #[test]
    fn one_revision_is_asked_and_beside_istio_only_about_our_namespaces() {
        let resources = [("routes", true), ("exports", false)].map(|(plural, is_of_istio)| Resource {
            group: "g",
            plural,
            is_of_istio,
        });
        // The kind, the labels of the namespace and of the object; who is asked without Istio, and beside it.
        for (plural, namespace, object, alone, beside) in [
            ("routes", "{}", "{}", "agent", ""),
            ("routes", "{istio-injection: enabled}", "{istio.io/rev: 1-28}", "agent", ""),
            ("routes", "{isthmus.dev/injection: enabled}", "{}", "agent", "agent"),
            ("routes", "{isthmus.dev/injection: enabled}", "{istio.io/rev: canary}", "agent-canary", "agent-canary"),
            ("exports", "{}", "{}", "agent", "agent"),
            ("services", "{kubernetes.io/metadata.name: isthmus-system}", "{}", "", ""),
            ("services", "{}", "{app.kubernetes.io/managed-by: isthmus-agent}", "", ""),
        ] {
            let matches = |selector: &Option<_>, labels: &str| {
                let selector: k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector =
                    selector.clone().unwrap_or_default();
                Selector::try_from(selector).unwrap().matches(&serde_saphyr::from_str(labels).unwrap())
            };
            let asked = [false, true].map(|beside_istio| {
                let scope = Scope { beside_istio, revisions: vec!["canary".parse().unwrap()] };
                let webhooks = validator_configuration(&scope, &resources).webhooks.unwrap().into_iter();
                let asked = webhooks
                    .filter(|it| {
                        it.rules.iter().flatten().any(|it| *it == rule(&it.api_groups.as_ref().unwrap()[0], plural))
                    })
                    .filter(|it| matches(&it.namespace_selector, namespace) && matches(&it.object_selector, object));
                asked.map(|it| it.client_config.service.unwrap().name).collect::<String>()
            });
            assert_eq!(asked, [alone, beside], "{plural} {namespace} {object}");
        }
    }
}
