//! TLS termination of a server, and the material that it needs.

use federation_crds::istio::gateway::{ECDH_CURVES, ServerTlsSettings, TlsMode, TlsProtocol, is_cipher_suite};
use mesh::model::{ServerTls, ServerTlsMode, TlsMaterial, TlsVersion};

use super::context::{Context, SelectedGateway};
use crate::compile::compiled::Compiled;
use crate::compile::secrets::{self, CredentialKind};
use crate::finding::{Code, codes};
use crate::inventory::Unread;
use crate::object;
use crate::resolve::gateway_api::CA_SUFFIX;

/// Compiles the settings of one server. A missing Secret is a finding; the server then uses its other certificates.
pub(super) fn compile(
    context: &Context<'_>,
    own: &SelectedGateway<'_>,
    path: &str,
    settings: &ServerTlsSettings,
    compiled: &mut Compiled,
) -> ServerTls {
    let mut material = MaterialResolver { context, own, path, compiled };
    if !settings.alpn_protocols.is_empty() {
        let hint = "remove the field: the port's protocol determines which ALPN protocols are offered";
        material.note(codes::WITHOUT_EFFECT, "alpnProtocols", "is not implemented", hint);
    }
    let mode = mode(settings.mode);
    let ends_here = matches!(mode, ServerTlsMode::Simple | ServerTlsMode::Mutual | ServerTlsMode::OptionalMutual);
    let certificates = if ends_here { material.certificates(settings) } else { Vec::new() };
    let asks = matches!(mode, ServerTlsMode::Mutual | ServerTlsMode::OptionalMutual);
    let client_ca = if asks { material.client_ca(settings) } else { None };
    ServerTls {
        mode,
        certificates,
        client_ca,
        subject_alt_names: settings.subject_alt_names.clone(),
        certificate_hashes: settings.verify_certificate_hash.iter().map(|hash| plain_hash(hash)).collect(),
        spki_hashes: settings.verify_certificate_spki.clone(),
        min_version: version(settings.min_protocol_version),
        max_version: version(settings.max_protocol_version),
        cipher_suites: material.cipher_suites(settings),
        ecdh_curves: material.ecdh_curves(settings),
    }
}

fn mode(mode: TlsMode) -> ServerTlsMode {
    match mode {
        TlsMode::Passthrough => ServerTlsMode::Passthrough,
        TlsMode::AutoPassthrough => ServerTlsMode::AutoPassthrough,
        TlsMode::Simple => ServerTlsMode::Simple,
        TlsMode::Mutual => ServerTlsMode::Mutual,
        TlsMode::OptionalMutual => ServerTlsMode::OptionalMutual,
        TlsMode::IstioMutual => ServerTlsMode::IstioMutual,
    }
}

fn version(version: TlsProtocol) -> Option<TlsVersion> {
    match version {
        TlsProtocol::V12 => Some(TlsVersion::V12),
        TlsProtocol::V13 => Some(TlsVersion::V13),
        // The validator rejects 1.0 and 1.1.
        TlsProtocol::Auto | TlsProtocol::V10 | TlsProtocol::V11 => None,
    }
}

/// Lower case and without the colons that `openssl x509 -fingerprint` writes.
fn plain_hash(hash: &str) -> String {
    hash.chars().filter(|c| *c != ':').collect::<String>().to_ascii_lowercase()
}

/// Resolves the algorithms, Secrets and files of one server.
struct MaterialResolver<'a, 'b> {
    context: &'a Context<'a>,
    own: &'a SelectedGateway<'a>,
    path: &'a str,
    compiled: &'b mut Compiled,
}

impl MaterialResolver<'_, '_> {
    fn note(&mut self, code: Code, field: &str, message: &str, hint: &str) {
        let finding = object::finding(&self.own.origin, format!("{}.{field}", self.path), code, message);
        self.compiled.findings.push(finding.hint(hint));
    }

    fn cipher_suites(&mut self, settings: &ServerTlsSettings) -> Vec<String> {
        for (index, suite) in settings.cipher_suites.iter().enumerate().filter(|(_, suite)| !is_cipher_suite(suite)) {
            let message = format!("cipher suite {suite} is not supported");
            let hint = "only cipher suites with ECDHE and an AEAD cipher are supported";
            self.note(codes::WITHOUT_EFFECT, &format!("cipherSuites[{index}]"), &message, hint);
        }
        settings.cipher_suites.iter().filter(|suite| is_cipher_suite(suite)).cloned().collect()
    }

