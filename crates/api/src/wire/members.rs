//! The scopes and instances of members.

use mesh::model::{Scope, ScopeList, ScopeRecord};

use super::{WireError, error};
use crate::{hub, trust};

impl TryFrom<&trust::Scope> for Scope {
    type Error = WireError;
    fn try_from(scope: &trust::Scope) -> Result<Self, WireError> {
        let list = |field: &'static str, entries: &[String]| {
            ScopeList::new(entries.iter().map(String::as_str)).map_err(|why| error(field, why))
        };
        if scope.peers.iter().any(|peer| peer.contains('/')) {
            return Err(error("peers", "an entry has a slash\nhint: list names of members"));
        }
        Ok(Self {
            may_export: list("may_export", &scope.may_export)?,
            may_import: list("may_import", &scope.may_import)?,
            may_call_as: list("may_call_as", &scope.may_call_as)?,
            peers: list("peers", &scope.peers)?,
        })
    }
}

impl From<&Scope> for trust::Scope {
    fn from(scope: &Scope) -> Self {
        let texts = |list: &ScopeList| list.entries().map(str::to_owned).collect();
        Self {
            may_export: texts(&scope.may_export),
            may_import: texts(&scope.may_import),
            may_call_as: texts(&scope.may_call_as),
            peers: texts(&scope.peers),
        }
    }
}

impl trust::Scope {
    /// One that this version cannot read allows nothing.
    pub fn rights(&self) -> Scope {
        Scope::try_from(self).unwrap_or_default()
    }
}

impl hub::Cluster {
    /// The member's scope, if one was ever set.
    pub fn scope_record(&self) -> Option<ScopeRecord> {
        Some(ScopeRecord { scope: self.scope.as_ref()?.rights(), set_at_ms: self.scope_set_at_ms })
    }

    /// The member's scope, if it forbids anything.
    pub fn restriction(&self) -> Option<Scope> {
        Some(self.scope.as_ref()?.rights()).filter(Scope::restricts)
    }

    /// The fenced or waiting instances that are running.
    pub fn copies(&self) -> impl Iterator<Item = &hub::Instance> {
        self.fenced.iter().filter(|it| it.is_running).flat_map(|it| &it.instance)
    }
}

impl crate::traffic::Reached {
    /// Records that a gateway with this holder epoch answers. Only the newest holder epoch is kept.
    pub fn add(&mut self, holder_epoch: u64) {
        self.tenure = self.tenure.max(holder_epoch);
    }
}

impl std::fmt::Display for hub::Instance {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} ({})", self.id, self.description)
    }
}
