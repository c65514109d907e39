//! A client that records its calls.
//!
//! Watches merge revisions, so they cannot tell what became of an indeterminate write. Instead every transaction also
//! puts a *receipt*: a key of its client, who changes to a new one after an indeterminate write. An old receipt is
//! deleted only at a revision that was read. So if such a write ever takes effect, some read shows it, with its revision.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use api::hub as pb;
use hub_client::HubClient;
use rand::RngExt as _;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use tonic::Code;

use crate::nemesis::history::{Compare, Entries, Outcome, Read, Recorder, Span, State, Transaction, Write, now};
use crate::nemesis::member::{Member, entries};
use crate::nemesis::network::Host;

const KEYS: [&str; 4] = ["a", "b", "c", "private"];

pub(crate) struct Client {
    id: usize,
    member: Arc<Member>,
    hub: HubClient,
    recorder: Recorder,
    receipt: u64,
    /// What it read last.
    known: Entries,
}

impl Client {
    pub(crate) fn new(member: &Arc<Member>, hosts: &[Host], recorder: &Recorder) -> Self {
        static NEXT: AtomicUsize = AtomicUsize::new(0);
        let (id, hub) = (NEXT.fetch_add(1, Ordering::Relaxed), member.connect(hosts));
        Self { id, member: member.clone(), hub, recorder: recorder.clone(), receipt: 0, known: Entries::new() }
    }

    pub(crate) fn with_deadline(self, deadline: Duration) -> Self {
        Self { hub: self.hub.with_deadline(deadline), ..self }
    }

    pub(crate) async fn random_call(&mut self, rng: &mut StdRng) {
        let mut keys = KEYS.map(str::to_owned);
        keys.shuffle(rng);
        let [key, other, ..] = keys;
        let empty = Transaction::default();
        let transaction = match rng.random_range(0..10) {
            0..4 => return drop(self.read().await),
            4..7 => match self.old_receipt() {
                Some(old) => Transaction { compare: self.unchanged(&old), delete: vec![old], ..empty },
                None => Transaction { compare: self.unchanged(&key), put: vec![key], ..empty },
            },
            7 => Transaction { put: vec![key], ..empty },
            8 => Transaction { delete: vec![key], ..empty },
            _ => Transaction { put: vec![key], delete: vec![other], ..empty },
        };
        let _ = self.write(transaction).await;
    }

    pub(crate) async fn put(&mut self, key: &str) -> Result<u64, Outcome> {
        self.write(Transaction { put: vec![key.to_owned()], ..Transaction::default() }).await
    }

    /// Adds the value and the receipt, and returns the revision.
    pub(crate) async fn write(&mut self, mut transaction: Transaction) -> Result<u64, Outcome> {
        static NEXT: AtomicU64 = AtomicU64::new(1);
        transaction.value = NEXT.fetch_add(1, Ordering::Relaxed);
        transaction.put.push(self.receipt());
        let (request, start) = (self.member.request(&transaction), now());
        let result = match self.hub.transact(request).await {
            Ok(response) => Ok(response.revision),
            Err(error) if error.code() == Some(Code::Aborted) => Err(Outcome::Conflict),
            // Also after a rejection: an earlier attempt of the same call may still be under way.
            Err(error) => {
                self.receipt += 1;
                Err(Outcome::Indeterminate { error: format!("{:#}", anyhow::Error::new(error)) })
            }
        };
        let outcome = result.clone().map_or_else(|other| other, |revision| Outcome::Acknowledged { revision });
        self.recorder.lock().writes.push(Write { span: self.span(start), transaction, outcome });
        result
    }

    /// Returns the revision.
    pub(crate) async fn read(&mut self) -> anyhow::Result<u64> {
        self.read_with(pb::ReadRequest { kind: pb::Kind::Export.into(), ..Default::default() }).await
    }

    pub(crate) async fn read_with(&mut self, request: pb::ReadRequest) -> anyhow::Result<u64> {
        let start = now();
        let response = self.hub.read(request).await?;
        self.known = entries(&response.resources);
        let state = State { revision: response.revision, entries: self.known.clone() };
        self.recorder.lock().reads.push(Read { span: self.span(start), state });
        Ok(response.revision)
    }

    fn span(&self, start: u64) -> Span {
        Span { client: self.id, start, end: now() }
    }

    /// Never "does not exist", which can hold again after it failed: a conflict would not be final for a repeated call.
    fn unchanged(&mut self, key: &str) -> Option<Compare> {
        self.known.remove_entry(key).map(|(key, entry)| Compare { key, revision: entry.revision })
    }

    fn receipt(&self) -> String {
        format!("receipt-{}-{}", self.id, self.receipt)
    }

    fn old_receipt(&self) -> Option<String> {
        let (own, current) = (format!("receipt-{}-", self.id), self.receipt());
        self.known.keys().find(|key| key.starts_with(&own) && **key != current).cloned()
    }
}
