//! `tls` of a destination: the TLS mode and the source of certificates.

use std::sync::Arc;

use federation_crds::istio::destination_rule as crd;
use mesh::model::{ClientTls, Namespace, OriginateTls, Secret, TlsMaterial};

use crate::compile::istio::traffic::objects::Notes;
use crate::compile::istio::traffic::pool::UpstreamKind;
use crate::compile::secrets::{self, CredentialKind, check_secret};
use crate::finding::codes;
use crate::mesh_config::MeshConfig;
use crate::object::namespace_of_key;
use crate::resolve::secrets::{ResolvedSecret, Secrets};

/// Resolves the Secrets that rules of one object name.
pub(in crate::compile::istio::traffic) struct SecretResolver<'a> {
    pub(in crate::compile::istio::traffic) secrets: &'a Secrets<'a>,
    /// The object's namespace.
    pub(in crate::compile::istio::traffic) namespace: &'a Namespace,
    pub(in crate::compile::istio::traffic) mesh_config: &'a MeshConfig,
    /// The kind of upstream.
    pub(in crate::compile::istio::traffic) upstream: UpstreamKind,
    /// The material of the Secrets that were named so far.
    pub(in crate::compile::istio::traffic) named: Vec<Arc<Secret>>,
}

pub(super) fn client_tls(
    spec: &crd::ClientTls,
    path: &str,
    secrets: &mut SecretResolver<'_>,
    notes: &mut Notes<'_>,
) -> ClientTls {
    note_unused_with_roots(spec, path, notes);
    match spec.mode {
        crd::ClientTlsMode::Disable => {
            if !spec.sni.is_empty() || !spec.credential_name.is_empty() || has_files(spec) {
                let message = "is DISABLE, which is also the default, so the other fields have no effect and calls are plain text";
                notes.add(
                    codes::WITHOUT_EFFECT,
                    format!("{path}.mode"),
                    message,
                    "set mode: SIMPLE, or remove the other fields",
                );
            }
            ClientTls::Disable
        }
        crd::ClientTlsMode::IstioMutual => ClientTls::Mutual,
        crd::ClientTlsMode::Simple | crd::ClientTlsMode::Mutual => {
            let text = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
            ClientTls::Originate(Box::new(OriginateTls {
                mutual: spec.mode == crd::ClientTlsMode::Mutual,
                material: material(spec, path, secrets, notes),
                sni: text(&spec.sni),
                subject_alt_names: spec.subject_alt_names.clone(),
                insecure_skip_verify: spec.insecure_skip_verify == Some(true)
                    && spec.ca_cert_credential_name.is_empty(),
            }))
        }
    }
}

/// The SNI that `ISTIO_MUTUAL` reports to the server's proxy.
pub(super) fn mesh_sni(spec: &crd::ClientTls) -> Option<String> {
    (spec.mode == crd::ClientTlsMode::IstioMutual && !spec.sni.is_empty()).then(|| spec.sni.clone())
}

fn note_unused_with_roots(spec: &crd::ClientTls, path: &str, notes: &mut Notes<'_>) {
    let (field, message) = match spec.mode {
        _ if spec.ca_cert_credential_name.is_empty() => return,
        crd::ClientTlsMode::Disable | crd::ClientTlsMode::IstioMutual => {
            ("caCertCredentialName", "has an effect only with SIMPLE and MUTUAL")
        }
        _ if spec.insecure_skip_verify == Some(true) => {
            ("insecureSkipVerify", "has no effect with caCertCredentialName")
        }
        _ => return,
    };
    notes.add(codes::WITHOUT_EFFECT, format!("{path}.{field}"), message, "remove the field");
}

fn has_files(spec: &crd::ClientTls) -> bool {
    [&spec.client_certificate, &spec.private_key, &spec.ca_certificates, &spec.ca_crl]
        .iter()
        .any(|file| !file.is_empty())
}

fn material(spec: &crd::ClientTls, path: &str, secrets: &mut SecretResolver<'_>, notes: &mut Notes<'_>) -> TlsMaterial {
    if !spec.ca_cert_credential_name.is_empty() {
        return secrets.with_separate_roots(spec, path, notes);
    }
    if !spec.credential_name.is_empty() {
        return secrets.named(&spec.credential_name, path, notes);
    }
    let text = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
    if !has_files(spec) {
        return TlsMaterial::System;
    }
    TlsMaterial::Files {
        certificate: text(&spec.client_certificate),
        private_key: text(&spec.private_key),
        ca: text(&spec.ca_certificates),
        crl: text(&spec.ca_crl),
    }
}

