//! The reasons of a decision: logs record them, `hubctl explain` prints them, tests check them.

use std::fmt;
use std::sync::Arc;

use serde::Serialize;

use crate::model::{ClusterName, ObjectRef, Origin, SpiffeId};

/// One step of a decision, in the order in which it was taken.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "reason")]
pub enum Reason {
    /// The host matches no service in the mesh, so the request goes to its original address.
    NotInMesh,
    /// The service is neither local nor imported.
    UnknownService,
    /// The service has no such port.
    UnknownPort {
        /// The requested port.
        port: u16,
    },
    /// Ready endpoints in the local cluster are preferred.
    LocalFirst {
        /// How many there are.
        endpoints: usize,
    },
    /// The local cluster has no ready endpoint.
    NoLocalEndpoint,
    /// The name is local to the cluster: neither a clusterset name nor a global service.
    ClusterScope,
    /// No local service has this name, but other clusters export the service.
    ExportedElsewhere {
        /// The name that reaches them.
        host: String,
    },
    /// Another cluster is a candidate.
    Remote {
        /// The remote cluster.
        cluster: ClusterName,
        /// Its healthy endpoints at its last announcement.
        healthy: u32,
        /// Its announcements are stale: its lease expired.
        stale: bool,
    },
    /// Another cluster exports the service but cannot be used.
    RemoteUnusable {
        /// The unusable cluster.
        cluster: ClusterName,
        /// Why the cluster cannot be used.
        why: &'static str,
    },
    /// A ClusterTrafficPolicy distributes requests between clusters.
    ClusterPolicy {
        /// The ClusterTrafficPolicy that applies.
        object: Arc<ObjectRef>,
        /// The mode of the policy.
        mode: &'static str,
    },
    /// Another cluster is draining, so this request uses it only if no other cluster can serve it.
    Draining {
        /// The draining cluster.
        cluster: ClusterName,
        /// The part of its usual share that it still gets.
        percent: u32,
    },
    /// Pods declined the request, and it went to another cluster.
    Spilled {
        /// `overloaded` or `failing`.
        why: &'static str,
    },
    /// No gateway of the local cluster is known, so no other cluster can be reached.
    NoGateway,
    /// A rule in a configuration object determined the outcome.
    Rule {
        /// The rule that matched.
        origin: Origin,
    },
    /// No rule of the object matches.
    NoRule {
        /// The object whose rules did not match.
        object: ObjectRef,
    },
    /// This destination of a rule was chosen by weight.
    Weighted {
        /// The destination, as written in the rule.
        destination: String,
        /// Weight of the chosen destination.
        weight: u32,
        /// The sum of the weights.
        of: u32,
    },
    /// An object configures traffic to the destination.
    TrafficPolicy {
        /// The DestinationRule.
        object: ObjectRef,
        /// The subset, if one was chosen.
        subset: Option<String>,
    },
    /// A rule refers to a subset that no DestinationRule defines.
    UnknownSubset {
        /// Subset name.
        subset: String,
    },
    /// A fault was injected.
    Fault {
        /// The type of the injected fault.
        fault: &'static str,
    },
    /// No route of the listener matches the request.
    NoRoute,
    /// Any other reason, as free-form text.
    Note {
        /// Free-form explanation.
        text: String,
    },
    /// No endpoint is left to try.
    NoEndpoint,
    /// The request was denied; `denial` gives the cause.
    Denied {
        /// Why the request was denied.
        denial: Denial,
    },
    /// The request was allowed by default, because no policy denies it.
    AllowedByDefault,
    /// The workload declares no such port; its application may still listen on it.
    UndeclaredPort {
        /// The port that the client called.
        port: u16,
    },
    /// Plain text was accepted in PERMISSIVE mode.
    PermissivePlain,
    /// The export allows the peer's cluster.
    ExportAllows {
        /// The peer's cluster.
        cluster: ClusterName,
    },
    /// The caller's cluster is trusted only in part.
    OutsideScope {
        /// The caller's cluster.
        cluster: ClusterName,
        /// The list of its scope that has no entry for the call.
        list: &'static str,
    },
    /// The client has no sidecar, and its gateway has named its pod. The connection to that gateway is plain text.
    ClaimedClient {
        /// The identity that the pod's sidecar would have.
        identity: SpiffeId,
        /// Whether the export identifies clients. Otherwise the identity counts only in lists that restrict.
        believed: bool,
    },
    /// The client has no sidecar, and its gateway has named no pod.
    UnidentifiedClient {
        /// Why no pod is named.
        why: String,
    },
    /// The client has no sidecar, and is not in `unmeshedClientsFrom` of the service's ClusterTrafficPolicy.
    UnlistedClient,
    /// The gateways of a cluster originate TLS to the host that it exports.
    TlsToHost {
        /// The exporting cluster.
        cluster: ClusterName,
    },
    /// The identity of the client's pod is revoked.
    RevokedClient,
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotInMesh => f.write_str("the host does not match any service in the mesh"),
            Self::UnknownService => f.write_str("no cluster exports this service"),
            Self::UnknownPort { port } => write!(f, "the service has no port {port}"),
            Self::LocalFirst { endpoints } => write!(f, "{endpoints} ready endpoints in this cluster are preferred"),
            Self::NoLocalEndpoint => f.write_str("this cluster has no ready endpoint"),
            Self::ClusterScope => f.write_str("the name resolves only to endpoints in this cluster"),
            Self::ExportedElsewhere { host } => {
                write!(f, "other clusters export it: use {host}, or label a Service isthmus.dev/global: \"true\"")
            }
            Self::Remote { cluster, healthy, stale } => {
                let age = if *stale { ", as announced before its lease expired" } else { "" };
                write!(f, "{cluster} has {healthy} healthy endpoints{age}")
            }
            Self::RemoteUnusable { cluster, why } => write!(f, "{cluster} cannot be used: {why}"),
            Self::ClusterPolicy { object, mode } => write!(f, "{object} distributes traffic between clusters: {mode}"),
            Self::Draining { cluster, percent } => {
                write!(
                    f,
                    "{cluster} is draining (it gets {percent} % of its share): this request uses it only as a \
                     last resort"
                )
            }
            Self::Spilled { why } => write!(f, "the request spilled over, because the preferred pods are {why}"),
            Self::NoGateway => f.write_str("this cluster has no gateway"),
            Self::Rule { origin } => write!(f, "{origin}"),
            Self::NoRule { object } => write!(f, "no rule of {object} matches"),
            Self::Weighted { destination, weight, of } => {
                write!(f, "{destination} was chosen, weight {weight} of {of}")
            }
            Self::TrafficPolicy { object, subset: None } => write!(f, "{object} applies"),
            Self::TrafficPolicy { object, subset: Some(subset) } => write!(f, "{object} applies, subset {subset}"),
            Self::UnknownSubset { subset } => write!(f, "no DestinationRule defines the subset {subset}"),
            Self::Fault { fault } => write!(f, "a fault was injected: {fault}"),
            Self::NoRoute => f.write_str("no route matches this request"),
            Self::Note { text } => f.write_str(text),
            Self::NoEndpoint => f.write_str("no endpoint is left to try"),
            Self::Denied { denial } => write!(f, "denied: {denial}"),
            Self::AllowedByDefault => f.write_str("no policy changes the default"),
            Self::UndeclaredPort { port } => {
                write!(f, "port {port} is not declared; the application may still listen on it")
            }
            Self::PermissivePlain => f.write_str("plain text is accepted in permissive mode"),
            Self::OutsideScope { cluster, list } => write!(f, "the call is outside {list} in the scope of {cluster}"),
            Self::ExportAllows { cluster } => write!(f, "the export allows {cluster}"),
            Self::ClaimedClient { identity, believed: true } => {
                write!(f, "the client's gateway names {identity}, and the export identifies clients")
            }
            Self::ClaimedClient { identity, believed: false } => write!(
                f,
                "the client's gateway names {identity}, which grants nothing without \
                 isthmus.dev/unmeshed-clients: identify on the ServiceExport"
            ),
            Self::UnidentifiedClient { why } => write!(f, "the client is not identified: {why}"),
            Self::TlsToHost { cluster } => write!(f, "the gateways of {cluster} originate TLS to the host"),
            Self::UnlistedClient => f.write_str("the client is not in unmeshedClientsFrom"),
            Self::RevokedClient => f.write_str("the client's identity is revoked"),
        }
    }
}

