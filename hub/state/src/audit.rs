//! Which entries the audit log keeps, and the entries that are read again. Their texts are released.

use std::collections::BTreeMap;

use mesh::model::ClusterName;

use crate::command::AuditEntry;
use crate::credential::OPERATORS_NAMESPACE;
use crate::feature_level::FeatureLevel;
use crate::quota::AUDIT_KEPT;

/// The position of the entry to evict, if there are too many. From feature level 2 on, an entry displaces only
/// those of its own class.
pub(crate) fn excess(log: &BTreeMap<u64, AuditEntry>, level: FeatureLevel) -> Option<u64> {
    if log.len() <= AUDIT_KEPT {
        return None;
    }
    if level == FeatureLevel::INITIAL {
        return log.keys().next().copied();
    }
    [Class::Routine, Class::Administrative, Class::TokenOfNamedCredential].into_iter().find_map(|class| {
        let mut newest_first = log.iter().rev().filter(|(_, entry)| Class::of(entry) == class);
        newest_first.nth(AUDIT_KEPT).map(|(position, _)| *position)
    })
}

/// The id of the token whose creation the entry records.
pub(crate) fn created_token(entry: &AuditEntry) -> Option<&str> {
    entry.action.strip_prefix("create token ")?.split(' ').next()
}

/// The name of the credential whose revocation the entry records.
pub(crate) fn revoked_credential(entry: &AuditEntry) -> Option<&str> {
    entry.action.strip_prefix("revoke credential ")
}

/// The text of the audit entry that records the removal of a member.
pub fn departure_text(cluster: &ClusterName) -> String {
    format!("cluster {cluster} left")
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Class {
    Routine,
    Administrative,
    /// Automation may create any number of them. There are none before feature level 3.
    TokenOfNamedCredential,
}

impl Class {
    fn of(entry: &AuditEntry) -> Self {
        let is_named = entry.actor.rsplit('/').nth(2) == Some(OPERATORS_NAMESPACE);
        match is_named {
            true if created_token(entry).is_some() => Self::TokenOfNamedCredential,
            false if is_routine(entry) => Self::Routine,
            _ => Self::Administrative,
        }
    }
}

/// What happens any number of times without an operator. Told by the text, which entries of level 1 have too.
fn is_routine(entry: &AuditEntry) -> bool {
    let begins = |words: &[&str]| words.iter().any(|word| entry.action.starts_with(word));
    begins(&["expire lease", "revive lease", "sweep addresses", "end the drill", "instance "])
        || (entry.actor.ends_with("/sa/agent") && begins(&["drain", "undrain"]))
}