    fn ecdh_curves(&mut self, settings: &ServerTlsSettings) -> Vec<String> {
        let (known, unknown): (Vec<_>, Vec<_>) =
            settings.ecdh_curves.iter().cloned().partition(|curve| ECDH_CURVES.contains(&curve.as_str()));
        for curve in unknown {
            let hint = format!("valid values: {}", ECDH_CURVES.join(", "));
            self.note(codes::WITHOUT_EFFECT, "ecdhCurves", &format!("curve {curve} is not supported"), &hint);
        }
        known
    }

    fn certificates(&mut self, settings: &ServerTlsSettings) -> Vec<TlsMaterial> {
        if let Some(name) = credential(settings) {
            return vec![self.secret(name, "credentialName", CredentialKind::KeyPair)];
        }
        let named = settings.credential_names.iter().enumerate();
        let named: Vec<_> = named.map(|(index, name)| (format!("credentialNames[{index}]"), name)).collect();
        if !named.is_empty() {
            return named.into_iter().map(|(field, name)| self.secret(name, &field, CredentialKind::KeyPair)).collect();
        }
        if !settings.tls_certificates.is_empty() {
            let files = settings.tls_certificates.iter().map(|pair| TlsMaterial::Files {
                certificate: pair.server_certificate.clone(),
                private_key: pair.private_key.clone(),
                ca: pair.ca_certificates.clone(),
                crl: None,
            });
            return files.collect();
        }
        vec![TlsMaterial::Files {
            certificate: settings.server_certificate.clone(),
            private_key: settings.private_key.clone(),
            ca: settings.ca_certificates.clone(),
            crl: settings.ca_crl.clone(),
        }]
    }

    /// Roots that are not part of the certificate's own material.
    fn client_ca(&mut self, settings: &ServerTlsSettings) -> Option<TlsMaterial> {
        if let Some(name) = &settings.ca_cert_credential_name {
            return Some(self.secret(name, "caCertCredentialName", CredentialKind::Roots));
        }
        let first = credential(settings).or(settings.credential_names.first().map(String::as_str));
        let Some(name) = first else {
            let files = settings.ca_certificates.clone().filter(|_| !settings.tls_certificates.is_empty())?;
            let ca = Some(files);
            return Some(TlsMaterial::Files { certificate: None, private_key: None, ca, crl: settings.ca_crl.clone() });
        };
        let separate = format!("{name}{CA_SUFFIX}");
        let found = self.context.secret(&separate);
        if found.secret.is_some() || found.unread.is_some_and(|it| it.why == Unread::Pending) {
            return Some(self.secret(&separate, "credentialName", CredentialKind::Roots));
        }
        let field = if settings.credential_names.is_empty() { "credentialName" } else { "credentialNames[0]" };
        // The server stays open, because Roles that name only the first Secret are in use.
        if let Some(forbidden) = found.unread {
            let message = format!("{}, so clients are verified with the ca.crt of {name}", forbidden.message());
            self.note(codes::INVALID_CREDENTIAL, field, &message, &forbidden.hint());
        }
        self.secret(name, field, CredentialKind::Roots);
        None
    }

    /// Resolves a Secret of the gateway's namespace and lets the gateway read it.
    fn secret(&mut self, name: &str, field: &str, kind: CredentialKind) -> TlsMaterial {
        let found = self.context.secret(name);
        let problem =
            secrets::share_checked_secret(&found, &secrets::gateway_node_id(self.context.key), kind, self.compiled);
        if let Some((code, message)) = problem {
            let hint = "create or fix the Secret; TLS handshakes that need it fail until then".to_owned();
            let (message, hint) = found.unread.map_or((message, hint), |it| (it.message(), it.hint()));
            self.note(code, field, &message, &hint);
        }
        TlsMaterial::Secret(found.key)
    }
}

fn credential(settings: &ServerTlsSettings) -> Option<&str> {
    settings.credential_name.as_deref().filter(|name| !name.is_empty())
}
