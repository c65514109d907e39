//! Which history counts if the hub's addresses answer with several, as after `hub recover` in a partition. Pure.

use hint::Hint;

use super::survey::Survey;

/// The histories of the nodes that have answered, the most advanced first.
#[derive(Debug, Clone, Default)]
pub(crate) struct Histories(Vec<History>);

/// One sequence of changes. A restored or recovered hub begins a new one.
#[derive(Debug, Clone)]
pub(crate) struct History {
    id: String,
    revision: u64,
    /// Where its nodes have answered.
    pub(crate) addresses: Vec<String>,
}

impl Histories {
    /// A node without data has no history.
    pub(crate) fn of(survey: &Survey) -> Self {
        let mut all: Vec<History> = Vec::new();
        for answer in survey.answers().into_iter().filter(|it| !it.status.history_id.is_empty()) {
            let id = identity::hex(&answer.status.history_id);
            match all.iter_mut().find(|history| history.id == id) {
                Some(history) => history.addresses.push(answer.address.to_owned()),
                None => all.push(History {
                    id,
                    revision: answer.status.revision,
                    addresses: vec![answer.address.to_owned()],
                }),
            }
        }
        Self(all)
    }

    /// The history that is `chosen`, or else the only one. `None` if no node has reported any.
    pub(crate) fn counting(&self, chosen: Option<&str>) -> Result<Option<&History>, Hint> {
        let listed = String::from_iter(self.0.iter().map(|History { id, revision, addresses }| {
            format!("\n  {id}  (revision {revision} at {})", addresses.join(", "))
        }));

        match (chosen, &self.0[..]) {
            (None, [] | [_]) => Ok(self.0.first()),
            (None, several) => Err(Hint {
                message: format!("the hub's nodes answer with {} histories, the newest first:{listed}", several.len()),
                hint:
                    "stop the nodes of the hub that was replaced, or choose one with --history ID; `hubctl hub status \
                       --history ID` keeps that choice"
                        .to_owned(),
            }),
            (Some(id), all) => all.iter().find(|it| it.id == id).map(Some).ok_or_else(|| Hint {
                message: format!("--history: no node of the hub answers with the history {id:?}{listed}"),
                hint: "pass an ID that `hubctl hub status` lists, or omit the option".to_owned(),
            }),
        }
    }

    /// The addresses that a client must be limited to, so that all its calls reach one history. Without a choice, that is
    /// the newest. `None` if any address will do.
    pub(crate) fn addresses_to_use(&self, chosen: Option<&str>) -> Option<Vec<String>> {
        let is_limited = chosen.is_some() || self.0.len() > 1;
        let history = self.counting(chosen).unwrap_or(self.0.first()).filter(|_| is_limited)?;
        Some(history.addresses.clone())
    }

    /// The addresses of all histories but the one that counts.
    pub(crate) fn addresses_to_avoid(&self, chosen: Option<&str>) -> Vec<String> {
        let counting = self.counting(chosen).unwrap_or_default().map(|history| &history.id);
        self.0.iter().filter(|it| Some(&it.id) != counting).flat_map(|it| it.addresses.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use api::hub::StatusResponse;

    use super::*;

    /// Each node is given as its address, its history and its revision.
    fn histories(nodes: &[(&str, &[u8], u64)]) -> Histories {
        let answer = |(address, history, revision): &(&str, &[u8], u64)| {
            let status = StatusResponse { history_id: history.to_vec(), revision: *revision, ..Default::default() };
            ((*address).to_owned(), Ok(status))
        };
        Histories::of(&Survey(nodes.iter().map(answer).collect()))
    }

    #[test]
    fn one_history_needs_no_choice() {
        let found = histories(&[("a", &[1], 7), ("b", &[1], 6), ("empty", &[], 0)]);

        assert_eq!(found.counting(None).unwrap().unwrap().addresses, ["a", "b"]);
        assert_eq!(found.addresses_to_use(None), None);
        assert!(found.counting(Some("02")).is_err());
    }

    #[test]
    fn of_two_histories_only_the_chosen_one_counts() {
        let found = histories(&[("a", &[1], 7), ("b", &[1], 7), ("c", &[2], 900)]);

        let message = found.counting(None).unwrap_err().message;
        assert!(message.ends_with("\n  02  (revision 900 at c)\n  01  (revision 7 at a, b)"), "{message}");
        assert_eq!(found.addresses_to_use(None).unwrap(), ["c"]);
        assert_eq!(found.addresses_to_use(Some("01")).unwrap(), ["a", "b"]);
        assert_eq!(found.addresses_to_avoid(None), ["c", "a", "b"]);
        assert_eq!(found.addresses_to_avoid(Some("01")), ["c"]);
    }
}
