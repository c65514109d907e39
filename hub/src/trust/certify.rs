//! Issues the certificates of operators.

use std::time::{Duration, SystemTime};

use identity::unix_ms;
use mesh::model::SpiffeId;
use tonic::Status;

use super::roots::Roots;
use crate::access::Caller;

pub(super) struct Certified {
    /// DER.
    pub(super) chain: Vec<Vec<u8>>,
    pub(super) key_sha256: [u8; 32],
    pub(super) expires_at_ms: u64,
}

/// Certifies the key of a signing request as `id`.
pub(super) fn certify(
    roots: &Roots,
    caller: &Caller,
    csr: &[u8],
    id: &SpiffeId,
    ttl: Duration,
) -> Result<Certified, Status> {
    let now = SystemTime::now();
    // Otherwise a leaked credential would outlive the rotation that is meant to end it.
    if !roots.issued(caller.peer.chain(), now) {
        return Err(Status::permission_denied(
            "the credential was not issued by the current root\nhint: run `hubctl hub reissue` to create a new \
             credential, or pass the hub directory to --operator",
        ));
    }
    let no_key = "the node does not have the root's key\nhint: run `hubctl hub enable-renewal`";
    let key = roots.key.as_ref().ok_or_else(|| Status::failed_precondition(no_key))?;
    let chain = key.ca.issue(csr, id, ttl, now).map_err(|error| Status::invalid_argument(format!("csr: {error}")))?;
    let facts = chain.first().and_then(|own| identity::public_key_hash(own).zip(identity::not_after(own)));
    let (key_sha256, not_after) = facts.ok_or_else(|| Status::internal("the new certificate cannot be read"))?;
    Ok(Certified {
        chain: chain.iter().map(|der| der.to_vec()).collect(),
        key_sha256,
        expires_at_ms: unix_ms(not_after),
    })
}
