//! Checks the keys and the validity of certificates in Secrets, and remembers the results.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use mesh::model::Secret;

/// How long a result is reused. A change of another object must not parse all keys again.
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
    pub(super) fn forget_old(&mut self, now: SystemTime) {
        self.0.retain(|_, check| now.duration_since(check.at).is_ok_and(|age| age < RECHECK_INTERVAL));
    }

    pub(super) fn check(&mut self, secret: &Secret, now: SystemTime) -> Result<(), String> {
        if let Some(known) = self.0.get(&secret.name).filter(|known| known.secret == *secret) {
            return known.result.clone();
        }
        let result = identity::check_key_pair(&secret.certificate, &secret.private_key, now);
        let result = result.map_err(|error| error.to_string());
        self.0.insert(secret.name.clone(), Check { secret: secret.clone(), at: now, result: result.clone() });
        result
    }
}
