//! The `hostNames` of ClusterTrafficPolicies: their findings, and the rules for them.
//! [`crate::resolve::host_names`] decides which are in effect.

use std::collections::BTreeMap;

use federation_crds::cluster_traffic_policy::{ClusterTrafficPolicy, ClusterTrafficPolicySpec, HostName};
use federation_crds::{Kind, Manifest};
use mesh::model::{ObjectRef, Resolution, Service, ServiceConfig, ServiceEntryConfig, ServiceName};

use super::{destination_rule, service_entry};
use crate::finding::{Finding, codes};
use crate::object;
use crate::resolve::Resolved;

/// Whether a policy has nothing but `hostNames`. Such a policy leaves the distribution of requests to the other policies.
pub(super) fn is_only_content(spec: &ClusterTrafficPolicySpec) -> bool {
    !spec.host_names.is_empty()
        && *spec == ClusterTrafficPolicySpec { host_names: spec.host_names.clone(), ..Default::default() }
}

/// Adds an entry without ports for each name whose DestinationRule originates TLS. It carries the rule to the clients, which
/// then call only gateways that encrypt the last hop. No request is routed to it, and a ServiceEntry comes first.
pub(super) fn add_entries(resolved: &Resolved<'_>, entries: &mut BTreeMap<ServiceName, Service>) {
    for (origin, host) in listed(resolved) {
        if !destination_rule::originates_tls(resolved, &host.name) || resolved.exporters_of(&host.name).next().is_some()
        {
            continue;
        }
        let (Ok(service), Ok(pattern)) = (host.service.parse::<ServiceName>(), host.name.parse()) else { continue };

        let name = ServiceName::of_service_entry(service.namespace().clone(), &pattern);
        let entry = ServiceEntryConfig { hidden: true, ..ServiceEntryConfig::new(origin, Resolution::None) };
        let config = ServiceConfig { entry: Some(entry), ..ServiceConfig::default() };
        entries.entry(name.clone()).or_insert_with(|| service_entry::service(name, config));
    }
}

/// The names in the policies of the root namespace, each with its policy.
pub(crate) fn listed<'a>(resolved: &'a Resolved<'_>) -> impl Iterator<Item = (ObjectRef, &'a HostName)> {
    let policies = resolved.objects_in(Kind::ClusterTrafficPolicy, &resolved.mesh_config.root_namespace);
    policies.into_iter().flat_map(|manifest| {
        let names = if let Manifest::ClusterTrafficPolicy(it) = manifest { &it.spec.host_names[..] } else { &[] };
        names.iter().map(|host| (object::reference_of(manifest.key()), host))
    })
}

/// Reports the names that have no effect. The `policies` are ordered by age.
pub(super) fn report(resolved: &Resolved<'_>, policies: &[&ClusterTrafficPolicy], findings: &mut Vec<Finding>) {
    let root = &resolved.mesh_config.root_namespace;
    let mut listed_by: BTreeMap<&str, ObjectRef> = BTreeMap::new();
    for policy in policies.iter().filter(|policy| !policy.spec.host_names.is_empty()) {
        let origin = object::reference(Kind::ClusterTrafficPolicy, &policy.metadata);
        let mut note = |path: String, code, message: String, hint: &str| {
            findings.push(object::finding(&origin, path, code, message).hint(hint));
        };
        if origin.namespace != *root {
            let message = "has no effect: only the root namespace can add names to the cluster's DNS".to_owned();
            note(
                "spec.hostNames".to_owned(),
                codes::WITHOUT_EFFECT,
                message,
                &format!("move it to a policy in {root}"),
            );
            continue;
        }

        for (index, host) in policy.spec.host_names.iter().enumerate() {
            let path = format!("spec.hostNames[{index}]");
            if let Some(older) = listed_by.get(host.name.as_str()) {
                let message = format!("has no effect: {older} is older and lists {} too", host.name);
                note(format!("{path}.name"), codes::WITHOUT_EFFECT, message, "list each name in one policy");
                continue;
            }

            listed_by.insert(&host.name, origin.clone());
            if !host.service.parse().is_ok_and(|name| resolved.has_service(&name)) {
                let message = format!("no cluster exports {} to this cluster", host.service);
                let hint = format!("export the service; until then, {} does not resolve in this cluster", host.name);
                note(format!("{path}.service"), codes::REFERENCED_RESOURCE_NOT_FOUND, message, &hint);
            }
        }
    }
}
