//! Finds the rules for one host whose `exportTo` lists overlap. A host may have a rule for each of thousands of namespaces.

use std::collections::BTreeMap;
use std::sync::Arc;

use mesh::model::{HostPattern, Namespace, Visibility};

use super::super::objects::Notes;
use super::group::RuleGroup;
use crate::compile::compiled::Compiled;
use crate::finding::codes;

/// Namespace, host, the first name in `exportTo`, and the length of that list.
type Key = (Namespace, HostPattern, String, usize);

/// The positions of the groups that have an `exportTo`.
#[derive(Default)]
pub(super) struct ExportIndex(BTreeMap<Key, Vec<usize>>);

impl ExportIndex {
    pub(super) fn insert(&mut self, group: &RuleGroup<'_>, position: usize) {
        if let Some(first) = group.export_to.first() {
            self.0.entry(key(group, first, group.export_to.len())).or_default().push(position);
        }
    }

    /// The groups with a shorter list that starts with a name of this group's list.
    pub(super) fn maybe_narrower(&self, group: &RuleGroup<'_>) -> Vec<usize> {
        let shorter = |name: &String| self.0.range(key(group, name, 0)..key(group, name, group.export_to.len()));
        group.export_to.iter().flat_map(shorter).flat_map(|(_, positions)| positions).copied().collect()
    }
}

fn key(group: &RuleGroup<'_>, first: &str, length: usize) -> Key {
    (group.object.namespace.clone(), group.host.clone(), first.to_owned(), length)
}

/// The positions of newer groups for one host, by the clients that see them.
#[derive(Default)]
struct Newer<'a> {
    somewhere: Option<usize>,
    everywhere: Option<usize>,
    in_namespace: BTreeMap<&'a Namespace, usize>,
}

impl<'a> Newer<'a> {
    /// Adds an older group, and returns a newer one that one of its clients sees.
    fn add(&mut self, visible_to: &'a Visibility, position: usize) -> Option<usize> {
        let overlapping = match visible_to {
            Visibility::Everywhere => {
                self.everywhere = Some(position);
                self.somewhere
            }
            Visibility::Namespaces(names) if names.is_empty() => return None,
            Visibility::Namespaces(names) => {
                names.iter().filter_map(|name| self.in_namespace.insert(name, position)).max().or(self.everywhere)
            }
        };
        self.somewhere = Some(position);
        overlapping
    }
}

/// Reports the rules that a newer rule with another `exportTo` replaces for some clients. `groups` has the oldest first.
pub(super) fn note_replaced(groups: &[RuleGroup<'_>], compiled: &mut Compiled) {
    let mut by_host: BTreeMap<(&Namespace, &HostPattern), Newer<'_>> = BTreeMap::new();
    for (position, older) in groups.iter().enumerate().rev().filter(|(_, it)| it.selector.is_empty()) {
        let of_host = by_host.entry((&older.object.namespace, &older.host)).or_default();
        let Some(newer) = of_host.add(&older.visible_to, position) else { continue };
        let newer = &groups[newer].object.reference;
        let message =
            format!("{newer} is newer, and replaces this rule, with any TLS settings, where both are visible");
        let mut notes = Notes { object: Arc::clone(&older.object.reference), findings: &mut compiled.findings };
        notes.add(codes::OBJECT_WITHOUT_EFFECT, "spec.exportTo", message, "use the same exportTo to merge the rules");
    }
}
