//! What surrounds a message between nodes: its feature level, the id of its recipient (addresses are reassigned, ids
//! never are) and, from level 2, the history id (a restored hub may have the ids and the root of its predecessor).

use hub_state::format::{self, FormatError};
use hub_state::{FeatureLevel, HistoryId};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tonic::{Code, Status};

use crate::raft_types::NodeId;

/// The envelope of messages to one node.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Envelope {
    pub(crate) level: FeatureLevel,
    pub(crate) history_id: Option<HistoryId>,
    pub(crate) recipient: NodeId,
}

impl Envelope {
    pub(crate) fn wrap<T: Serialize>(self, message: &T) -> Vec<u8> {
        match self.level {
            FeatureLevel::INITIAL => format::encode(self.level, &(self.recipient, message)),
            level => format::encode(level, &(self.recipient, self.history_id, message)),
        }
    }

    /// Reads a message of any supported level, if it is for this recipient.
    pub(crate) fn open<T: DeserializeOwned>(self, bytes: &[u8]) -> Result<T, Status> {
        let decoded = format::level_of(bytes).and_then(|level| match level {
            FeatureLevel::INITIAL => format::decode(bytes).map(|(recipient, message)| (recipient, None, message)),
            _ => format::decode::<(NodeId, Option<HistoryId>, T)>(bytes),
        });
        let (recipient, history_id, message) = decoded.map_err(undecodable)?;
        if recipient != self.recipient {
            return Err(Status::failed_precondition(format!("this is node {}, not {recipient}", self.recipient)));
        }
        self.check_history(history_id).map(|()| message)
    }

    /// A node that has not applied the entry with the id yet has none.
    pub(crate) fn check_history(self, other: Option<HistoryId>) -> Result<(), Status> {
        match (self.history_id, other) {
            (Some(own), Some(other)) if own != other => Err(Status::failed_precondition(format!(
                "the nodes have different histories, {own} and {other}; hint: stop the nodes that predate the restore"
            ))),
            _ => Ok(()),
        }
    }
}

/// Whether another node than the recipient answered: nodes give this code to each other for no other reason.
pub(super) fn is_from_other_node(status: &Status) -> bool {
    status.code() == Code::FailedPrecondition
}

pub(super) fn undecodable(error: FormatError) -> Status {
    Status::invalid_argument(format!("cannot decode the message: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_is_read_only_by_its_recipient_in_its_history() {
        let own = Envelope { level: FeatureLevel::VERSIONED, history_id: Some(HistoryId([1; 16])), recipient: 2 };
        let read = |sender: Envelope| own.open::<u8>(&sender.wrap(&7u8)).map_err(|status| is_from_other_node(&status));
        assert_eq!(read(own), Ok(7));
        assert_eq!(read(Envelope { level: FeatureLevel::INITIAL, history_id: None, ..own }), Ok(7));
        assert_eq!(read(Envelope { recipient: 3, ..own }), Err(true));
        assert_eq!(read(Envelope { history_id: Some(HistoryId([2; 16])), ..own }), Err(true));
        assert_eq!(read(Envelope { level: FeatureLevel::new(99), ..own }), Err(false));
    }
}
