//! Which operations go to the hub together, and when a rejected one is tried again. Pure.
//!
//! The hub rejects a transaction as a whole. Its operations are then sent singly, so that one of them holds up no
//! other.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use api::hub::{Key, Kind, Operation, operation};
use mesh::CollectTree as _;
use mesh::model::ServiceName;
use prost::Message;
use tokio::time::Instant;

/// Operations of one transaction.
const MAX_OPERATIONS: usize = 256;
/// Bytes of one transaction: far below the 8 MiB that the hub reads, because it replicates each in one piece.
const MAX_BYTES: usize = 1024 * 1024;
/// Nothing tells an agent that its quota was raised, so it asks again.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);
/// Retries that may fail in one interval. Each costs the hub an entry of its log.
const FAILED_RETRIES: usize = 4;

/// The operations of the current round, and the rejections of all rounds.
#[derive(Debug, Default)]
pub(super) struct Outbox {
    transactions: VecDeque<Vec<Operation>>,
    /// Previously rejected operations, oldest rejection first.
    retries: VecDeque<Operation>,
    failed_retries: usize,
    next_retry: Option<Instant>,
    refused: BTreeMap<Subject, Refusal>,
}

/// What an operation of this cluster is about.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Subject {
    kind: Kind,
    name: String,
}

#[derive(Debug)]
struct Refusal {
    operation: Operation,
    message: String,
    at: Instant,
}

impl Subject {
    pub(super) fn of(operation: &Operation) -> Self {
        let key = match &operation.operation {
            Some(operation::Operation::Put(put)) => put.key.clone().unwrap_or_default(),
            Some(operation::Operation::Delete(key)) => key.clone(),
            None => Key::default(),
        };
        Self { kind: key.kind(), name: key.name }
    }

    pub(super) fn is_export(&self) -> bool {
        self.kind == Kind::Export
    }

    /// The service, if it is an export.
    pub(super) fn service(&self) -> Option<ServiceName> {
        self.name.parse().ok().filter(|_| self.is_export())
    }
}

impl Outbox {
    /// Begins a round with all that the hub lacks.
    pub(super) fn begin_round(&mut self, operations: Vec<Operation>, now: Instant) {
        let subjects: BTreeSet<Subject> = operations.iter().map(Subject::of).collect_tree();
        self.refused.retain(|subject, _| subjects.contains(subject));
        let (mut fresh, mut changed, mut retries) = (Vec::new(), Vec::new(), Vec::new());
        for operation in operations {
            match self.refused.get(&Subject::of(&operation)) {
                None => fresh.push(operation),
                Some(refusal) if refusal.operation != operation => changed.push(vec![operation]),
                Some(refusal) if self.next_retry <= Some(now) => retries.push((refusal.at, operation)),
                Some(_) => {}
            }
        }
        retries.sort_by_key(|(at, _)| *at);
        if !retries.is_empty() {
            self.next_retry = Some(now + RETRY_INTERVAL);
        }
        self.transactions = batches(fresh).into_iter().chain(changed).collect();
        self.retries = retries.into_iter().map(|(_, operation)| operation).collect();
        self.failed_retries = 0;
    }

    /// The next transaction of the round.
    pub(super) fn poll_transaction(&mut self) -> Option<Vec<Operation>> {
        let may_retry = self.failed_retries < FAILED_RETRIES;
        self.transactions.pop_front().or_else(|| self.retries.pop_front().filter(|_| may_retry).map(|it| vec![it]))
    }

    pub(super) fn handle_commit(&mut self, transaction: &[Operation]) {
        for operation in transaction {
            self.refused.remove(&Subject::of(operation));
        }
    }

    /// Returns what is rejected, if that is now known and was not before.
    pub(super) fn handle_refusal(
        &mut self,
        transaction: Vec<Operation>,
        message: &str,
        now: Instant,
    ) -> Option<Subject> {
        let [operation] = transaction.as_slice() else {
            // In their order: a bundle comes before what its roots signed.
            transaction.into_iter().rev().for_each(|operation| self.transactions.push_front(vec![operation]));
            return None;
        };
        let refusal = Refusal { operation: operation.clone(), message: message.to_owned(), at: now };
        let earlier = self.refused.insert(Subject::of(operation), refusal);
        self.failed_retries += usize::from(earlier.as_ref().is_some_and(|earlier| earlier.operation == *operation));
        earlier.is_none_or(|earlier| earlier.message != message).then(|| Subject::of(operation))
    }

