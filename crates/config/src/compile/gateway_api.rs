//! Compiles the Kubernetes Gateway API into the listeners of gateways, the routes of services, and the status of its objects.
//!
//! Routes do not pass through VirtualServices, whose rules for hosts, order and prefixes differ (ADR 28).
//!
//! Invariants:
//! * A mistake becomes a condition and a finding. It never hides the valid parts of other objects.
//! * A rule that cannot be applied as written answers 500. It is never applied in part, and no other rule takes its requests.
//! * A listener that cannot serve keeps its host, so that no less specific listener gets the traffic.
//! * A backend with an invalid BackendTLSPolicy gets no traffic.

mod attach;
mod attachment;
mod backend_tls;
mod backends;
mod certificate_status;
mod certificates;
mod client_validation;
mod closed;
mod conflicts;
mod external_auth;
mod filters;
mod gaps;
mod gateway;
mod hidden;
mod hostnames;
mod listener;
mod matches;
mod material;
mod mixed_kinds;
mod overlaps;
mod problem;
mod request_rules;
mod room;
mod route;
mod route_limits;
mod route_parents;
mod route_status;
mod rule;
mod rules;
mod servers;
mod service_parents;
mod sessions;
mod tls_options;
mod tls_targets;

use std::sync::Arc;

use federation_crds::{Kind, Manifest};

use crate::compile::compiled::Compiled;
use crate::compile::configured::Output;
use crate::compile::pod_listeners::Placeholders;
use crate::finding::codes;
use crate::object::{self, reference_of};
use crate::resolve::Resolved;
use crate::resolve::gateway_api::{GatewayApi, parent_key};
use backend_tls::BackendPolicies;
use gateway::Gateway;
use problem::Problem;

pub use crate::gateway_status::{
    ClassStatus, Condition, GatewayStatus, ListenerSetStatus, ListenerStatus, ParentStatus, Port, PresentedCertificate,
    Proxies, RouteStatus, SUPPORTED_FEATURES, Status,
};
pub use crate::resolve::gateway_api::{
    CLASS, CONTROLLER, GATEWAY_NAME_LABEL, ISTIO_CLASS, ISTIO_CONTROLLER, SERVICE_TYPE_ANNOTATION,
};
pub use crate::resolve::gateways::MANAGED_LABEL;
pub(crate) use certificates::presented_certificates;
pub(crate) use route_limits::index as index_route_limits;
pub(crate) use route_parents::{OVERSIZED, index as index_route};
pub(crate) use route_status::report as report_route;
pub(crate) use service_parents::of_service as routes_of_service;

/// Compiles the Gateways into `compiled`, which has the servers of the pods' owners already.
pub(crate) fn compile(resolved: &Resolved<'_>, compiled: &mut Compiled) -> Placeholders {
    let api = &GatewayApi::of(resolved);
    let routes = route_parents::routes_of(resolved, None);
    let mut status = Status { serves_istio_class: resolved.mesh_config.serves_istio_class, ..Status::default() };
    let mut gateways: Vec<Gateway<'_>> = api.gateways.iter().map(|it| Gateway::new(resolved, it, compiled)).collect();
    for set in &api.listener_sets {
        gateways[set.gateway].add_listener_set(resolved, set);
    }
    conflicts::find(resolved, &mut gateways, compiled);
    gateways.iter_mut().for_each(overlaps::mark);

    let policies = BackendPolicies::new(resolved, api, &mut compiled.findings);
    let mut parents = attach::Parents::new(resolved, &policies, &mut gateways);
    routes.iter().for_each(|route| parents.attach(route, &mut compiled.findings));
    gateways.iter_mut().for_each(gaps::close_unknown_hosts);
    for (policy, status) in policies.statuses(gateways.iter().map(|it| (it.served, &it.backend_tls))) {
        resolved.graph.output(Output::RouteStatus(policy, Arc::new(status)));
    }

    let placeholders = servers::add(resolved, &gateways, compiled);
    for gateway in &gateways {
        gateway.report(&mut status, &mut compiled.findings);
    }
    for manifest in resolved.objects(&[Kind::GatewayClass, Kind::ApiGateway, Kind::ListenerSet]) {
        add_class(resolved, manifest, &mut status, compiled);
    }
    status.certificates = presented_certificates(resolved);
    resolved.graph.output(Output::GatewayApi(status));
    placeholders
}

/// Adds the status of one of our classes, or the finding of a Gateway or ListenerSet that is probably meant for us.
fn add_class(resolved: &Resolved<'_>, manifest: &Manifest, status: &mut Status, compiled: &mut Compiled) {
    let api = &GatewayApi::of(resolved);
    let name = || manifest.metadata().name.clone().unwrap_or_default();
    match manifest {
        Manifest::GatewayClass(class) if api.controller_of(&name()).is_some() => {
            let problem = class.spec.parameters_ref.as_ref().map(|_| {
                let hint = "remove it, and set infrastructure.parametersRef in each Gateway";
                Problem::new("InvalidParameters", "spec.parametersRef", "a GatewayClass has no parameters", hint)
            });
            compiled.findings.extend(problem.iter().map(|problem| problem.finding(manifest)));
            let accepted = Condition::unless("Accepted", &problem);
            status.classes.insert(name(), ClassStatus { generation: class.metadata.generation, accepted });
        }
        Manifest::ApiGateway(gateway) if api.controller_of(&gateway.spec.gateway_class_name).is_none() => {
            let class = gateway.spec.gateway_class_name.as_str();
            let hint = match api.classes.get(class) {
                _ if class == ISTIO_CLASS => {
                    "use the class isthmus, or set isthmus.istioGatewayClass: serve in MeshConfig"
                }
                None => "use the class isthmus, unless the Gateway is meant for another controller",
                Some(_) => return,
            };
            let object = reference_of(manifest.key());
            let message = format!("Isthmus does not serve the class {class}");
            let finding = object::finding(&object, "spec.gatewayClassName", codes::OBJECT_WITHOUT_EFFECT, message);
            compiled.findings.push(finding.hint(hint));
        }
        Manifest::ListenerSet(set) => {
            let parent = parent_key(manifest, &set.spec.parent_ref);
            if parent.is_none_or(|key| !api.all_gateways.contains(&key)) {
                let message = format!("Gateway {} not found", set.spec.parent_ref.name);
                let problem = Problem::new("NoMatchingParent", "spec.parentRef", message, attach::PARENT_HINT);
                compiled.findings.push(problem.finding(manifest));
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests;
