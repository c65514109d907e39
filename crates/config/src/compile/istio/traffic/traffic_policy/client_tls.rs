//! `tls` of a destination: the TLS mode and the source of certificates.

use federation_crds::istio::destination_rule as crd;
use mesh::model::{ClientTls, Namespace, OriginateTls, TlsMaterial};

use crate::compile::istio::traffic::objects::Notes;
use crate::compile::istio::traffic::pool::UpstreamKind;
use crate::finding::codes;
use crate::mesh_config::MeshConfig;
use crate::resolve::secrets::{ResolvedSecret, Secrets};

/// Resolves the Secrets that rules of one object name.
pub(in crate::compile::istio::traffic) struct SecretResolver<'a> {
    pub(in crate::compile::istio::traffic) secrets: &'a Secrets<'a>,
    /// The object's namespace.
    pub(in crate::compile::istio::traffic) namespace: &'a Namespace,
    pub(in crate::compile::istio::traffic) mesh_config: &'a MeshConfig,
    /// The kind of upstream.
    pub(in crate::compile::istio::traffic) upstream: UpstreamKind,
    /// The Secrets that were named so far.
    pub(in crate::compile::istio::traffic) named: Vec<ResolvedSecret<'a>>,
}

pub(super) fn client_tls(
    spec: &crd::ClientTls,
    path: &str,
    secrets: &mut SecretResolver<'_>,
    notes: &mut Notes<'_>,
) -> ClientTls {
    match spec.mode {
        crd::ClientTlsMode::Disable => ClientTls::Disable,
        crd::ClientTlsMode::IstioMutual => {
            if !spec.subject_alt_names.is_empty() {
                let hint = "the identity of the endpoint is verified end to end; remove the field";
                notes.add(
                    codes::WITHOUT_EFFECT,
                    format!("{path}.subjectAltNames"),
                    "has no effect with ISTIO_MUTUAL",
                    hint,
                );
            }
            ClientTls::Mutual
        }
        crd::ClientTlsMode::Simple | crd::ClientTlsMode::Mutual => {
            let text = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
            ClientTls::Originate(Box::new(OriginateTls {
                mutual: spec.mode == crd::ClientTlsMode::Mutual,
                material: material(spec, path, secrets, notes),
                sni: text(&spec.sni),
                subject_alt_names: spec.subject_alt_names.clone(),
                insecure_skip_verify: spec.insecure_skip_verify.unwrap_or(false),
            }))
        }
    }
}

/// The SNI that `ISTIO_MUTUAL` reports to the server's proxy.
pub(super) fn mesh_sni(spec: &crd::ClientTls) -> Option<String> {
    (spec.mode == crd::ClientTlsMode::IstioMutual && !spec.sni.is_empty()).then(|| spec.sni.clone())
}

fn material(spec: &crd::ClientTls, path: &str, secrets: &mut SecretResolver<'_>, notes: &mut Notes<'_>) -> TlsMaterial {
    if !spec.credential_name.is_empty() {
        return secrets.named(&spec.credential_name, path, notes);
    }
    let text = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
    let files = [&spec.client_certificate, &spec.private_key, &spec.ca_certificates, &spec.ca_crl];
    if files.iter().all(|file| file.is_empty()) {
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
        if found.secret.is_none() {
            let message = format!("Secret {:?} not found", federation_crds::secret_name(name));
            let root = &self.mesh_config.root_namespace;
            let hint = format!("create it in namespace {}, or in {root} for gateways", self.namespace);
            let (message, hint) = found.unread.map_or((message, hint), |it| (it.message(), it.hint()));
            notes.add(codes::REFERENCED_RESOURCE_NOT_FOUND, format!("{path}.credentialName"), message, hint);
        }
        let material = TlsMaterial::Secret(found.key.clone());
        self.named.push(found);
        material
    }
}
