//! A cluster's bundle as it travels, and the one rule by which the hub and other clusters let it follow the one they know.

use std::time::SystemTime;

use api::trust::{self, Bundle, Signed};
use identity::{
    ClusterCa, Handover, IssueError, SignedPayload, TrustBundle, predecessors, root_hash, sha256, verify_signed,
};
use mesh::model::ClusterName;
use prost::Message as _;

/// A decoded bundle whose signature is not checked yet.
#[derive(Debug, Clone)]
pub struct SignedBundle {
    /// The bundle's roots and serial.
    pub trust: TrustBundle,
    parts: SignedPayload,
    handovers: Vec<Handover>,
}

impl SignedBundle {
    /// Decodes an encoded `Signed`; `None` if it is not a bundle.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let Signed { kind, payload, signature, signer } =
            Signed::decode(bytes).ok().filter(|it| it.kind == "bundle")?;
        let bundle = Bundle::decode(payload.as_slice()).ok()?;
        let roots = bundle.roots.into_iter().map(Into::into).collect();
        Some(Self {
            trust: TrustBundle::new(bundle.trust_domain.parse().ok()?, bundle.serial, roots).ok()?,
            parts: SignedPayload { kind, payload, signature, signer },
            handovers: bundle
                .handovers
                .into_iter()
                .map(|it| Handover { root: it.root, signature: it.signature })
                .collect(),
        })
    }

    /// Whether a root of `known` has signed it, or has handed over to the root that did. Serials are not compared.
    pub fn follows(&self, known: &TrustBundle) -> bool {
        let is_known = |fingerprint: &String| known.roots().iter().any(|root| root_hash(root) == *fingerprint);
        verify_signed(&self.parts, known).is_ok() || self.endorsers().iter().any(is_known)
    }

    /// Fingerprints of the root that signed it and of that one's predecessors; none unless one of its own roots did.
    pub fn endorsers(&self) -> Vec<String> {
        let signer = self.trust.roots().iter().find(|root| sha256(root).as_slice() == self.parts.signer);
        let Some(signer) = signer.filter(|_| verify_signed(&self.parts, &self.trust).is_ok()) else {
            return Vec::new();
        };
        let earlier = predecessors(self.trust.trust_domain(), signer, &self.handovers);
        [signer.as_ref()].into_iter().chain(earlier).map(root_hash).collect()
    }
}

/// Signs the bundle of a cluster. `roots` are DER, the one of `ca` first.
pub fn sign_bundle(
    ca: &ClusterCa,
    cluster: &ClusterName,
    serial: u64,
    roots: Vec<Vec<u8>>,
) -> Result<Signed, IssueError> {
    let handovers = ca.handovers().iter().cloned().map(|it| trust::Handover { root: it.root, signature: it.signature });
    let bundle = Bundle {
        cluster: cluster.to_string(),
        trust_domain: ca.trust_domain().to_string(),
        serial,
        roots,
        handovers: handovers.collect(),
    };
    let SignedPayload { kind, payload, signature, signer } = ca.sign("bundle", bundle.encode_to_vec())?;
    Ok(Signed { kind, payload, signature, signer })
}

/// The serial after `last`. It is at least the time in Unix milliseconds, so it grows also after `last` was lost.
pub fn next_serial(last: u64, now: SystemTime) -> u64 {
    identity::unix_ms(now).max(last.saturating_add(1))
}