/// Why a gateway or a sidecar rejected a flow; reported in the client's log and by `hubctl explain`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Denial {
    /// The header is malformed or invalid.
    BadHeader,
    /// The peers have no protocol version in common.
    VersionUnsupported,
    /// The header names a source that the TLS peer may not act for.
    SourceMismatch,
    /// The destination cluster is not known, or nothing is imported from it.
    ClusterUnknown,
    /// No usable path to the destination cluster.
    ClusterUnreachable,
    /// The service is not exported to the peer's cluster (or does not exist: a peer cannot tell).
    NotExported,
    /// The export has no such port.
    UnknownPort,
    /// No ready endpoint matches the group.
    NoEndpoint,
    /// Endpoints exist, but the connection to each of them failed.
    EndpointUnreachable,
    /// A policy denies the peer.
    Policy,
    /// Access depends on the pod of a client without a sidecar, and its gateway could not identify the pod.
    Unidentified,
    /// mTLS is required and the peer used plain text.
    MtlsRequired,
    /// The port accepts only plain text and the peer used mTLS.
    MtlsDisabled,
    /// The process is shutting down.
    Draining,
    /// A limit was reached.
    Overloaded,
    /// No route matches the request.
    NoRoute,
    /// The request's token is not valid.
    TokenInvalid,
    /// A rate limit was reached.
    RateLimited,
    /// The body is too large.
    PayloadTooLarge,
    /// The workload may reach only hosts that are registered in the mesh (REGISTRY_ONLY), and this host is not.
    UnknownHost,
    /// The proxy has no configuration for the destination, and its agent is not responding.
    ConfigUnavailable,
}

