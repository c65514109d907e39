//! Converts between the entries of files and the entries of the state. Pure.

use hub_state::JoinEntry;
use mesh::model::Scope;
use serde_json::Value;
use settings::joins::{IssuerKeys, ListedCluster};

/// The members of a JSON Web Key that hold a private key (RFC 7518, section 6).
const PRIVATE_MEMBERS: [&str; 7] = ["d", "p", "q", "dp", "dq", "qi", "oth"];
const BEGIN_CERTIFICATE: &str = "-----BEGIN CERTIFICATE-----";
const END_CERTIFICATE: &str = "-----END CERTIFICATE-----";

/// The entry for the state. A private key that was pasted along is left out, because every reader gets the entry.
pub(crate) fn stored_entry(listed: &ListedCluster) -> JoinEntry {
    let (keys, issuer_ca) = match &listed.keys {
        IssuerKeys::Inline(keys) => (Some(public_part(keys)), None),
        IssuerKeys::Published { ca } => (None, ca.as_deref().map(certificates)),
    };

    JoinEntry {
        cluster: listed.cluster.clone(),
        issuer: listed.issuer.clone(),
        keys,
        issuer_ca,
        trust_domain: listed.trust_domain.clone(),
        scope: listed.scope.clone().filter(Scope::restricts),
    }
}

/// The entry as a file's entries are compared with it.
pub(crate) fn listed_cluster(entry: &JoinEntry) -> ListedCluster {
    let JoinEntry { cluster, issuer, keys, issuer_ca, trust_domain, scope } = entry.clone();
    let keys = keys.map_or(IssuerKeys::Published { ca: issuer_ca }, IssuerKeys::Inline);

    ListedCluster { cluster, issuer, keys, trust_domain, scope }
}

fn public_part(key_set: &str) -> String {
    let Ok(written) = serde_json::from_str::<Value>(key_set) else { return key_set.to_owned() };

    let mut public = written.clone();
    let keys = public.get_mut("keys").and_then(Value::as_array_mut).into_iter().flatten();
    for key in keys.filter_map(Value::as_object_mut) {
        key.retain(|member, _| !PRIVATE_MEMBERS.contains(&member.as_str()));
    }

    if public == written { key_set.to_owned() } else { public.to_string() }
}

fn certificates(pem: &str) -> String {
    if !pem.contains("PRIVATE KEY") {
        return pem.to_owned();
    }

    let bodies = pem.split(BEGIN_CERTIFICATE).skip(1).map(|rest| rest.split("-----").next().unwrap_or_default());
    String::from_iter(bodies.map(|body| format!("{BEGIN_CERTIFICATE}{body}{END_CERTIFICATE}\n")))
}
