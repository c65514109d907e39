//! The certificates of a listener: `tls.certificateRefs`.

use federation_crds::Manifest;
use federation_crds::gateway_api::{GatewayListener, ListenerTls};

use super::material::key_pair;
use super::problem::Problem;
use crate::compile::secrets::shared_material;
use crate::gateway_status::PresentedCertificate;
use crate::resolve::Resolved;
use crate::resolve::gateway_api::GatewayApi;
use crate::resolve::secrets::ResolvedSecret;

pub(super) const INVALID_CERTIFICATE: &str = "InvalidCertificateRef";

/// What the references of one listener lead to. Each stands alone, because the certificates may be for different hosts.
#[derive(Default)]
pub(super) struct ListenerCertificates<'a> {
    pub(super) found: Vec<ResolvedSecret<'a>>,
    pub(super) unresolved: Vec<Problem>,
    /// The paths of the references in `found`.
    paths: Vec<String>,
}

impl<'a> ListenerCertificates<'a> {
    /// `path` is the path of the listener in `owner`.
    pub(super) fn read(resolved: &'a Resolved<'a>, owner: &Manifest, tls: &ListenerTls, path: &str) -> Self {
        let path = format!("{path}.tls.certificateRefs");
        let mut all = Self::default();
        if tls.certificate_refs.is_empty() {
            all.unresolved.push(Problem::new(INVALID_CERTIFICATE, &path, "no certificate is named", "name a Secret"));
        }
        for (index, to) in tls.certificate_refs.iter().enumerate() {
            let path = format!("{path}[{index}]");
            match key_pair(resolved, (owner, to), &path, INVALID_CERTIFICATE) {
                Ok(secret) => {
                    all.found.push(secret);
                    all.paths.push(path);
                }
                Err(problem) => all.unresolved.push(problem),
            }
        }
        all
    }
}

/// The certificates that the listeners of our Gateways and of their ListenerSets refer to.
pub(crate) fn presented_certificates(resolved: &Resolved<'_>) -> Vec<PresentedCertificate> {
    let api = &GatewayApi::of(resolved);
    let of_gateways = api.gateways.iter().flat_map(|it| of_owner(resolved, &it.manifest, &it.gateway.spec.listeners));
    let sets = api.listener_sets.iter().filter(|it| it.is_allowed);
    of_gateways.chain(sets.flat_map(|it| of_owner(resolved, &it.manifest, &it.set.spec.listeners))).collect()
}

fn of_owner(resolved: &Resolved<'_>, owner: &Manifest, listeners: &[GatewayListener]) -> Vec<PresentedCertificate> {
    let mut presented = Vec::new();
    for (index, listener) in listeners.iter().enumerate() {
        let Some(tls) = listener.tls.as_ref().filter(|tls| tls.mode.as_deref() != Some("Passthrough")) else {
            continue;
        };
        let all = ListenerCertificates::read(resolved, owner, tls, &format!("spec.listeners[{index}]"));
        for (found, path) in all.found.iter().zip(all.paths) {
            presented.extend(shared_material(resolved, &found.key).map(|secret| PresentedCertificate {
                owner: owner.key(),
                listener: listener.name.clone(),
                path,
                secret,
            }));
        }
    }
    presented
}
