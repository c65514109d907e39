//! What the API server checks for us: the validating webhook, and the policy that confines the agent.

use anyhow::Result;
use federation_crds::Kind;
use federation_crds::descriptor::ApiOwner;
use injection::{Resource, Scope, validator_configuration};
use k8s_openapi::api::admissionregistration::v1::{ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding};
use mesh::model::SYSTEM_NAMESPACE;
use serde_json::{Value, from_value, json};

use super::gateway_policy;
use super::parts::cluster_metadata;
use crate::kubernetes::object::Object;
use crate::kubernetes::settings::MemberSettings;

const POLICY: &str = "isthmus-agent";

pub(super) fn validator(scope: &Scope) -> Result<Object> {
    let resource = |kind: Kind| {
        let it = kind.descriptor();
        Resource { group: it.api.group, plural: it.plural, is_of_istio: it.api.owner == ApiOwner::Istio }
    };
    Object::new(&validator_configuration(scope, &Kind::of_configuration().map(resource).collect::<Vec<_>>()))
}

/// A role can only allow all Services and EndpointSlices or none. This narrows it to those that the agent derives from
/// imports, and keeps those from taking the traffic of another Service. If the agent deploys Gateways, it may also
/// write their objects.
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
    let is_derived = "object == null || (request.resource.resource == 'services' \
        ? object.metadata.name.startsWith('derived-') && size(object.spec.?externalIPs.orValue([])) == 0 \
        : object.metadata.?labels[?'kubernetes.io/service-name'].orValue('derived-').startsWith('derived-'))";
    let validation = |expression: &str| {
        let message = "the agent may write only the Services and EndpointSlices that it derives from imports";
        json!({"expression": expression, "message": message, "reason": "Forbidden"})
    };
    let is_agent = format!("request.userInfo.username == 'system:serviceaccount:{SYSTEM_NAMESPACE}:agent'");
    let mut rules = vec![rule("", "services"), rule("discovery.k8s.io", "endpointslices")];
    let of_imports = [is_own("oldObject"), is_own("object"), is_derived.to_owned()];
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
        "matchConditions": [{"name": "agent", "expression": is_agent}],
        "variables": settings.deploys_gateways().then(|| gateway_policy::variables(image, settings)),
        "validations": validations,
    }))?;
    let metadata = cluster_metadata("agent", POLICY);
    let policy = ValidatingAdmissionPolicy { metadata: metadata.clone(), spec, status: None };
    let spec = from_value(json!({"policyName": POLICY, "validationActions": ["Deny"]}))?;
    Ok(vec![Object::new(&policy)?, Object::new(&ValidatingAdmissionPolicyBinding { metadata, spec })?])
}