impl SecretResolver<'_> {
    /// Resolves a Secret in the clients' namespace: that of the rule, or that of the gateways.
    fn named(&mut self, name: &str, path: &str, notes: &mut Notes<'_>) -> TlsMaterial {
        let found = self.secrets.of_rule(self.namespace.as_str(), name);
        self.named.extend(self.read(&found, &format!("{path}.credentialName"), notes));
        TlsMaterial::Secret(found.key)
    }

    /// A proxy takes roots and key from one source, so the two Secrets are combined. After any mistake the proxy gets no
    /// material and fails its connections: without roots it would trust those of the system.
    fn with_separate_roots(&mut self, spec: &crd::ClientTls, path: &str, notes: &mut Notes<'_>) -> TlsMaterial {
        let field = format!("{path}.caCertCredentialName");
        let namespace = self.namespace.as_str();
        if has_files(spec) {
            let message = "cannot be combined with certificate files, so connections fail";
            notes.add(codes::INVALID_CREDENTIAL, field, message, "use either Secrets or file paths");
            return TlsMaterial::Secret(format!("{namespace}/:invalid"));
        }
        let is_mutual = spec.mode == crd::ClientTlsMode::Mutual;
        let pair = is_mutual.then(|| self.secrets.of_rule(namespace, &spec.credential_name));
        let roots = match &pair {
            // Only the proxies of a Secret's namespace may read it.
            Some(pair) => self.secrets.get(namespace_of_key(&pair.key), &spec.ca_cert_credential_name),
            None => self.secrets.of_rule(namespace, &spec.ca_cert_credential_name),
        };
        let (name, pair) = match pair {
            Some(pair) => (
                format!("{}:roots-for:{}", roots.key, pair.key),
                self.read(&pair, &format!("{path}.credentialName"), notes),
            ),
            None => (format!("{}:roots", roots.key), None),
        };
        let Some(roots) = self.read(&roots, &field, notes) else { return TlsMaterial::Secret(name) };
        if let Some(wrong) = check_secret(&roots, CredentialKind::Roots) {
            let hint = "put certificates in PEM format under the key ca.crt";
            notes.add(codes::INVALID_CREDENTIAL, field, format!("Secret {} {wrong}", roots.name), hint);
        } else if pair.is_some() || !is_mutual {
            let keys = (name.clone(), roots.name.clone(), pair.map(|it| it.name.clone()));
            self.named.push(secrets::combined_material(self.secrets.store, &keys));
        }
        TlsMaterial::Secret(name)
    }

    /// The content of a Secret. A missing Secret is a finding.
    fn read(&self, found: &ResolvedSecret<'_>, field: &str, notes: &mut Notes<'_>) -> Option<Arc<Secret>> {
        if found.secret.is_none() {
            let (_, name) = found.key.split_once('/').unwrap_or_default();
            let message = format!("Secret {name:?} not found");
            let root = &self.mesh_config.root_namespace;
            let hint = format!("create it in namespace {}, or in {root} for gateways", self.namespace);
            let (message, hint) = found.unread.map_or((message, hint), |it| (it.message(), it.hint()));
            notes.add(codes::REFERENCED_RESOURCE_NOT_FOUND, field, message, hint);
        }
        secrets::shared_material(self.secrets.store, &found.key)
    }
}

/// The identities that `ISTIO_MUTUAL` accepts from servers, with `cluster.local` in place of an alias of the trust domain.
pub(super) fn server_identities(spec: &crd::ClientTls, mesh_config: &MeshConfig) -> Vec<String> {
    let canonical = |name: &String| match name.strip_prefix("spiffe://").and_then(|rest| rest.split_once('/')) {
        Some((domain, path)) if mesh_config.trust_domain_aliases.iter().any(|alias| alias == domain) => {
            format!("spiffe://cluster.local/{path}")
        }
        _ => name.clone(),
    };
    spec.subject_alt_names.iter().filter(|_| spec.mode == crd::ClientTlsMode::IstioMutual).map(canonical).collect()
}
