//! The pod behind a connection that an east-west gateway has accepted from a client without a sidecar (ADR 48).

use std::fmt;

use super::{Labels, SpiffeId};

/// The result of looking up a client's address: the pod that has it, or why no pod was identified.
pub type ClientLookup = Result<ClientPod, Unidentified>;

/// A pod without a sidecar. It is known by its address alone, and has presented no certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientPod {
    /// The pod's name.
    pub name: String,
    /// The identity that the pod would have if it had a sidecar.
    pub identity: SpiffeId,
    /// The labels that telemetry reads.
    pub labels: Labels,
}

/// Why no pod could be identified from a client's address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Unidentified {
    /// No pod has the address.
    UnknownAddress,
    /// No pod reports the address, but a new pod has yet to report its own. A pod can connect before it does.
    StartingPods,
    /// The address belongs to a node.
    NodeAddress,
    /// Several pods report the address.
    SharedAddress,
    /// The address belongs to a terminating pod, and may have been reassigned to a pod that is starting on the same
    /// node.
    TerminatingPod,
    /// The pod has a sidecar, so only its certificate proves its identity.
    MeshedPod,
    /// The pod is in `isthmus-system`, whose identities have special rights.
    SystemPod,
    /// The agent has lost contact with the API server, and the address may have changed hands since.
    StalePods,
    /// The agent did not answer.
    NoAgent,
}

impl Unidentified {
    /// Every reason.
    pub const ALL: [Self; 9] = [
        Self::UnknownAddress,
        Self::StartingPods,
        Self::NodeAddress,
        Self::SharedAddress,
        Self::TerminatingPod,
        Self::MeshedPod,
        Self::SystemPod,
        Self::StalePods,
        Self::NoAgent,
    ];

    /// Returns the reason's name in metrics, admin routes and messages between processes.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::UnknownAddress => "unknown-address",
            Self::StartingPods => "starting-pods",
            Self::NodeAddress => "node-address",
            Self::SharedAddress => "shared-address",
            Self::TerminatingPod => "terminating-pod",
            Self::MeshedPod => "meshed-pod",
            Self::SystemPod => "system-pod",
            Self::StalePods => "stale-pods",
            Self::NoAgent => "no-agent",
        }
    }

    /// Parses a name that [`Self::as_str`] returns.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|reason| reason.as_str() == name)
    }

    /// Whether repeating the lookup in a moment may identify a pod.
    pub fn is_temporary(self) -> bool {
        !matches!(self, Self::NodeAddress | Self::MeshedPod | Self::SystemPod)
    }
}

impl fmt::Display for Unidentified {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::UnknownAddress => "no pod has the client's address",
            Self::StartingPods => "no pod has the client's address, but new pods have yet to report theirs",
            Self::NodeAddress => "the client's address is a node's",
            Self::SharedAddress => "several pods report the client's address",
            Self::TerminatingPod => "the client's address is a terminating pod's, and a new pod may have got it",
            Self::MeshedPod => "the client's pod has a sidecar, but did not call through it",
            Self::SystemPod => "the client's pod is in isthmus-system",
            Self::StalePods => "the agent has lost contact with the API server",
            Self::NoAgent => "the agent did not answer",
        })
    }
}
