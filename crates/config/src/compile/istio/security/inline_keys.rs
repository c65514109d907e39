//! Reports the keys in `jwks` that verify no token, which would otherwise show only as status 401.

use federation_crds::Kind;
use federation_crds::istio::RequestAuthentication;
use mesh::request::KeyType;
use serde_json::Value;

use crate::finding::{Finding, codes};
use crate::object;

const HINT: &str = "use an RSA key of at least 2048 bits, an EC key on P-256, P-384 or P-521, an Ed25519 key, or an oct \
                    key whose k is the secret in base64url";

pub(super) fn report_unusable(policy: &RequestAuthentication, findings: &mut Vec<Finding>) {
    let origin = object::reference(Kind::RequestAuthentication, &policy.metadata);
    for (index, rule) in policy.spec.jwt_rules.iter().enumerate() {
        if let Some(message) = rule.jwks.as_deref().and_then(first_unusable) {
            let path = format!("spec.jwtRules[{index}].jwks");
            findings.push(object::finding(&origin, path, codes::WITHOUT_EFFECT, message).hint(HINT));
        }
    }
}

fn first_unusable(key_set: &str) -> Option<String> {
    let set: Value = serde_json::from_str(key_set).ok()?;
    let keys = set["keys"].as_array()?;
    // Identity providers publish encryption keys alongside their signing keys.
    let only_encryption = keys.iter().all(|key| key["use"] == "enc");
    let mut for_signatures = keys.iter().enumerate().filter(|(_, key)| only_encryption || key["use"] != "enc");
    for_signatures.find_map(|(index, key)| {
        let reason = KeyType::of_key(key).err()?;
        Some(format!("keys[{index}] cannot verify tokens: {reason}"))
    })
}
