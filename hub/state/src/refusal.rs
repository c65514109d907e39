//! Why commands are rejected. Rejections travel between nodes, so new variants go at the end.

use mesh::model::{ClusterName, CredentialName, ServiceName, TrustDomain};
use serde::{Deserialize, Serialize};

use crate::feature_level::FeatureLevel;
use crate::key::Key;

/// Why a command was not applied. Nothing changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// A compare failed.
    #[error("{key} is at revision {actual}, not {expected}")]
    Conflict {
        /// The key that was compared.
        key: Key,
        /// The expected revision.
        expected: u64,
        /// The actual revision; 0 = absent.
        actual: u64,
    },
    /// The role does not allow it.
    #[error("the caller may not change {key}")]
    Forbidden {
        /// The key that the caller may not change.
        key: Key,
    },
    /// An older signed fact than the one that is stored.
    #[error("serial {offered} of {key} is older than the stored {stored}")]
    Serial {
        /// The key of the fact.
        key: Key,
        /// The serial that is stored.
        stored: u64,
        /// The serial received.
        offered: u64,
    },
    /// The signed message is not about the resource that the key names.
    #[error("the message signed for {key} is about something else")]
    Mismatch {
        /// The key under which the message was submitted.
        key: Key,
    },
    /// A cluster would exceed what it may store.
    #[error(
        "cluster {cluster} would exceed its quota of {limit} {what}; hint: export less, or see `hubctl quota list`"
    )]
    Quota {
        /// The cluster that the quota applies to.
        cluster: ClusterName,
        /// What is limited.
        what: String,
        /// The quota that would be exceeded.
        limit: u64,
    },
    /// The cluster is not a member (any more).
    #[error("cluster {cluster} is not a member")]
    NotMember {
        /// The cluster that the command names.
        cluster: ClusterName,
    },
    /// No address is left.
    #[error("all addresses of 243.0.0.0/8 are allocated")]
    AddressesExhausted,
    /// The request itself is malformed.
    #[error("the request is not valid: {why}")]
    Invalid {
        /// The rule that it breaks.
        why: String,
    },
    /// No such token, or the wrong secret; deliberately the same text.
    #[error("the token is not known")]
    TokenUnknown,
    /// The token was used by another join.
    #[error("the token was used before")]
    TokenUsed,
    /// The token's time has passed.
    #[error("the token has expired")]
    TokenExpired,
    /// An operator withdrew the token.
    #[error("the token was revoked")]
    TokenRevoked,
    /// The token is for another cluster or trust domain.
    #[error("the token is for cluster {cluster} with trust domain {trust_domain}")]
    TokenForOtherCluster {
        /// The cluster that it is for.
        cluster: ClusterName,
        /// The trust domain that the token is for.
        trust_domain: TrustDomain,
    },
    /// The name or trust domain belongs to the hub itself.
    #[error("{name} is reserved for the hub")]
    Reserved {
        /// The reserved name or trust domain.
        name: String,
    },
    /// A member of that name exists with another key.
    #[error("cluster {cluster} is a member already, with another key")]
    AlreadyMember {
        /// The cluster that the command names.
        cluster: ClusterName,
    },
    /// Another member has that trust domain.
    #[error("trust domain {trust_domain} belongs to cluster {cluster}")]
    TrustDomainTaken {
        /// The trust domain.
        trust_domain: TrustDomain,
        /// The cluster that owns the trust domain.
        cluster: ClusterName,
    },
    /// The cluster is leaving.
    #[error("cluster {cluster} is leaving the mesh; hint: `hubctl cluster leave {cluster}` ends it")]
    Leaving {
        /// The cluster that is leaving.
        cluster: ClusterName,
    },
    /// The cluster is the only exporter of services.
    #[error("only {cluster} exports {services}{}; hint: export them elsewhere first, or pass --force", more(*.count))]
    LastExporter {
        /// The cluster that is leaving.
        cluster: ClusterName,
        /// The first of them.
        services: String,
        /// The total number of such services.
        count: u64,
    },
    /// The action belongs to a feature level that the hub has not reached.
    #[error("this needs feature level {needed}, and the hub is at {current}; hint: {}", how_to_reach(*.needed))]
    FeatureLevel {
        /// The level of the action.
        needed: FeatureLevel,
        /// The level of the state.
        current: FeatureLevel,
    },
    /// The name or trust domain was that of another cluster.
    #[error(
        "{name} belonged to a cluster that left, and others may still export to it; hint: join with that cluster's \
         CA, or with a token from `hubctl token create --reuse-name`"
    )]
    FormerMember {
        /// The name or trust domain.
        name: String,
    },
    /// An active credential has this name.
    #[error("the credential {name} exists\nhint: choose another name, or run `hubctl credential revoke {name}` first")]
    CredentialExists {
        /// The name in the command.
        name: CredentialName,
    },
    /// No credential has this name.
    #[error("there is no credential {name}\nhint: `hubctl credential list` shows the names")]
    CredentialUnknown {
        /// The name in the command.
        name: CredentialName,
    },
    /// No administrator would be left.
    #[error(
        "{name} is the last administrator\nhint: first run `hubctl credential create NAME --role admin --out FILE`"
    )]
    LastAdministrator {
        /// The name in the command.
        name: CredentialName,
    },
    /// The actor's credential is revoked.
    #[error("the caller's credential is revoked\nhint: use another credential with --operator")]
    CredentialRevoked,
    /// The member may not export the service.
    #[error(
        "{service} is outside may-export in the scope of {cluster}; hint: the mesh's operator can change that with `hubctl cluster scope`"
    )]
    OutsideScope {
        /// The exporter.
        cluster: ClusterName,
        /// The exported service.
        service: ServiceName,
    },
    /// A token would give more than its creator may.
    #[error("{excess} is above the ceiling of this credential\nhint: stay within {ceiling}")]
    AboveCeiling {
        /// The first right that is too much.
        excess: String,
        /// The credential's ceiling.
        ceiling: String,
    },
    /// The caller is a copy of the member, or was replaced.
    #[error("another instance has the name {cluster}; hint: see `hubctl cluster instances {cluster}`")]
    Fenced {
        /// The member.
        cluster: ClusterName,
    },
}

