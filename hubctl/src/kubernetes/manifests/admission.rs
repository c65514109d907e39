//! What the API server checks for us: the validating webhook, and the policy that confines the agent.

use anyhow::Result;
use federation_crds::descriptor::ApiOwner;
use federation_crds::{GLOBAL_LABEL, Kind};
use injection::{Resource, Scope, validator_configuration};
use k8s_openapi::api::admissionregistration::v1::{ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding};
use mesh::model::SYSTEM_NAMESPACE;
use serde_json::{Value, from_value, json};

use super::gateway_policy;
use super::parts::cluster_metadata;
use crate::kubernetes::object::Object;
use crate::kubernetes::settings::MemberSettings;

const POLICY: &str = "isthmus-agent";
const FAILOVER_POLICY: &str = "isthmus-agent-failover";

/// A CEL expression for the Service to which kube-proxy adds the endpoints of a slice. The slices of a headless import
/// have no such Service.
const SERVICE_OF_SLICE: &str = "object.metadata.?labels[?'kubernetes.io/service-name'].orValue('derived-')";
/// The label of the slices of a derived Service. The agent's slices without it are subject to [`failover_policy`].
const SOURCE_CLUSTER: &str = "multicluster.kubernetes.io/source-cluster";
/// What follows the name of a global Service in the names of its failover slices.
const FAILOVER_INFIX: &str = ".isthmus-failover-";

pub(super) fn validator(scope: &Scope) -> Result<Object> {
    let resource = |kind: Kind| {
        let it = kind.descriptor();
        Resource { group: it.api.group, plural: it.plural, is_of_istio: it.api.owner == ApiOwner::Istio }
    };
    Object::new(&validator_configuration(scope, &Kind::of_configuration().map(resource).collect::<Vec<_>>()))
}

/// A role can only allow all Services and EndpointSlices or none. This narrows it to those that the agent derives from
/// imports, and [`failover_policy`] keeps those from taking the traffic of a Service that is not global. If the agent
/// deploys Gateways, it may also write their objects.
pub(super) fn agent_policy(image: &str, settings: &MemberSettings) -> Result<Vec<Object>> {
    let rule = |group: &str, resource: &str| {
        let operations = ["CREATE", "UPDATE", "DELETE"];
        json!({"apiGroups": [group], "apiVersions": ["*"], "resources": [resource], "operations": operations})
    };
    let is_own = |object: &str| {
        format!(
            "{object} == null || {object}.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'isthmus-agent'"
        )
    };
    // A failover slice has the name of its Service, or that of the derived Service if an agent of 0.6.0 writes it.
    let has_derived_name = "object.metadata.name.startsWith('derived-')";
    let is_derived = format!(
        "object == null || (request.resource.resource == 'services' \
         ? {has_derived_name} && size(object.spec.?externalIPs.orValue([])) == 0 \
         : object.metadata.?labels[?'{SOURCE_CLUSTER}'].hasValue() \
         ? {has_derived_name} && {SERVICE_OF_SLICE}.startsWith('derived-') \
         : {has_derived_name} || object.metadata.name.startsWith({SERVICE_OF_SLICE} + '{FAILOVER_INFIX}'))"
    );
    let validation = |expression: &str| {
        let message = "the agent may write only the Services and EndpointSlices that it derives from imports";
        json!({"expression": expression, "message": message, "reason": "Forbidden"})
    };
    let mut rules = vec![rule("", "services"), rule("discovery.k8s.io", "endpointslices")];
    let of_imports = [is_own("oldObject"), is_own("object"), is_derived];
    let mut validations: Vec<Value> = of_imports.iter().map(|expression| validation(expression)).collect();
    if settings.deploys_gateways() {
        rules.extend(gateway_policy::RESOURCES.map(|(group, resource)| rule(group, resource)));
        let of_imports = of_imports.map(|expression| format!("({expression})")).join(" && ");
        let of_imports = format!("request.resource.resource in ['services', 'endpointslices'] && {of_imports}");
        validations = gateway_policy::validations(&of_imports);
    }

    let spec = from_value(json!({
        "failurePolicy": "Fail",
        "matchConstraints": {"resourceRules": rules},
        "matchConditions": [{"name": "agent", "expression": is_agent()}],
        "variables": settings.deploys_gateways().then(|| gateway_policy::variables(image, settings)),
        "validations": validations,
    }))?;

    let metadata = cluster_metadata("agent", POLICY);
    let policy = ValidatingAdmissionPolicy { metadata: metadata.clone(), spec, status: None };
    let spec = from_value(json!({"policyName": POLICY, "validationActions": ["Deny"]}))?;
    let binding = ValidatingAdmissionPolicyBinding { metadata, spec };

    // The narrower policy comes first, so that an upgrade never applies the wider one alone.
    Ok([failover_policy()?, [Object::new(&policy)?, Object::new(&binding)?]].into_iter().flatten().collect())
}

/// Lets the agent add endpoints to a user's Service only if that Service is global. A policy cannot read other objects,
/// so its parameters are the Services of the namespace that are not global, and the slice must belong to none of them.
fn failover_policy() -> Result<[Object; 2]> {
    let slices = json!({
        "apiGroups": ["discovery.k8s.io"], "apiVersions": ["*"], "resources": ["endpointslices"],
        "operations": ["CREATE", "UPDATE"],
    });
    let spec = from_value(json!({
        "failurePolicy": "Fail",
        "paramKind": {"apiVersion": "v1", "kind": "Service"},
        "matchConstraints": {
            "resourceRules": [slices],
            // The agent's other policy enforces these labels. For all other slices, no parameters are read.
            "objectSelector": {
                "matchLabels": {"app.kubernetes.io/managed-by": "isthmus-agent"},
                "matchExpressions": [{"key": SOURCE_CLUSTER, "operator": "DoesNotExist"}],
            },
        },
        "matchConditions": [{"name": "agent", "expression": is_agent()}],
        "validations": [{
            "expression": format!("{SERVICE_OF_SLICE} != params.metadata.name"),
            "message": format!("the agent may add endpoints only to a Service with the label {GLOBAL_LABEL}=true"),
            "reason": "Forbidden",
        }],
    }))?;
    let metadata = cluster_metadata("agent", FAILOVER_POLICY);
    let policy = ValidatingAdmissionPolicy { metadata: metadata.clone(), spec, status: None };

    let is_not_global = json!({"key": GLOBAL_LABEL, "operator": "NotIn", "values": ["true"]});
    let spec = from_value(json!({
        "policyName": FAILOVER_POLICY,
        "paramRef": {"selector": {"matchExpressions": [is_not_global]}, "parameterNotFoundAction": "Allow"},
        "validationActions": ["Deny"],
    }))?;
    Ok([Object::new(&policy)?, Object::new(&ValidatingAdmissionPolicyBinding { metadata, spec })?])
}

fn is_agent() -> String {
    format!("request.userInfo.username == 'system:serviceaccount:{SYSTEM_NAMESPACE}:agent'")
}
