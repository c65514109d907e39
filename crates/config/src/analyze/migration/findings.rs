//! The findings of a cluster as if Isthmus ran it with the MeshConfig of one revision.

use std::collections::BTreeMap;

use federation_crds::{ConfigMap, Kind, Manifest, ManifestKey, Secret};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use mesh::model::{MeshInfo, ObjectRef};
use serde_json::Value;

use super::objects::{Objects, reference};
use super::revisions::Revision;
use super::workloads::is_gateway;
use crate::analyze::analyzer::Analyzer;
use crate::analyze::excerpt;
use crate::finding::{Finding, Severity, codes};
use crate::inventory::PROXY_CONFIG_ANNOTATION;
use crate::object::finding;
use crate::resolve::input::Input;
use crate::resolve::{local, secrets};

/// Kinds and their fields that block if they have no effect: traffic would lose a protection or its destination.
const ESSENTIAL_FIELDS: [(&str, &[&str]); 3] = [
    ("ConfigMap", &["ca", "caCertificates", "configSources", "inboundTrafficPolicy", "tlsDefaults", "trustDomain"]),
    ("Sidecar", &["tls", "defaultEndpoint", "captureMode"]),
    ("DestinationRule", &["tunnel", "proxyProtocol"]),
];

/// The blockers, with the severity error, and the warnings.
pub(super) fn of_revision(objects: &Objects<'_>, revision: &Revision, mesh: &MeshInfo) -> Vec<Finding> {
    let mut findings = analyze(objects, revision, mesh);
    for finding in &mut findings {
        if finding.path.starts_with("data.mesh") {
            finding.object = revision.origin.clone();
        }
        if finding.code == codes::WITHOUT_EFFECT && is_essential(finding) {
            finding.severity = Severity::Error;
        }
    }
    findings.retain(|finding| finding.severity > Severity::Info || finding.code == codes::DIFFERS_FROM_ISTIO);
    findings.extend(objects.findings.iter().cloned().chain(revision.misplaced()));
    findings.extend(objects.pods.iter().filter_map(|pod| own_trusted_hops(pod, revision)));
    findings
}

/// With another number of trusted hops, policies would see another client address.
fn own_trusted_hops(pod: &Value, revision: &Revision) -> Option<Finding> {
    let annotation = pod["metadata"]["annotations"][PROXY_CONFIG_ANNOTATION].as_str()?;
    let hops =
        serde_saphyr::from_str::<Value>(annotation).ok()?.pointer_mut("/gatewayTopology/numTrustedProxies")?.take();
    let path = format!("metadata.annotations[{PROXY_CONFIG_ANNOTATION:?}]");
    let found = finding(&reference(pod), path, codes::NEEDS_ISTIO, "numTrustedProxies has no effect on a single pod");
    (hops != revision.config.trusted_hops).then(|| found.hint("set it in defaultConfig.gatewayTopology of MeshConfig"))
}

fn is_essential(finding: &Finding) -> bool {
    let has_any = |fields: &[&str]| finding.path.split(['.', '[']).any(|field| fields.contains(&field));
    ESSENTIAL_FIELDS.iter().any(|(kind, fields)| *kind == finding.object.kind && has_any(fields))
}

fn analyze(objects: &Objects<'_>, revision: &Revision, mesh: &MeshInfo) -> Vec<Finding> {
    let manifests = objects.manifests.iter().chain([&revision.manifest]).cloned().collect();
    let (mut inventory, mut gaps) = excerpt::inventory(manifests, &objects.pods);
    gaps.excerpt = false;
    for written in &objects.pods {
        let ObjectRef { namespace, name, .. } = reference(written);
        let Some(pod) = inventory.pods.get_mut(&format!("{namespace}/{name}")) else { continue };
        if is_gateway(written) {
            pod.proxy_config = written["metadata"]["annotations"][PROXY_CONFIG_ANNOTATION].as_str().map(str::to_owned);
        } else {
            pod.has_sidecar = pod.meshed;
        }
    }
    let credentials = secrets::wanted(&inventory);
    inventory.manifests.extend(credentials.into_iter().map(assumed_credential));
    let local = local::build(&inventory, &mesh.trust_domain);
    Analyzer::of(&Input { manifests: &inventory.manifests, local: &local, mesh, imported: &BTreeMap::new() }, &gaps)
        .excused_findings()
}

/// The check reads no keys. It assumes that every certificate is in its place, so that the rules behind it are compiled.
fn assumed_credential(ManifestKey { kind, namespace, name }: ManifestKey) -> Manifest {
    let pem = |label| format!("-----BEGIN {label}-----\nMIIB\n-----END {label}-----\n");
    let keys = [("ca.crt", "CERTIFICATE"), ("tls.crt", "CERTIFICATE"), ("tls.key", "PRIVATE KEY")];
    let data = Some(keys.map(|(key, label)| (key.to_owned(), pem(label))).into());
    let metadata = ObjectMeta { name: Some(name), namespace: Some(namespace), ..ObjectMeta::default() };
    match kind {
        Kind::Secret => Manifest::Secret(Secret { metadata, string_data: data, ..Secret::default() }.into()),
        _ => Manifest::ConfigMap(ConfigMap { metadata, data, ..ConfigMap::default() }.into()),
    }
}
