//! ServiceEntries that disagree on the protocol of a port.

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::Manifest;

use super::findings::Findings;
use crate::compile::istio::traffic::objects::overlap;
use crate::finding::codes;
use crate::resolve::Resolved;
use crate::resolve::hosts::{Entry, normal};
use crate::resolve::stage::Stage;

pub(super) fn check(resolved: &Resolved<'_>, manifest: &Manifest, findings: &mut Findings) {
    let (Manifest::ServiceEntry(entry), Ok(namespace)) = (manifest, manifest.namespace().parse()) else { return };
    let visible_to = resolved.scoping.visibility(manifest.kind(), &entry.spec.export_to, &namespace);
    for host in entry.spec.hosts.iter().map(|host| normal(host)) {
        let declared = resolved.memo(Stage::Reports, &host, |resolved, host, _| declared(resolved, host));
        for (index, port, own) in ports(manifest) {
            let mut others = declared.get(&port).into_iter().flatten();
            let Some((protocol, other)) =
                others.find(|(protocol, other)| *protocol != own && overlap(&other.visible_to, &visible_to))
            else {
                continue;
            };
            let other = &other.manifest;
            let path = &format!("spec.ports[{index}].protocol");
            let message = format!("{host}:{port} is {own:?} in this ServiceEntry and {protocol:?} in {}", other.key());
            let hint = "use the same protocol in both ServiceEntries, or export them to different namespaces";
            findings.add_for(manifest, codes::CONFLICTING_ENTRY_PROTOCOLS, path, message, hint);
        }
    }
}

/// For each port of a host, the protocols and the entries that declare them.
fn declared(resolved: &Resolved<'_>, host: &str) -> BTreeMap<i64, Vec<(String, Arc<Entry>)>> {
    let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for entry in resolved.hosts.entries_named(host) {
        for (_, port, protocol) in ports(&entry.manifest) {
            all.entry(port).or_default().push((protocol, Arc::clone(&entry)));
        }
    }
    all
}

/// The position, number and protocol of each port. A UDP port is another port than the TCP port of its number.
fn ports(manifest: &Manifest) -> impl Iterator<Item = (usize, i64, String)> {
    let all = if let Manifest::ServiceEntry(entry) = manifest { entry.spec.ports.as_slice() } else { &[] };
    let all = all.iter().enumerate().map(|(index, port)| (index, port.number, port.protocol.to_ascii_uppercase()));
    all.filter(|(.., protocol)| protocol != "UDP")
}
