//! The decision that gateways and sidecars share about a caller from a member with a scope.

use super::names::{ServiceName, SpiffeId};
use super::reason::{Denial, Reason};
use super::view::RemoteCluster;

impl RemoteCluster {
    /// Checks a call to a port that belongs to these services. One that the member may not call looks unexported to it.
    pub(crate) fn check_scope<'a>(
        &self,
        caller: &SpiffeId,
        mut services: impl Iterator<Item = &'a ServiceName>,
        reasons: &mut Vec<Reason>,
    ) -> Result<(), Denial> {
        let Some(scope) = &self.scope else { return Ok(()) };
        let (list, denial) = if !services.any(|service| scope.allows_import(service)) {
            ("may-import", Denial::NotExported)
        } else if !scope.allows_caller(caller) {
            ("may-call-as", Denial::Policy)
        } else {
            return Ok(());
        };
        reasons.push(Reason::OutsideScope { cluster: self.name.clone(), list });
        Err(denial)
    }
}