impl Refusal {
    /// A stable word per reason, for metrics and machine-readable errors.
    pub fn code(&self) -> &'static str {
        match self {
            Self::Conflict { .. } => "conflict",
            Self::Forbidden { .. } => "forbidden",
            Self::Serial { .. } => "serial",
            Self::Mismatch { .. } => "mismatch",
            Self::Quota { .. } => "quota",
            Self::NotMember { .. } => "not-member",
            Self::AddressesExhausted => "addresses-exhausted",
            Self::Invalid { .. } => "invalid",
            Self::TokenUnknown => "token-unknown",
            Self::TokenUsed => "token-used",
            Self::TokenExpired => "token-expired",
            Self::TokenRevoked => "token-revoked",
            Self::TokenForOtherCluster { .. } => "token-elsewhere",
            Self::Reserved { .. } => "reserved",
            Self::AlreadyMember { .. } => "already-member",
            Self::TrustDomainTaken { .. } => "trust-domain-taken",
            Self::Leaving { .. } => "leaving",
            Self::LastExporter { .. } => "last-exporter",
            Self::FeatureLevel { .. } => "feature-level",
            Self::FormerMember { .. } => "former-member",
            Self::CredentialExists { .. } => "credential-exists",
            Self::CredentialUnknown { .. } => "credential-unknown",
            Self::LastAdministrator { .. } => "last-administrator",
            Self::CredentialRevoked => "credential-revoked",
            Self::OutsideScope { .. } => "outside-scope",
            Self::AboveCeiling { .. } => "above-ceiling",
            Self::Fenced { .. } => "fenced",
        }
    }
}

/// The hint for a command that needs this level.
fn how_to_reach(level: FeatureLevel) -> String {
    if level <= FeatureLevel::FLOOR {
        return "upgrade and start every hub node; the hub then raises its level by itself".to_owned();
    }

    format!(
        "upgrade every hub node, then run `hubctl hub feature-level --raise`; raising ends the downgrade to {}",
        mesh::VERSION_MIN
    )
}

/// The suffix for services that are not named.
fn more(count: u64) -> String {
    match count.saturating_sub(4) {
        0 => String::new(),
        others => format!(" and {others} more"),
    }
}
