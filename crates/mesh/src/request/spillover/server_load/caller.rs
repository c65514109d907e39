//! Who has sent a request to a pod, and why to this one.

/// Who has sent a request.
#[derive(Debug, Clone, Copy)]
pub struct Caller {
    /// An identifier that distinguishes callers.
    pub id: u64,
    /// Why the request has come to this pod.
    pub visit: Visit,
}

/// Why a request has come to a pod. A request that can be served elsewhere is declined more readily.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Visit {
    /// The load balancer of a local client has chosen this pod.
    Chosen,
    /// Another local pod has declined the request because that pod is failing, and not because it is full.
    StandIn,
    /// The request comes from another cluster.
    Remote,
    /// The request comes from another cluster, and the client's proxy has recently seen clients give up on such
    /// requests. The pod may not have seen that, because a request continues for a moment after an HTTP/1 client has
    /// closed.
    RemoteInHurry,
}

impl Visit {
    /// Classifies a request. `needs_spare_room` is what the client's proxy has
    /// [asked for](crate::request::DetourAccount::needs_spare_room).
    pub fn of(is_remote: bool, needs_spare_room: bool) -> Self {
        match (is_remote, needs_spare_room) {
            (false, false) => Self::Chosen,
            (false, true) => Self::StandIn,
            (true, false) => Self::Remote,
            (true, true) => Self::RemoteInHurry,
        }
    }

    pub(super) fn is_remote(self) -> bool {
        matches!(self, Self::Remote | Self::RemoteInHurry)
    }
}
