//! Finds entries of the hub's `joins` that do not have the effect that their text suggests.

use std::future::ready;

use api::hub::{Cluster as Record, JoinEntry, UnusedJoins};
use mesh::model::Scope;

use super::probe::{Check, PROBE_TIMEOUT, Verdict};
use crate::context::Context;

/// The most clusters that one warning names.
const NAMES_MAX: usize = 5;

/// Returns a warning for each join entry that has a problem, and for each node that lists entries in vain. The list is
/// empty if the hub does not answer, which another check reports.
pub(super) async fn checks(context: &Context, records: &[Record]) -> Vec<Check> {
    let Ok(hub) = context.hub() else { return Vec::new() };
    let hub = hub.with_deadline(PROBE_TIMEOUT);
    let Ok(listed) = hub.list_join_entries().await else { return Vec::new() };
    let files = hub.unused_joins().await;

    let row = |entry: &JoinEntry| {
        let member = records.iter().find(|record| record.name == entry.cluster);
        let rights = member.map(|record| record.restriction().unwrap_or_else(Scope::unrestricted));
        let seen = problem(entry, rights.as_ref())?;
        Some(Check::judged(format!("{}: join entry", entry.cluster), ready((Verdict::Warn, seen))))
    };
    let file_row = |file: &UnusedJoins| {
        Some(Check::judged(format!("hub node {}: joins", file.node_id), ready((Verdict::Warn, unused(file)?))))
    };
    listed.entries.iter().filter_map(row).chain(files.iter().filter_map(file_row)).collect()
}

/// Describes the entries of a node's file that have no effect, or returns `None` if it has none.
fn unused(UnusedJoins { entries, differing, .. }: &UnusedJoins) -> Option<String> {
    let shown = differing[..differing.len().min(NAMES_MAX)].join(", ");
    let state = match differing.len() {
        0 => "which has all of its entries".to_owned(),
        1..=NAMES_MAX => format!("which differs for {shown}"),
        count => format!("which differs for {shown} and {} more", count - NAMES_MAX),
    };

    (*entries > 0).then(|| {
        format!(
            "`joins` in the node's configuration has no effect, because the hub stores the list, {state}; hint: edit \
             the list with `hubctl mesh apply`, and remove `joins` from the configuration"
        )
    })
}

/// Describes why an entry does not have its intended effect, or returns `None` if it does. `rights` is the scope of the
/// member with the entry's name, if there is such a member.
fn problem(entry: &JoinEntry, rights: Option<&Scope>) -> Option<String> {
    let name = &entry.cluster;
    let listed = entry.scope.as_ref().map_or_else(Scope::unrestricted, api::trust::Scope::rights);

    match (entry.state.as_str(), rights) {
        ("removed", _) => Some(format!(
            "{name} was removed, so its entry admits nobody; hint: delete the entry, or run `hubctl token create --cluster \
             {name} --reuse-name`"
        )),
        ("waiting", _) if entry.keys_error.contains("hint:") => {
            Some(format!("the hub may be unable to verify the cluster's tokens: {}", entry.keys_error))
        }
        ("waiting", _) if !entry.keys_error.is_empty() => Some(format!(
            "the hub cannot get the issuer's keys: {}; hint: correct `issuer`, let the hub reach it, or put `keys` into \
             the entry if they do not rotate",
            entry.keys_error
        )),
        (_, Some(rights)) if rights.excess_over(&listed).or_else(|| listed.excess_over(rights)).is_some() => {
            Some(format!(
                "the member's scope is not that of its entry, which applies only at the join; hint: change the entry, or run \
             `hubctl cluster scope {name} {}`",
                listed.as_options()
            ))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_with_entries_is_reported_once_the_hub_stores_the_list() {
        let file = |entries, differing: usize| UnusedJoins {
            node_id: 1,
            entries,
            differing: (0..differing).map(|it| format!("c{it}")).collect(),
        };

        assert_eq!(unused(&file(0, 0)), None);
        assert!(unused(&file(9, 0)).unwrap().contains("has all of its entries; hint:"));
        assert!(unused(&file(9, 2)).unwrap().contains("differs for c0, c1; hint:"));
        assert!(unused(&file(9, 7)).unwrap().contains("c4 and 2 more; hint:"));
    }

    #[test]
    fn an_entry_without_its_effect_is_reported() {
        let narrow = Scope { may_export: "shop".parse().unwrap(), ..Scope::default() };
        let entry = |state: &str, scope: Option<&Scope>, keys_error: &str| JoinEntry {
            cluster: "east".to_owned(),
            state: state.to_owned(),
            scope: scope.map(Into::into),
            keys_error: keys_error.to_owned(),
            ..JoinEntry::default()
        };

        assert_eq!(problem(&entry("waiting", None, ""), None), None);
        assert_eq!(problem(&entry("member", Some(&narrow), "timed out"), Some(&narrow)), None);
        assert!(problem(&entry("waiting", None, "timed out"), None).unwrap().contains("timed out"));
        assert!(problem(&entry("waiting", None, "429; hint: wait"), None).unwrap().ends_with("429; hint: wait"));
        assert!(problem(&entry("removed", None, ""), None).unwrap().contains("--reuse-name"));
        assert!(problem(&entry("member", None, ""), Some(&narrow)).unwrap().contains("--may-export '*'"));
        let widened = problem(&entry("member", Some(&narrow), ""), Some(&Scope::unrestricted()));
        assert!(widened.unwrap().contains("--may-export 'shop'"));
    }
}
