//! Which entries the audit log keeps.

use std::collections::BTreeMap;

use crate::command::AuditEntry;
use crate::feature_level::FeatureLevel;
use crate::quota::AUDIT_KEPT;

/// The position of the entry to evict, if there are too many. From feature level 2 on routine entries are counted
/// apart, so that they displace only each other.
pub(crate) fn excess(log: &BTreeMap<u64, AuditEntry>, level: FeatureLevel) -> Option<u64> {
    if log.len() <= AUDIT_KEPT {
        return None;
    }
    if level == FeatureLevel::INITIAL {
        return log.keys().next().copied();
    }
    [true, false].into_iter().find_map(|routine| {
        let mut newest_first = log.iter().rev().filter(|(_, entry)| is_routine(entry) == routine);
        newest_first.nth(AUDIT_KEPT).map(|(position, _)| *position)
    })
}

/// What happens any number of times without an operator. Told by the text, which entries of level 1 have too.
fn is_routine(entry: &AuditEntry) -> bool {
    let begins = |words: &[&str]| words.iter().any(|word| entry.action.starts_with(word));
    begins(&["expire lease", "revive lease", "sweep addresses"])
        || (entry.actor.ends_with("/sa/agent") && begins(&["drain", "undrain"]))
}
