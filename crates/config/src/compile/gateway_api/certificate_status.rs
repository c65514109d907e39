//! Reports certificates that are expired or have the wrong key. Compilation cannot see that, because it has neither
//! cryptography nor a clock.

use mesh::model::Secret;

use super::certificates::INVALID_CERTIFICATE;
use super::problem::Problem;
use crate::gateway_status::{Condition, PresentedCertificate, Status};

impl PresentedCertificate {
    fn problem(&self, why: &str) -> Problem {
        let hint = "put a valid certificate and its matching key in the Secret";
        Problem::new(INVALID_CERTIFICATE, &self.path, format!("Secret {}: {why}", self.secret.name), hint)
    }
}

impl Status {
    /// A copy that also reports the certificates that `check` rejects; `None` if it rejects none.
    pub fn with_rejected_certificates(&self, mut check: impl FnMut(&Secret) -> Result<(), String>) -> Option<Self> {
        let mut changed = None;
        for of_listener in self.certificates.chunk_by(|a, b| a.owner == b.owner && a.listener == b.listener) {
            let rejected: Vec<_> = of_listener.iter().filter_map(|it| Some((it, check(&it.secret).err()?))).collect();
            let Some((first, why)) = rejected.first() else { continue };
            let unresolved = Condition::unless("ResolvedRefs", [&first.problem(why)]);
            let status = changed.get_or_insert_with(|| self.clone());
            if rejected.len() == of_listener.len() {
                status.fail_listener(first, Condition { kind: "Programmed", reason: "Invalid", ..unresolved.clone() });
            }
            if let Some(gateway) = status.gateways.get_mut(&first.owner) {
                let message = format!("see the status of listener {}", first.listener);
                fail(&mut gateway.conditions, Condition { reason: "ListenersNotResolved", message, ..unresolved });
            }
            status.fail_listener(first, unresolved);
        }
        changed
    }

    fn fail_listener(&mut self, certificate: &PresentedCertificate, failed: Condition) {
        let of_gateway = self.gateways.get_mut(&certificate.owner).map(|it| &mut it.listeners);
        let of_set = self.listener_sets.get_mut(&certificate.owner).map(|it| &mut it.listeners);
        if let Some(listener) = of_gateway.or(of_set).into_iter().flatten().find(|it| it.name == certificate.listener) {
            fail(&mut listener.conditions, failed);
        }
    }
}

/// A condition that is already false keeps its reason.
fn fail(conditions: &mut [Condition], failed: Condition) {
    if let Some(condition) = conditions.iter_mut().find(|it| it.kind == failed.kind && it.is_true) {
        *condition = failed;
    }
}
