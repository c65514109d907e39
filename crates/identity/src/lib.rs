//! SPIFFE identities, the cluster's certificate authority, trust bundles, and the TLS and QUIC configurations that use
//! them.
//!
//! It does no network I/O; whoever receives a new certificate or a new bundle (the `discovery` client, the agent, the
//! hub) publishes it through the two watches of [`Credentials`], and every configuration made from them follows without
//! being rebuilt.
//!
//! The rules of this crate:
//!
//! * **A peer is verified only against the bundle of the trust domain that it claims.** There is no flat pool of roots:
//!   the certificate's one URI SAN is parsed strictly, its trust domain picks the bundle, and only that bundle's roots
//!   are anchors ([`validate_chain`]).
//! * **No connection outlives its peer's last certificate.** Session resumption, tickets and early data are off on every
//!   side, and an [`ExpiringStream`] breaks when the peer's certificate expires or its bundle no longer validates it. With
//!   [`Renewal`] a peer can present its next certificate on the open connection.
//! * **Private keys stay where they were made.** No `Debug` or `Display` prints one, and files that hold one are 0600.
//! * **Time is an argument** of everything that decides; the clock is read only by the handshakes (through rustls), by
//!   the loop in [`Credentials::wait_for_expiry`], and for callers by [`now_ms`].
//!
//! Start reading at [`validate_chain`] (what makes a peer acceptable), then [`Credentials`] (how configurations stay
//! live), then [`ClusterCa`] (where certificates come from).

mod crypto;
mod leaf;
mod peer_error;

mod bundle;
mod chain;
mod policy;

mod ca;
mod handover;
mod rotation;
mod signed;
mod svid;

mod clock;
mod credentials;
mod expiring_stream;
mod expiry;
mod handshake_limiter;
mod key_pair;
mod keyed_semaphore;
mod peer_certificates;
mod pinned;
mod renewal;
mod renewal_inbox;
mod renewal_proof;
mod resolver;
mod tls;
mod verifier;

pub mod bootstrap;
pub mod bundle_endpoint;
pub mod files;
pub mod revocation_list;
pub mod spiffe_bundle;
pub mod versioned;

pub use bundle::{BundleError, TrustBundle, TrustBundles, root_hash};
pub use ca::error::{CaError, IssueError, UnfitCa};
pub use ca::provided::ProvidedCa;
pub use ca::{ClusterCa, NOT_BEFORE_ALLOWANCE, ROOT_LIFETIME};
pub use chain::{PeerIdentity, PeerUsage, peer_identity, validate_chain};
pub use clock::{now_ms, unix_ms, wait_until_outside};
pub use credentials::{Credentials, TlsConfigError};
pub use crypto::{hex, install_crypto, provider, random, sha256};
pub use expiring_stream::ExpiringStream;
pub use expiry::EndReason;
pub use handover::{Handover, predecessors};
pub use handshake_limiter::{HandshakeLimiter, HandshakeLimits, HandshakePermit, run_in_cpu_slot};
pub use key_pair::{KeyPairError, check_key_pair, load_key_pair};
pub use keyed_semaphore::KeyedSemaphore;
pub use peer_error::PeerError;
pub use pem_blocks::{certificates as decode_certificates, revocation_lists as decode_revocation_lists};
pub use pinned::pinned_client_config;
pub use policy::PeerPolicy;
pub use renewal::{Renewal, RenewalOutbox};
pub use renewal_inbox::{RENEWAL_PROOF_MAX, RenewalInbox, Side};
pub use renewal_proof::RenewalError;
pub use rotation::{is_from_other_ca, is_issued_by, not_after, public_key_hash};
pub use signed::{SIGNED_CONTEXT, SignatureError, SignedPayload, verify_proof, verify_signed};
pub use svid::{KeyRequest, Svid, SvidError};
pub use tls::{
    DUMMY_SERVER_NAME, TlsError, accept_tls, accept_tls_without_client_cert, connect_tls, connect_tls_at, quic_peer,
};

#[cfg(test)]
mod testing;
