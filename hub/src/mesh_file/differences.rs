//! The differences between a mesh file and the state, in words. Pure.

use api::hub::MeshDifference;
use api::hub::mesh_difference::Effect;
use hub_state::{Difference, JoinEntry, Omitted, QuotaOverrides};
use mesh::model::{ClusterName, Scope, ScopeList};

const ENTRY: &str = "join entry";

pub(super) fn describe(difference: &Difference, omitted: Omitted) -> MeshDifference {
    match difference {
        Difference::OmittedMember(cluster) => omission("member", cluster, omitted),
        Difference::OmittedEntry(cluster) => omission(ENTRY, cluster, omitted),
        Difference::NewEntry(entry) => {
            let scope = entry.scope.clone().unwrap_or_else(Scope::unrestricted);
            harmless(Effect::Add, ENTRY, &entry.cluster, format!("issuer {}; scope {scope}", entry.issuer))
        }
        Difference::Entry { before, after } => harmless(Effect::Change, ENTRY, &after.cluster, of_entry(before, after)),
        Difference::Scope { cluster, before, after } => {
            let verb = if after.excess_over(before).is_some() { "widens" } else { "narrows" };
            let risk = format!("{verb} the scope of {cluster}");
            MeshDifference { risk, ..harmless(Effect::Change, "scope", cluster, of_scope(before, after)) }
        }
        Difference::Quota { cluster, before, after } => {
            harmless(Effect::Change, "quota", cluster, of_quota(before, after))
        }
    }
}

fn harmless(effect: Effect, subject: &str, cluster: &ClusterName, detail: String) -> MeshDifference {
    let cluster = cluster.to_string();
    let subject = subject.to_owned();
    MeshDifference { effect: effect.into(), cluster, subject, detail, risk: String::new() }
}

fn omission(subject: &str, cluster: &ClusterName, omitted: Omitted) -> MeshDifference {
    match omitted {
        Omitted::Kept => {
            harmless(Effect::Keep, subject, cluster, "not in the file; only --prune removes it".to_owned())
        }
        Omitted::Pruned => MeshDifference {
            risk: format!("removes the {subject} {cluster}"),
            ..harmless(Effect::Remove, subject, cluster, String::new())
        },
    }
}

fn of_entry(before: &JoinEntry, after: &JoinEntry) -> String {
    // Keys and certificates are too long to show.
    let long = |key: &str, before: &Option<String>, after: &Option<String>| match (before, after) {
        _ if before == after => None,
        (None, _) => Some(format!("{key} added")),
        (_, None) => Some(format!("{key} removed")),
        _ => Some(format!("{key} replaced")),
    };
    let trust_domain = |entry: &JoinEntry| or_default(entry.trust_domain.as_ref());

    join([
        changed("issuer", before.issuer.clone(), after.issuer.clone()),
        long("keys", &before.keys, &after.keys),
        long("issuer_ca", &before.issuer_ca, &after.issuer_ca),
        changed("trust_domain", trust_domain(before), trust_domain(after)),
    ])
}

fn of_scope(before: &Scope, after: &Scope) -> String {
    let list = |key, of: fn(&Scope) -> &ScopeList| changed(key, of(before).to_string(), of(after).to_string());

    join([
        list("mayExport", |it| &it.may_export),
        list("mayImport", |it| &it.may_import),
        list("mayCallAs", |it| &it.may_call_as),
        list("peers", |it| &it.peers),
    ])
}

fn of_quota(before: &QuotaOverrides, after: &QuotaOverrides) -> String {
    join([
        changed("exports", or_default(before.exports), or_default(after.exports)),
        changed("bytes", or_default(before.bytes), or_default(after.bytes)),
        changed("addresses", or_default(before.addresses), or_default(after.addresses)),
    ])
}

fn or_default(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "default".to_owned(), |it| it.to_string())
}

fn changed(key: &str, before: String, after: String) -> Option<String> {
    (before != after).then(|| format!("{key} {before} -> {after}"))
}

fn join(parts: impl IntoIterator<Item = Option<String>>) -> String {
    Vec::from_iter(parts.into_iter().flatten()).join("; ")
}