    /// The exports that the hub rejects, with its reasons.
    pub(super) fn refused_exports(&self) -> impl Iterator<Item = (ServiceName, &str)> {
        self.refused.iter().filter_map(|(subject, refusal)| Some((subject.service()?, refusal.message.as_str())))
    }
}

fn batches(operations: Vec<Operation>) -> Vec<Vec<Operation>> {
    let mut batches: Vec<Vec<Operation>> = Vec::new();
    let mut bytes = 0;
    for operation in operations {
        let size = operation.encoded_len();
        bytes += size;
        match batches.last_mut() {
            Some(batch) if batch.len() < MAX_OPERATIONS && bytes <= MAX_BYTES => batch.push(operation),
            _ => {
                batches.push(vec![operation]);
                bytes = size;
            }
        }
    }
    batches
}

#[cfg(test)]
mod tests {
    use api::hub::Put;

    use super::*;

    fn put(number: usize, bytes: usize) -> Operation {
        let key = Key { kind: Kind::Export.into(), cluster: "east".into(), name: format!("default/s-{number}") };
        Operation { operation: Some(operation::Operation::Put(Put { key: Some(key), value: vec![0; bytes] })) }
    }

    /// One round with a hub that takes operations up to a size. Returns the lengths of the transactions.
    fn round(outbox: &mut Outbox, lacking: &mut Vec<Operation>, limit: usize, now: Instant) -> Vec<usize> {
        outbox.begin_round(lacking.clone(), now);
        let mut lengths = Vec::new();
        while let Some(transaction) = outbox.poll_transaction() {
            lengths.push(transaction.len());
            if transaction.iter().all(|operation| operation.encoded_len() <= limit) {
                outbox.handle_commit(&transaction);
                lacking.retain(|operation| !transaction.contains(operation));
            } else {
                outbox.handle_refusal(transaction, "too large", now);
            }
        }
        lengths
    }

    #[test]
    fn a_refused_export_holds_up_no_other() {
        let (outbox, now) = (&mut Outbox::default(), Instant::now());
        let lacking = &mut vec![put(1, 1), put(2, 500), put(3, 1)];
        assert_eq!(round(outbox, lacking, 100, now), [3, 1, 1, 1]);
        let refused: Vec<_> = outbox.refused_exports().map(|(name, why)| format!("{name}: {why}")).collect();
        assert_eq!(refused, ["default/s-2: too large"]);
        lacking.extend([put(4, 1), put(5, 1)]);
        assert_eq!(round(outbox, lacking, 100, now), [2, 1], "it joins no batch again");
        assert_eq!(*lacking, [put(2, 500)]);
        assert!(round(outbox, lacking, 100, now).is_empty());
        assert_eq!(round(outbox, &mut vec![put(2, 1)], 100, now), [1], "another content does not wait");
        assert_eq!(outbox.refused_exports().count(), 0);
    }

    #[test]
    fn few_are_retried_in_turn_and_all_pass_once_the_limit_is_raised() {
        let (outbox, start) = (&mut Outbox::default(), Instant::now());
        let lacking = &mut (0..20).map(|number| put(number, if number == 6 { 200 } else { 500 })).collect();
        round(outbox, lacking, 100, start);
        assert_eq!(round(outbox, lacking, 300, start + RETRY_INTERVAL), [1; FAILED_RETRIES]);
        round(outbox, lacking, 300, start + 2 * RETRY_INTERVAL);
        assert_eq!(lacking.len(), 19, "the seventh had its turn");
        lacking.pop();
        round(outbox, lacking, 1000, start + 3 * RETRY_INTERVAL);
        assert_eq!((lacking.len(), outbox.refused_exports().count()), (0, 0), "a withdrawn one is forgotten too");
    }

    #[test]
    fn transactions_are_bounded_in_operations_and_in_bytes() {
        let lengths = |count, bytes| batches(vec![put(1, bytes); count]).iter().map(Vec::len).collect::<Vec<_>>();
        assert_eq!(lengths(300, 1), [256, 44]);
        assert_eq!(lengths(40, 64 * 1024), [15, 15, 10]);
    }
}
