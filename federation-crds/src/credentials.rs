//! The Secrets that objects name. This is the only list of the fields that name one.

use crate::istio::destination_rule::ClientTlsMode;
use crate::istio::gateway::TlsMode;
use crate::istio::{DestinationRule, Gateway};
use crate::manifest::Manifest;

/// A field that names a Secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Credential<'a> {
    /// The field, such as `spec.servers[0].tls.credentialName`.
    pub path: String,
    /// The name of the Secret, as [`secret_name`] returns it. It may be invalid.
    pub name: &'a str,
    /// Whether the proxy presents the Secret's certificate and key. Otherwise it reads only roots, or nothing.
    pub is_key_pair: bool,
}

/// The name of a Secret without Istio's prefix for its provider.
pub fn secret_name(written: &str) -> &str {
    written.strip_prefix("kubernetes://").unwrap_or(written)
}

/// Whether a Secret can have this name. No other text may become a part of a request to the API server.
pub fn is_secret_name(name: &str) -> bool {
    crate::validate::is_subdomain(name)
}

/// The Secrets that an object names.
pub fn credentials(manifest: &Manifest) -> Vec<Credential<'_>> {
    match manifest {
        Manifest::Gateway(gateway) => of_gateway(gateway),
        Manifest::DestinationRule(rule) => of_rule(rule),
        _ => Vec::new(),
    }
}

fn of_gateway(gateway: &Gateway) -> Vec<Credential<'_>> {
    let mut found = Vec::new();
    for (index, server) in gateway.spec.servers.iter().enumerate() {
        let Some(tls) = &server.tls else { continue };
        let presents = !matches!(tls.mode, TlsMode::Passthrough | TlsMode::AutoPassthrough);
        let path = |field: &str| format!("spec.servers[{index}].tls.{field}");
        found.extend(tls.credential_name.iter().filter_map(|name| credential(path("credentialName"), name, presents)));
        for (index, name) in tls.credential_names.iter().enumerate() {
            found.extend(credential(path(&format!("credentialNames[{index}]")), name, presents));
        }
        let roots = tls.ca_cert_credential_name.iter();
        found.extend(roots.filter_map(|name| credential(path("caCertCredentialName"), name, false)));
    }
    found
}

fn of_rule(rule: &DestinationRule) -> Vec<Credential<'_>> {
    let mut found = Vec::new();
    for (path, policy) in rule.spec.policies() {
        let ports = policy.port_level_settings.iter().enumerate();
        let ports = ports.map(|(index, port)| (format!("{path}.portLevelSettings[{index}]"), &port.tls));
        for (path, tls) in ports.chain([(path.clone(), &policy.tls)]) {
            let Some(tls) = tls else { continue };
            let presents = tls.mode == ClientTlsMode::Mutual;
            found.extend(credential(format!("{path}.tls.credentialName"), &tls.credential_name, presents));
            found.extend(credential(format!("{path}.tls.caCertCredentialName"), &tls.ca_cert_credential_name, false));
        }
    }
    found
}

fn credential(path: String, written: &str, is_key_pair: bool) -> Option<Credential<'_>> {
    (!written.is_empty()).then(|| Credential { path, name: secret_name(written), is_key_pair })
}
