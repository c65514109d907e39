//! A root names its successor, so that whoever trusted it can follow later, however many bundles they missed.

use mesh::model::TrustDomain;

use crate::crypto::sha256;
use crate::signed::{signed_text, verify_proof};

/// The kind under which a handover is signed.
pub(crate) const KIND: &str = "handover";
/// Handovers that are kept, and that are verified.
pub(crate) const MAX_HANDOVERS: usize = 8;

/// As the wire message `isthmus.trust.v1.Handover`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Handover {
    /// The earlier root, DER.
    pub root: Vec<u8>,
    /// Its signature over the trust domain and the hash of its successor.
    pub signature: Vec<u8>,
}

/// The roots that have handed over to `root`, directly or not, newest first. The list ends at a signature that fails.
pub fn predecessors<'a>(trust_domain: &TrustDomain, root: &'a [u8], handovers: &'a [Handover]) -> Vec<&'a [u8]> {
    let mut successor = root;
    let verify = |handover: &'a Handover| {
        let text = signed_text(KIND, &payload(trust_domain, successor)).ok()?;
        verify_proof(&handover.root, &text, &handover.signature).ok()?;
        successor = &handover.root;
        Some(successor)
    };
    handovers.iter().take(MAX_HANDOVERS).map_while(verify).collect()
}

/// What the earlier root signs.
pub(crate) fn payload(trust_domain: &TrustDomain, successor: &[u8]) -> Vec<u8> {
    [trust_domain.as_str().as_bytes(), b"\0", &sha256(successor)].concat()
}
