//! What the scope of the caller's cluster means for a call. Pure.
//!
//! The hub hides the services outside a scope, so the caller's proxy cannot tell them from services that nobody exports.

use admin_api::proxy::Explanation;
use mesh::model::{Host, Namespace, Reason, SYSTEM_NAMESPACE, Scope, ServiceName};

/// Replaces "no cluster exports this service" if `may-import` hides the service. Returns whether it has.
pub(super) fn name_as_reason(scope: &Scope, cluster: &str, explanation: &mut Explanation) -> bool {
    let Some(service) = imported_service(explanation).filter(|service| !scope.allows_import(service)) else {
        return false;
    };

    let unknown = Reason::UnknownService.to_string();
    let Some(sentence) = explanation.because.iter_mut().find(|sentence| **sentence == unknown) else { return false };
    *sentence = format!("{service} is outside may-import in the scope of {cluster}");
    true
}

/// The service that the call would need from another cluster.
fn imported_service(explanation: &Explanation) -> Option<ServiceName> {
    // Names in the clusterset zone contain their namespace, so the caller's does not matter.
    match Host::parse(&explanation.host, &Namespace::new(SYSTEM_NAMESPACE).ok()?) {
        Host::Clusterset(service) | Host::Pod { service, cluster: Some(_), .. } => Some(service),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_scope_is_the_reason_only_for_a_service_that_it_hides() {
        let unknown = "no cluster exports this service";
        let scope = Scope { may_import: "shop".parse().unwrap(), ..Scope::unrestricted() };

        for (host, reported, expected) in [
            ("ledger.bank.svc.clusterset.local", unknown, "bank/ledger is outside may-import in the scope of acme"),
            ("db-0.west.db.bank.svc.clusterset.local", unknown, "bank/db is outside may-import in the scope of acme"),
            ("cart.shop.svc.clusterset.local", unknown, unknown),
            ("ledger.bank.svc.cluster.local", unknown, unknown),
            ("ledger.bank.svc.clusterset.local", "the service has no port 80", "the service has no port 80"),
        ] {
            let because = vec![reported.to_owned()];
            let mut explanation = Explanation { host: host.to_owned(), because, ..Explanation::default() };

            assert_eq!(name_as_reason(&scope, "acme", &mut explanation), reported != expected, "{host}");
            assert_eq!(explanation.because, [expected], "{host}");
        }
    }
}
