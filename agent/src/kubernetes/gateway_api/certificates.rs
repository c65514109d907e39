//! Checks the keys and the validity of listeners' certificates, for their status.

use std::sync::Arc;
use std::time::SystemTime;

use crate::kubernetes::certificate_checks::CertificateChecks;
use crate::kubernetes::status::InForce;

impl CertificateChecks {
    /// The configuration with a status that reports the unusable certificates; `None` if there are none.
    pub(super) fn report(&mut self, in_force: &InForce, now: SystemTime) -> Option<InForce> {
        self.forget_old(now);
        let status = in_force.gateway_api.with_rejected_certificates(|secret| self.check(secret, now))?;
        Some(InForce { gateway_api: Arc::new(status), ..in_force.clone() })
    }
}
