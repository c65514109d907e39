//! The agent's answers about the pods of unmeshed clients.

use mesh::model::{ClientLookup, ClientPod, Unidentified};

use crate::client_pods::Answer;

impl From<&ClientLookup> for Answer {
    fn from(lookup: &ClientLookup) -> Self {
        match lookup {
            Ok(pod) => Self {
                unidentified: String::new(),
                pod: pod.name.clone(),
                identity: pod.identity.to_string(),
                labels: pod.labels.clone(),
            },
            Err(why) => Self { unidentified: why.as_str().to_owned(), ..Self::default() },
        }
    }
}

/// Decodes the agent's answer. An invalid identity, or a reason that only a later version knows, becomes an unknown
/// address.
impl From<Answer> for ClientLookup {
    fn from(answer: Answer) -> Self {
        if !answer.unidentified.is_empty() {
            return Err(Unidentified::from_name(&answer.unidentified).unwrap_or(Unidentified::UnknownAddress));
        }

        let identity = answer.identity.parse().map_err(|_| Unidentified::UnknownAddress)?;
        Ok(ClientPod { name: answer.pod, identity, labels: answer.labels })
    }
}
