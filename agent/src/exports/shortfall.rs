//! What a copy of the cluster still lacks to take over from the instance that serves. Pure.

use api::hub::{Kind, Resource};
use api::trust::{Export, Signed};
use prost::Message as _;

use super::name_of;
use super::signed_exports::SignedExports;
use crate::facts::HubMirror;

/// The most services that are named.
const NAMED_MAX: usize = 3;

/// Empty if callers would lose nothing.
pub(crate) fn shortfall(own: &SignedExports, hub: &HubMirror) -> String {
    let is_ready = |export: &Export| export.groups.iter().any(|group| group.healthy > 0);
    let offered = own.exports();
    let published = hub.of_kind(Kind::Export).filter(|(key, _)| key.cluster == own.cluster().as_str());
    let served = published.filter_map(|(_, resource)| name_of(&decode(resource).filter(is_ready)?));
    let missing: Vec<_> =
        served.filter(|name| !offered.get(name).is_some_and(is_ready)).map(|it| it.to_string()).collect();
    let (named, others) = missing.split_at(missing.len().min(NAMED_MAX));
    if own.gateways().is_none_or(|set| set.all_gateways().is_empty()) {
        "it has no gateway".to_owned()
    } else if named.is_empty() {
        String::new()
    } else {
        let more = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
        format!("it exports no ready pod of {}{more}", named.join(", "))
    }
}

fn decode(resource: &Resource) -> Option<Export> {
    Export::decode(Signed::decode(resource.value.as_slice()).ok()?.payload.as_slice()).ok()
}
