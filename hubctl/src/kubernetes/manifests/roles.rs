//! Accounts and what they may do. Each rule says what for.

use std::collections::BTreeMap;

use anyhow::Result;
use federation_crds::Kind;
use federation_crds::about::{CLUSTER_ID, CLUSTERSET_ID};
use federation_crds::descriptor::{ApiOwner, Descriptor};
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding, PolicyRule, Role, RoleBinding, RoleRef, Subject};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::parts::{cluster_metadata, metadata, namespace_of, service_account};
use crate::kubernetes::object::Object;
use crate::kubernetes::settings::MemberSettings;

const AGENT: &str = "agent";
/// Roles of the cluster are named after the product, for they share one space with everybody's.
const CLUSTER_ROLE: &str = "isthmus-agent";
/// The name of the objects of [`gateway_manager`].
pub(crate) const GATEWAY_MANAGER: &str = "isthmus-gateway-manager";
pub(super) const READ: &[&str] = &["get", "list", "watch"];
pub(super) const WRITE: &[&str] = &["create", "patch", "update", "delete"];

pub(super) fn objects(settings: &MemberSettings) -> Result<Vec<Object>> {
    let role = Role { metadata: metadata(AGENT, AGENT), rules: Some(namespace_rules()) };
    let cluster_role = ClusterRole {
        metadata: cluster_metadata(AGENT, CLUSTER_ROLE),
        rules: Some([cluster_rules(), gateway_api_rules(settings)].concat()),
        aggregation_rule: None,
    };
    let subjects = Some(vec![account(AGENT)]);
    let binding =
        RoleBinding { metadata: metadata(AGENT, AGENT), role_ref: role_ref("Role", AGENT), subjects: subjects.clone() };
    let cluster_binding = ClusterRoleBinding {
        metadata: cluster_metadata(AGENT, CLUSTER_ROLE),
        role_ref: role_ref("ClusterRole", CLUSTER_ROLE),
        subjects,
    };
    Ok(vec![
        Object::new(&service_account(AGENT))?,
        Object::new(&service_account("gateway"))?,
        Object::new(&service_account("dns"))?,
        Object::new(&cluster_role)?,
        Object::new(&cluster_binding)?,
        Object::new(&role)?,
        Object::new(&binding)?,
    ])
}

/// Extends Kubernetes' roles `view`, `edit` and `admin` to the kinds of the mesh. Who may write Istio's is up to Istio's
/// operator where Istio runs, and who may write the kinds of the Gateway API is up to whoever installs their CRDs.
pub(super) fn aggregated(beside_istio: bool) -> Result<Vec<Object>> {
    let is_ours = |kind: &Descriptor| match kind.api.owner {
        ApiOwner::GatewayApi => false,
        ApiOwner::Istio => !beside_istio,
        _ => true,
    };
    let role = |name: &str, into: &[&str], kinds: BTreeMap<&str, Vec<&str>>, verbs: &[&str]| {
        let mut metadata = cluster_metadata(AGENT, name);
        let label = |role: &&str| (format!("rbac.authorization.k8s.io/aggregate-to-{role}"), "true".to_owned());
        metadata.labels.get_or_insert_default().extend(into.iter().map(label));
        let rules = Some(kinds.iter().map(|(group, kinds)| rule(group, kinds, verbs)).collect());
        Object::new(&ClusterRole { metadata, rules, aggregation_rule: None })
    };
    let written = custom_kinds(|kind| is_ours(kind) && kind.is_configuration());
    Ok(vec![
        role("isthmus-view", &["view", "edit", "admin"], custom_kinds(is_ours), READ)?,
        role("isthmus-edit", &["edit", "admin"], written, &[WRITE, &["deletecollection"]].concat())?,
    ])
}

/// The service account of a component.
pub(super) fn account(component: &str) -> Subject {
    let namespace = Some(namespace_of(component).to_owned());
    Subject { kind: "ServiceAccount".to_owned(), name: component.to_owned(), namespace, api_group: None }
}

pub(super) fn role_ref(kind: &str, name: &str) -> RoleRef {
    RoleRef { api_group: Some("rbac.authorization.k8s.io".to_owned()), kind: kind.to_owned(), name: name.to_owned() }
}

