//! Which roots a node uses and which certificate it presents. Blocking; time is an argument.

use std::sync::Arc;
use std::time::SystemTime;

use anyhow::Context as _;
use hub_client::{Expiry, HUB_ACCOUNT, NODE_TTL};
use identity::Svid;
use mesh::model::SpiffeId;

use super::files::{Identity, NodeFiles};
use super::roots::{Roots, RootsRefusal};

/// The identity of a node, and what it follows from.
pub(super) struct OwnIdentity {
    files: NodeFiles,
    /// `tls/` as it was last usable.
    provided: Option<Identity>,
    stored: Option<Roots>,
    current: Identity,
}

impl OwnIdentity {
    pub(super) fn load(files: NodeFiles, now: SystemTime) -> anyhow::Result<Self> {
        let stored = files.stored()?;
        let provided = match files.provided(now) {
            // Somebody may be replacing the files, one by one. `refresh` reports it.
            Err(_) if stored.is_some() => None,
            provided => Some(provided?),
        };
        let current = choose(provided.as_ref(), stored.as_ref(), None, now)?;
        Ok(Self { files, provided, stored, current })
    }

    pub(super) fn current(&self) -> &Identity {
        &self.current
    }

    /// Reads `tls/` again, and renews the certificate if that is due: also if `tls/` is not usable, which is an error.
    pub(super) fn refresh(&mut self, now: SystemTime) -> anyhow::Result<()> {
        let read = self.files.provided(now).map(|provided| self.provided = Some(provided));
        self.current = choose(self.provided.as_ref(), self.stored.as_ref(), Some(&self.current.svid), now)?;
        read
    }

    /// Stores other roots and uses them, or changes nothing. The error may be a [`RootsRefusal`].
    pub(super) fn set_roots(&mut self, next: Roots, now: SystemTime) -> anyhow::Result<()> {
        self.current.roots.check_successor(&next)?;
        if self.provided.as_ref().is_some_and(|provided| !next.supersede(&provided.roots)) {
            return Err(RootsRefusal::UnknownFiles.into());
        }
        let current = choose(self.provided.as_ref(), Some(&next), Some(&self.current.svid), now)?;
        self.files.store(&next)?;
        (self.stored, self.current) = (Some(next), current);
        Ok(())
    }
}

/// The more recent roots, with a certificate of theirs that needs no renewal yet. A new one stays in memory: the node can
/// make another at any start.
fn choose(
    provided: Option<&Identity>,
    stored: Option<&Roots>,
    presented: Option<&Arc<Svid>>,
    now: SystemTime,
) -> anyhow::Result<Identity> {
    let stored = stored.filter(|stored| provided.is_none_or(|provided| stored.supersede(&provided.roots)));
    let roots = stored.or(provided.map(|provided| &provided.roots)).context("the node has no roots")?;
    let Some(key) = &roots.key else { return provided.cloned().context("the node has no certificate") };
    let lasts = |svid: &Svid| {
        let cannot_be_longer = svid.not_after() >= roots.not_after();
        roots.issued(svid.chain(), now) && (Expiry::of(svid.not_after(), now) == Expiry::Distant || cannot_be_longer)
    };
    let mut candidates = provided.map(|provided| &provided.svid).into_iter().chain(presented);
    let svid = match candidates.find(|svid| lasts(svid)) {
        Some(svid) => Arc::clone(svid),
        None => {
            let id = SpiffeId::system(roots.bundle.trust_domain().clone(), HUB_ACCOUNT)?;
            let issued = key.ca.issue_with_new_key(&id, NODE_TTL, now);
            Arc::new(issued.context(
                "the hub's root failed to issue a certificate; hint: check that the root has not expired and that \
                 the clock is correct",
            )?)
        }
    };
    Ok(Identity { svid, roots: roots.clone() })
}
