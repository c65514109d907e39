//! Who has sent a request to a pod, and why to this one.

/// Who has sent a request.
#[derive(Debug, Clone, Copy)]
pub struct Caller {
    /// Tells callers apart.
    pub id: u64,
    /// Why the request has come to this pod.
    pub visit: Visit,
}

/// Why a request has come to a pod. One that has a place elsewhere gets less benefit of the doubt.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Visit {
    /// The load balancer of a local client has chosen this pod.
    Chosen,
    /// Another local pod has declined it because that pod fails, and not because it is full.
    StandIn,
    /// It comes from another cluster.
    Remote,
    /// The same, and the client's proxy has lately seen clients give up on such requests. The pod may not have seen that,
    /// because a request continues for a moment after an HTTP/1 client has closed.
    RemoteInHurry,
}

impl Visit {
    /// `needs_spare_room` is what the client's proxy has [asked for](crate::request::DetourAccount::needs_spare_room).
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