fn cluster_rules() -> Vec<PolicyRule> {
    let mut rules = vec![
        // The objects that describe the mesh.
        rule("", &["namespaces", "nodes", "pods"], READ),
        // … and the derived Services of imports with their endpoints.
        rule("", &["services"], &[READ, WRITE].concat()),
        rule("discovery.k8s.io", &["endpointslices"], &[READ, WRITE].concat()),
        // OpenShift requires this of whoever lists the address of a pod in a slice. Other platforms ignore it.
        rule("discovery.k8s.io", &["endpointslices/restricted"], &["create"]),
        // Istio's MeshConfig, and the roots that the agent hands to the pods of a namespace. No other ConfigMap.
        // Server-side apply names the object that it creates, so `create` can be confined too.
        named("", &["configmaps"], &["istio"], READ),
        named("", &["configmaps"], &["isthmus-proxy"], &[READ, WRITE].concat()),
        rule("", &["events"], &["create", "patch"]),
        rule("events.k8s.io", &["events"], &["create", "patch"]),
        // Which kinds are installed, and which of their versions is stored.
        rule("apiextensions.k8s.io", &["customresourcedefinitions"], READ),
        // Authenticates certificate requests.
        rule("authentication.k8s.io", &["tokenreviews"], &["create"]),
        // The certificate of the webhooks is renewed there.
        named(
            "admissionregistration.k8s.io",
            &["mutatingwebhookconfigurations"],
            &[injection::WEBHOOK_CONFIGURATION],
            &[READ, &["patch", "update"]].concat(),
        ),
        named(
            "admissionregistration.k8s.io",
            &["validatingwebhookconfigurations"],
            &[injection::VALIDATOR_CONFIGURATION],
            &[READ, &["update"]].concat(),
        ),
        rule("multicluster.x-k8s.io", &["serviceimports"], WRITE),
        // Derived objects name the import as their owner, and go with it.
        rule("multicluster.x-k8s.io", &["serviceimports/finalizers"], &["update"]),
        // The names of the cluster and of its mesh, for other software.
        named("about.k8s.io", &["clusterproperties"], &[CLUSTER_ID, CLUSTERSET_ID], &["get", "update"]),
        rule("about.k8s.io", &["clusterproperties"], &["create"]),
    ];
    for (group, kinds) in custom_kinds(|kind| kind.api.owner != ApiOwner::GatewayApi) {
        rules.push(rule(group, &kinds, READ));
        let status: Vec<String> = kinds.iter().map(|kind| format!("{kind}/status")).collect();
        rules.push(rule(group, &status.iter().map(String::as_str).collect::<Vec<_>>(), &["get", "patch", "update"]));
    }
    rules
}

fn gateway_api_rules(settings: &MemberSettings) -> Vec<PolicyRule> {
    let group = federation_crds::gateway_api::GROUP;
    let kinds = custom_kinds(|kind| kind.api.group == group).remove(group).unwrap_or_default();
    let with_status = kinds.iter().filter(|plural| **plural != Kind::ReferenceGrant.descriptor().plural);
    let status: Vec<String> = with_status.map(|plural| format!("{plural}/status")).collect();
    let mut rules = vec![
        rule(group, &kinds, READ),
        rule(group, &status.iter().map(String::as_str).collect::<Vec<_>>(), &["patch"]),
        // The agent's own class, if it is missing.
        rule(group, &["gatewayclasses"], &["create"]),
    ];
    if settings.deploys_gateways_everywhere() {
        rules.extend(gateway_manager_rules());
    }
    rules
}

fn gateway_manager_rules() -> Vec<PolicyRule> {
    let manage = [READ, &["create", "patch", "delete"]].concat();
    vec![
        rule("apps", &["deployments"], &manage),
        rule("", &["serviceaccounts"], &manage),
        // The certificates and parameters of Gateways.
        rule("", &["configmaps", "secrets"], READ),
        rule("autoscaling", &["horizontalpodautoscalers"], &manage),
        rule("policy", &["poddisruptionbudgets"], &manage),
    ]
}

/// The Role and the RoleBinding that let the agent deploy gateways in one namespace.
pub(crate) fn gateway_manager(namespace: &str) -> Result<[Object; 2]> {
    let metadata = ObjectMeta { namespace: Some(namespace.to_owned()), ..cluster_metadata(AGENT, GATEWAY_MANAGER) };
    for_agent(metadata, gateway_manager_rules())
}

/// A Role, and its binding to the agent.
pub(super) fn for_agent(metadata: ObjectMeta, rules: Vec<PolicyRule>) -> Result<[Object; 2]> {
    let role_ref = role_ref("Role", metadata.name.as_deref().unwrap_or_default());
    Ok([
        Object::new(&Role { metadata: metadata.clone(), rules: Some(rules) })?,
        Object::new(&RoleBinding { metadata, role_ref, subjects: Some(vec![account(AGENT)]) })?,
    ])
}

/// Returns the agent's rules in its own namespace. They cover the cluster's CA, the agent's state, the Lease of the
/// agent that writes, and the token with which a listed cluster joins.
fn namespace_rules() -> Vec<PolicyRule> {
    vec![
        rule("", &["secrets"], &[READ, &["create", "update", "delete"]].concat()),
        named("coordination.k8s.io", &["leases"], &[AGENT], &[READ, &["update"]].concat()),
        rule("coordination.k8s.io", &["leases"], &["create"]),
        named("", &["serviceaccounts/token"], &[AGENT], &["create"]),
    ]
}

/// Some of the kinds that have a CRD, by API group.
fn custom_kinds(is_wanted: impl Fn(&Descriptor) -> bool) -> BTreeMap<&'static str, Vec<&'static str>> {
    let mut kinds: BTreeMap<_, Vec<_>> = BTreeMap::new();
    let custom = Kind::ALL.iter().map(|kind| kind.descriptor()).filter(|it| it.api.owner != ApiOwner::Kubernetes);
    for kind in custom.filter(|it| is_wanted(it)) {
        kinds.entry(kind.api.group).or_default().push(kind.plural);
    }
    kinds
}

pub(super) fn rule(group: &str, resources: &[&str], verbs: &[&str]) -> PolicyRule {
    let owned = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>();
    PolicyRule {
        api_groups: Some(vec![group.to_owned()]),
        resources: Some(owned(resources)),
        verbs: owned(verbs),
        ..PolicyRule::default()
    }
}

/// A rule for objects with these names alone.
fn named(group: &str, resources: &[&str], names: &[&str], verbs: &[&str]) -> PolicyRule {
    let resource_names = Some(names.iter().map(|name| (*name).to_owned()).collect());
    PolicyRule { resource_names, ..rule(group, resources, verbs) }
}
