//! ServiceEntries that disagree on the protocol of a port.

use std::collections::BTreeMap;

use federation_crds::Manifest;

use super::findings::{FindingDetails, Findings};
use crate::compile::istio::traffic::objects::overlap;
use crate::finding::codes;
use crate::resolve::Resolved;
use crate::resolve::hosts::normal;

pub(super) fn check(resolved: &Resolved<'_>, manifest: &Manifest, findings: &mut Findings) {
    let (Manifest::ServiceEntry(entry), Ok(namespace)) = (manifest, manifest.namespace().parse()) else { return };
    let visible_to = resolved.scoping.visibility(manifest.kind(), &entry.spec.export_to, &namespace);
    for host in entry.spec.hosts.iter().map(|host| normal(host)) {
        let mut declared: BTreeMap<i64, Vec<(String, &Manifest)>> = BTreeMap::new();
        let others = resolved.hosts.entries_named(&host);
        for other in others.iter().filter(|it| overlap(&it.visible_to, &visible_to)) {
            for (_, port, protocol) in ports(&other.manifest) {
                declared.entry(port).or_default().push((protocol, &other.manifest));
            }
        }
        for (index, port, own) in ports(manifest) {
            let Some((protocol, other)) = declared.get(&port).into_iter().flatten().find(|it| it.0 != own) else {
                continue;
            };
            let details = FindingDetails {
                path: &format!("spec.ports[{index}].protocol"),
                message: format!("{host}:{port} is {own:?} in this ServiceEntry and {protocol:?} in {}", other.key()),
                hint: "use the same protocol in both ServiceEntries, or export them to different namespaces",
            };
            findings.add_for(manifest, codes::CONFLICTING_ENTRY_PROTOCOLS, details);
        }
    }
}

/// The position, number and protocol of each port. A UDP port is another port than the TCP port of its number.
fn ports(manifest: &Manifest) -> impl Iterator<Item = (usize, i64, String)> {
    let all = if let Manifest::ServiceEntry(entry) = manifest { entry.spec.ports.as_slice() } else { &[] };
    let all = all.iter().enumerate().map(|(index, port)| (index, port.number, port.protocol.to_ascii_uppercase()));
    all.filter(|(.., protocol)| protocol != "UDP")
}