impl Denial {
    const ALL: [Self; 21] = [
        Self::BadHeader,
        Self::VersionUnsupported,
        Self::SourceMismatch,
        Self::ClusterUnknown,
        Self::ClusterUnreachable,
        Self::NotExported,
        Self::UnknownPort,
        Self::NoEndpoint,
        Self::EndpointUnreachable,
        Self::Policy,
        Self::Unidentified,
        Self::MtlsRequired,
        Self::MtlsDisabled,
        Self::Draining,
        Self::Overloaded,
        Self::NoRoute,
        Self::TokenInvalid,
        Self::RateLimited,
        Self::PayloadTooLarge,
        Self::UnknownHost,
        Self::ConfigUnavailable,
    ];

    /// The kebab-case name, on the wire, in logs and in metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::BadHeader => "bad-header",
            Self::VersionUnsupported => "version-unsupported",
            Self::SourceMismatch => "source-mismatch",
            Self::ClusterUnknown => "cluster-unknown",
            Self::ClusterUnreachable => "cluster-unreachable",
            Self::NotExported => "not-exported",
            Self::UnknownPort => "unknown-port",
            Self::NoEndpoint => "no-endpoint",
            Self::EndpointUnreachable => "endpoint-unreachable",
            Self::Policy => "policy",
            Self::Unidentified => "unidentified",
            Self::MtlsRequired => "mtls-required",
            Self::MtlsDisabled => "mtls-disabled",
            Self::Draining => "draining",
            Self::Overloaded => "overloaded",
            Self::NoRoute => "no-route",
            Self::TokenInvalid => "token-invalid",
            Self::RateLimited => "rate-limited",
            Self::PayloadTooLarge => "payload-too-large",
            Self::UnknownHost => "unknown-host",
            Self::ConfigUnavailable => "config-unavailable",
        }
    }

    /// Reads what [`Denial::as_str`] wrote.
    pub fn from_wire(value: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|denial| denial.as_str() == value)
    }

    /// Whether another target, gateway or cluster may succeed. No byte of the flow reached an application, so a retry
    /// is always safe.
    pub fn is_retriable(self) -> bool {
        matches!(
            self,
            Self::ClusterUnreachable | Self::NoEndpoint | Self::EndpointUnreachable | Self::Draining | Self::Overloaded
        )
    }
}

impl fmt::Display for Denial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_denial_survives_the_wire() {
        for denial in Denial::ALL {
            assert_eq!(Denial::from_wire(denial.as_str()), Some(denial));
            assert_eq!(serde_json::to_value(denial).unwrap(), denial.as_str());
        }
    }
}
