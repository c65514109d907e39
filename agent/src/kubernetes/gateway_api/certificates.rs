//! Checks the keys and the validity of listeners' certificates, for their status.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use mesh::model::Secret;

use crate::kubernetes::status::InForce;

/// How long a result is reused. Every change of a route causes a plan, which must not parse all keys again.
pub(super) const RECHECK_INTERVAL: Duration = Duration::from_secs(60);

/// The recent results, by the name of the Secret.
#[derive(Default)]
pub(super) struct CertificateChecks(BTreeMap<String, Check>);

struct Check {
    secret: Secret,
    at: SystemTime,
    result: Result<(), String>,
}

impl CertificateChecks {
    /// The configuration with a status that reports the unusable certificates; `None` if there are none.
    pub(super) fn report(&mut self, in_force: &InForce, now: SystemTime) -> Option<InForce> {
        self.0.retain(|_, check| now.duration_since(check.at).is_ok_and(|age| age < RECHECK_INTERVAL));
        let status = in_force.gateway_api.with_rejected_certificates(|secret| self.check(secret, now))?;
        Some(InForce { gateway_api: Arc::new(status), ..in_force.clone() })
    }

    fn check(&mut self, secret: &Secret, now: SystemTime) -> Result<(), String> {
        if let Some(known) = self.0.get(&secret.name).filter(|known| known.secret == *secret) {
            return known.result.clone();
        }
        let result = identity::check_key_pair(&secret.certificate, &secret.private_key, now);
        let result = result.map_err(|error| error.to_string());
        self.0.insert(secret.name.clone(), Check { secret: secret.clone(), at: now, result: result.clone() });
        result
    }
}
