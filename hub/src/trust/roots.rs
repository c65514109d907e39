//! The hub's roots as one node has them, and the rules by which they change.

use std::sync::Arc;
use std::time::SystemTime;

use anyhow::Context as _;
use api::hub as pb;
use identity::{ClusterCa, PeerUsage, TrustBundle, files, root_hash};
use mesh::model::TrustDomain;
use tokio_rustls::rustls::pki_types::CertificateDer;

/// The trusted roots, of which the first issues certificates.
#[derive(Clone)]
pub(super) struct Roots {
    pub(super) public: pb::HubRoots,
    pub(super) bundle: TrustBundle,
    pub(super) issuer: CertificateDer<'static>,
    /// `None` on a node that was never given it.
    pub(super) key: Option<Arc<IssuerKey>>,
}

/// The private key of the issuing root.
pub(super) struct IssuerKey {
    pub(super) ca: ClusterCa,
    pub(super) pem: String,
}

impl IssuerKey {
    /// The key authorizes changes, so it is tried out: the text may be a whole other CA, which would load.
    fn new(root: &[u8], pem: String) -> anyhow::Result<Self> {
        const CHALLENGE: &[u8] = b"isthmus-hub-root/1\0";
        let ca = ClusterCa::from_pem(&files::certs_to_pem([&root]), &pem)?;
        identity::verify_proof(root, CHALLENGE, &ca.prove_possession(CHALLENGE)?)?;
        Ok(Self { ca, pem })
    }
}

/// Why a node keeps the roots that it has.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum RootsRefusal {
    #[error(
        "key_pem: not the key of a root that is allowed to issue certificates for this hub\nhint: use the directory \
         in which the root was last rotated"
    )]
    NotAuthorized,
    #[error("roots.generation: the node has different roots, of generation {0}\nhint: try again")]
    Outdated(u64),
    #[error(
        "roots.former_issuers: the root that issued the node's tls/node.crt is missing\nhint: run `hubctl hub \
         reissue --node` to create new files for the node"
    )]
    UnknownFiles,
}

impl Roots {
    /// Checks that all are roots of the hub's trust domain, and that the key is that of the first.
    pub(super) fn new(hub: &TrustDomain, public: pb::HubRoots, key_pem: Option<String>) -> anyhow::Result<Self> {
        let bundle = TrustBundle::new(hub.clone(), 0, public.roots.iter().map(|der| der.clone().into()).collect())?;
        let issuer = bundle.roots().first().context("there is no root")?.clone();
        let key = key_pem.map(|pem| IssuerKey::new(&issuer, pem).map(Arc::new));
        Ok(Self {
            key: key.transpose().context("the key does not belong to the issuing root")?,
            public,
            bundle,
            issuer,
        })
    }

    /// Whether `next` may replace these. Only the key of a root that is trusted already authorizes that, and no longer
    /// once that root has a successor.
    pub(super) fn check_successor(&self, next: &Self) -> Result<(), RootsRefusal> {
        if next.key.is_none() || !self.bundle.roots().contains(&next.issuer) || self.was_issuer(&next.issuer) {
            return Err(RootsRefusal::NotAuthorized);
        }
        if next.public.generation <= self.public.generation && next.public != self.public {
            return Err(RootsRefusal::Outdated(self.public.generation));
        }
        Ok(())
    }

    /// Whether these are at least as recent as the roots of `tls/`. Otherwise somebody put files there from a rotation
    /// that the node missed.
    pub(super) fn supersede(&self, provided: &Self) -> bool {
        self.issuer == provided.issuer || self.was_issuer(&provided.issuer)
    }

    /// Whether the chain is valid at `now` and comes from the issuing root.
    pub(super) fn issued(&self, chain: &[CertificateDer<'_>], now: SystemTime) -> bool {
        is_issuer(self.bundle.trust_domain(), &self.issuer, chain, now)
    }

    pub(super) fn hashes(&self) -> Vec<String> {
        self.public.roots.iter().map(|root| root_hash(root)).collect()
    }

    /// When the issuing root ends.
    pub(super) fn not_after(&self) -> SystemTime {
        identity::not_after(&self.issuer).unwrap_or(SystemTime::UNIX_EPOCH)
    }

    fn was_issuer(&self, root: &[u8]) -> bool {
        self.public.former_issuers.contains(&root_hash(root))
    }
}

/// Whether this root alone validates the chain at a time.
pub(super) fn is_issuer(hub: &TrustDomain, root: &[u8], chain: &[CertificateDer<'_>], at: SystemTime) -> bool {
    let bundle = TrustBundle::new(hub.clone(), 0, vec![root.to_vec().into()]);
    bundle.is_ok_and(|bundle| identity::validate_chain(chain, &bundle.into(), PeerUsage::Any, at).is_ok())
}
