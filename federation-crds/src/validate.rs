//! Admission checks of an apiserver beyond the schema: names, ports, addresses, enumerations and rules between fields.

mod admission;
mod authorization_policy;
mod cluster_traffic_policy;
mod destination_rule;
mod endpoint_slice;
mod external_host;
mod gateway;
mod gateway_api;
mod mcs;
mod metadata;
mod peer_authentication;
mod rate_limit_policy;
mod request_authentication;
mod response_policy;
mod rules;
mod service;
mod service_entry;
mod sidecar;
mod target;
mod telemetry;
mod tls_secret;
mod traffic;
mod virtual_service;
mod workload_entry;

use std::collections::BTreeMap;

use crate::error::{FieldError, FieldErrors, ManifestErrors, ValidationError};
use crate::manifest::{Kind, Manifest};

pub use admission::{can_match_workload, restricting_principal};
pub use external_host::external_host_name;
pub(crate) use rules::{is_label, is_subdomain};

/// Checks an object that [`parse_manifests`](crate::parse_manifests) did not return. `origin` is part of the errors.
pub fn validate(manifest: &Manifest, origin: &str) -> Result<(), ManifestErrors> {
    let mut errors = FieldErrors::default();
    check(manifest, &mut errors);
    if errors.is_usable() {
        return Ok(());
    }
    Err(errors.of_object(origin, &manifest.key().to_string()))
}

/// Checks that no object is in two texts of a set, such as a directory of manifests. Each text is given as origin and
/// manifests.
pub fn validate_manifest_set<'a>(
    texts: impl IntoIterator<Item = (&'a str, &'a [Manifest])>,
) -> Result<(), ManifestErrors> {
    let mut seen = BTreeMap::new();
    let mut errors = Vec::new();
    for (origin, manifests) in texts {
        // Several charts may declare the same namespace.
        for manifest in manifests.iter().filter(|manifest| manifest.kind() != Kind::Namespace) {
            let key = manifest.key();
            let Some(first) = seen.insert(key.clone(), origin) else { continue };
            let error =
                ValidationError::new(format!("the same object is already defined in {first}"), "remove one of the two");
            errors.push(FieldError::new("metadata.name", error).of_object(origin, &key.to_string()));
        }
    }
    if errors.is_empty() { Ok(()) } else { Err(ManifestErrors(errors)) }
}

pub(crate) fn check(manifest: &Manifest, errors: &mut FieldErrors) {
    metadata::check(manifest, errors);
    match manifest {
        Manifest::Service(service) => service::check(service, errors),
        Manifest::EndpointSlice(slice) => endpoint_slice::check(slice, errors),
        Manifest::ServiceExport(export) => mcs::check_export(export, errors),
        Manifest::ServiceImport(import) => mcs::check_import(import, errors),
        Manifest::Secret(secret) => tls_secret::check(secret, errors),
        // ConfigMaps belong to users, except MeshConfig, which the crate `config` validates.
        Manifest::ConfigMap(_) | Manifest::Namespace(_) => {}
        Manifest::VirtualService(object) => virtual_service::check(object, errors),
        Manifest::DestinationRule(object) => destination_rule::check(object, errors),
        Manifest::Gateway(object) => gateway::check(object, errors),
        Manifest::ServiceEntry(object) => service_entry::check(object, errors),
        Manifest::WorkloadEntry(object) => workload_entry::check(object, errors),
        Manifest::Sidecar(object) => sidecar::check(object, errors),
        Manifest::PeerAuthentication(object) => peer_authentication::check(object, errors),
        Manifest::RequestAuthentication(object) => request_authentication::check(object, errors),
        Manifest::AuthorizationPolicy(object) => authorization_policy::check(object, errors),
        Manifest::RateLimitPolicy(object) => rate_limit_policy::check(object, errors),
        Manifest::ResponsePolicy(object) => response_policy::check(object, errors),
        Manifest::ClusterTrafficPolicy(object) => cluster_traffic_policy::check(object, errors),
        Manifest::Telemetry(object) => telemetry::check(object, errors),
        Manifest::ApiGateway(object) => gateway_api::check_listeners(&object.spec.listeners, errors),
        Manifest::ListenerSet(object) => gateway_api::check_listeners(&object.spec.listeners, errors),
        Manifest::GatewayClass(_)
        | Manifest::HttpRoute(_)
        | Manifest::GrpcRoute(_)
        | Manifest::TlsRoute(_)
        | Manifest::TcpRoute(_)
        | Manifest::UdpRoute(_)
        | Manifest::BackendTlsPolicy(_)
        | Manifest::ReferenceGrant(_) => {}
    }
    // These rules take the others for granted.
    if errors.is_usable() {
        errors.at_admission(|errors| admission::check(manifest, errors));
    }
}
