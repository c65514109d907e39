//! ServiceEntries that disagree on the protocol of a port.

use std::collections::BTreeMap;

use federation_crds::Manifest;
use mesh::model::Visibility;

use super::findings::{FindingDetails, Findings};
use crate::compile::istio::traffic::objects::overlap;
use crate::finding::codes;
use crate::object;
use crate::resolve::Resolved;

/// What one ServiceEntry says of a port.
struct Declared<'a> {
    manifest: &'a Manifest,
    index: usize,
    protocol: String,
    visible_to: Visibility,
}

pub(super) fn check(resolved: &Resolved<'_>, findings: &mut Findings) {
    let mut ports: BTreeMap<(String, i64), Vec<Declared<'_>>> = BTreeMap::new();
    for manifest in &resolved.manifests {
        let Manifest::ServiceEntry(entry) = manifest else { continue };
        let Ok(namespace) = object::namespace(&entry.metadata).parse() else { continue };
        // A UDP port is another port than the TCP port of its number.
        for (index, port) in
            entry.spec.ports.iter().enumerate().filter(|(_, port)| !port.protocol.eq_ignore_ascii_case("UDP"))
        {
            for host in &entry.spec.hosts {
                let visible_to = resolved.scoping.visibility(manifest.kind(), &entry.spec.export_to, &namespace);
                let declared = Declared { manifest, index, protocol: port.protocol.to_ascii_uppercase(), visible_to };
                ports.entry((host.to_ascii_lowercase(), port.number)).or_default().push(declared);
            }
        }
    }
    for ((host, port), all) in &ports {
        for own in all {
            let others = all
                .iter()
                .filter(|other| other.protocol != own.protocol && overlap(&other.visible_to, &own.visible_to));
            let Some(other) = others.min_by_key(|other| other.manifest.key()) else { continue };
            let details = FindingDetails {
                path: &format!("spec.ports[{}].protocol", own.index),
                message: format!(
                    "{host}:{port} is {:?} in this ServiceEntry and {:?} in {}",
                    own.protocol,
                    other.protocol,
                    other.manifest.key()
                ),
                hint: "use the same protocol in both ServiceEntries, or export them to different namespaces",
            };
            findings.add_for(own.manifest, codes::CONFLICTING_ENTRY_PROTOCOLS, details);
        }
    }
}
