//! Admission rules: what is rejected although it can be compiled. Releases of Isthmus accepted it, so such an object
//! stays in effect in a cluster that has it.

mod destination_rule;
mod listeners;
mod principal;
mod security;
mod service_export;
mod virtual_service;

use crate::error::FieldErrors;
use crate::manifest::Manifest;
use crate::patterns::{CostlyPattern, costly_pattern};

pub use principal::{can_match_workload, restricting_principal};

pub(super) fn check(manifest: &Manifest, errors: &mut FieldErrors) {
    security::dry_run(manifest, errors);
    if let Some(CostlyPattern { path, message }) = costly_pattern(manifest) {
        errors.add(path, message, CostlyPattern::HINT);
    }
    match manifest {
        Manifest::VirtualService(object) => virtual_service::check(&object.spec, errors),
        Manifest::DestinationRule(object) => {
            destination_rule::check(&object.spec, errors);
            destination_rule::secret_names(manifest, errors);
        }
        Manifest::Gateway(object) => listeners::gateway(&object.spec, errors),
        Manifest::Sidecar(object) => listeners::sidecar(&object.spec, errors),
        Manifest::ServiceEntry(object) => listeners::service_entry(&object.spec, errors),
        Manifest::WorkloadEntry(object) => errors.check("spec.address", listeners::socket(&object.spec.address)),
        Manifest::AuthorizationPolicy(object) => security::authorization(&object.spec, errors),
        Manifest::RequestAuthentication(object) => security::tokens(&object.spec, errors),
        Manifest::ServiceExport(object) => service_export::check(object, errors),
        Manifest::Secret(secret) => super::tls_secret::check_admission(secret, errors),
        _ => {}
    }
}
