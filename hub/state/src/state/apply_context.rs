//! One command in progress: records what it changed, so that this can be undone, or turned into rows and changes.

use std::collections::BTreeMap;

use mesh::model::ClusterName;

use crate::audit;
use crate::command::{Action, ApplyResult, AuditEntry, Change, Command, Outcome, RowChange};
use crate::key::Key;
use crate::quota::REQUESTS_KEPT;
use crate::record::{Record, RecordKey};
use crate::refusal::Refusal;
use crate::resource::{MemberDetails, Resource, Value};
use crate::row::{self, AppliedRequest, Meta};
use crate::state::State;
use crate::token::Token;

/// The effect of an accepted command.
pub(super) enum CommandEffect {
    /// Something changed; the text is for the audit log.
    Changed(String),
    /// It had taken effect before, at this revision.
    Replayed(u64),
}

/// The state while one command is applied.
pub(super) struct ApplyContext<'a> {
    state: &'a mut State,
    /// The counters before.
    meta: Meta,
    /// Resources as they were before, first touch only.
    resources: BTreeMap<Key, Option<Resource>>,
    /// Tokens as they were before, first touch only.
    tokens: BTreeMap<String, Option<Token>>,
    /// Records as they were before, first touch only.
    records: BTreeMap<RecordKey, Option<Record>>,
}

impl<'a> ApplyContext<'a> {
    /// Starts; the command will have the next revision.
    pub(super) fn begin(state: &'a mut State) -> Self {
        let meta = state.meta;
        state.meta.revision += 1;
        Self { state, meta, resources: BTreeMap::new(), tokens: BTreeMap::new(), records: BTreeMap::new() }
    }

    /// The state as changed so far.
    pub(super) fn state(&self) -> &State {
        self.state
    }

    /// The revision that the command gets if it changes something.
    pub(super) fn revision(&self) -> u64 {
        self.state.meta.revision
    }

    /// The resources that the command has touched so far, each with its value from before.
    pub(super) fn touched_resources(&self) -> impl Iterator<Item = (&Key, Option<&Value>)> {
        self.resources.iter().map(|(key, before)| (key, before.as_ref().map(|it| &it.value)))
    }

    /// The records that the command has touched so far.
    pub(super) fn touched_records(&self) -> impl Iterator<Item = &RecordKey> {
        self.records.keys()
    }

    /// Puts a resource.
    pub(super) fn put(&mut self, key: Key, value: Value) {
        let resource = Resource { revision: self.revision(), value };
        self.set(key, Some(resource));
    }

    /// Changes the scope or the instances of a member.
    pub(super) fn change_details<T>(
        &mut self,
        cluster: &ClusterName,
        change: impl FnOnce(&mut MemberDetails) -> T,
    ) -> Result<T, Refusal> {
        let record =
            self.state.cluster(cluster).cloned().ok_or_else(|| Refusal::NotMember { cluster: cluster.clone() })?;
        let mut details = self.state.details(cluster).cloned().unwrap_or_default();
        let result = change(&mut details);
        self.put(Key::Cluster(cluster.clone()), Value::member(record, details, self.state.pod_range(cluster)));
        Ok(result)
    }

    /// Removes a resource, if it is there.
    pub(super) fn delete(&mut self, key: Key) {
        if self.state.resources.contains_key(&key) {
            self.set(key, None);
        }
    }

    fn set(&mut self, key: Key, resource: Option<Resource>) {
        self.resources.entry(key.clone()).or_insert_with(|| self.state.resources.get(&key).cloned());
        self.state.set_resource(key, resource);
    }

    /// Stores a token.
    pub(super) fn put_token(&mut self, id: &str, token: Token) {
        let before = self.state.tokens.insert(id.to_owned(), token);
        self.tokens.entry(id.to_owned()).or_insert(before);
    }

    /// Removes a token, if it is there.
    pub(super) fn delete_token(&mut self, id: &str) {
        self.delete_record(RecordKey::NameReuse(id.to_owned()));
        self.delete_record(RecordKey::TokenScope(id.to_owned()));
        if let Some(before) = self.state.tokens.remove(id) {
            self.tokens.entry(id.to_owned()).or_insert(Some(before));
        }
    }

    /// Stores a record.
    pub(super) fn put_record(&mut self, record: Record) {
        let key = record.key();
        let before = self.state.records.insert(key.clone(), record);
        self.records.entry(key).or_insert(before);
    }

    /// Removes a record, if it is there.
    pub(super) fn delete_record(&mut self, key: RecordKey) {
        if let Some(before) = self.state.records.remove(&key) {
            self.records.entry(key).or_insert(Some(before));
        }
    }

    /// Notes the address number that was allocated last.
    pub(super) fn set_last_address(&mut self, number: u32) {
        self.state.meta.addresses = number;
    }

    /// Ends the command: either all of its changes stay, with rows and changes, or none does.
    pub(super) fn end(mut self, command: &Command, outcome: Result<CommandEffect, Refusal>) -> ApplyResult {
        match outcome {
            Ok(CommandEffect::Changed(action)) => {
                let revision = self.revision();
                let outcome = Ok(Outcome { revision, replayed: false });
                let mut rows = BTreeMap::new();
                self.remember_request(command, &mut rows);
                self.remember_audit(command, action, &mut rows);
                let changes = self.changes(&mut rows);
                rows.insert(row::meta_key(), Some(self.state.encode(&self.state.meta)));
                if self.records.contains_key(&RecordKey::Version) {
                    rows.extend(self.state.rows().into_iter().map(|(key, value)| (key, Some(value))));
                }
                let rows = rows.into_iter().map(|(key, value)| RowChange { key, value }).collect();
                ApplyResult { outcome, revision, changes, rows }
            }
            Ok(CommandEffect::Replayed(revision)) => self.undo(Ok(Outcome { revision, replayed: true })),
            Err(refusal) => self.undo(Err(refusal)),
        }
    }

    fn undo(self, outcome: Result<Outcome, Refusal>) -> ApplyResult {
        for (key, before) in self.resources {
            self.state.set_resource(key, before);
        }
        for (id, before) in self.tokens {
            match before {
                Some(token) => self.state.tokens.insert(id, token),
                None => self.state.tokens.remove(&id),
            };
        }
        for (key, before) in self.records {
            match before {
                Some(record) => self.state.records.insert(key, record),
                None => self.state.records.remove(&key),
            };
        }
        self.state.meta = self.meta;
        ApplyResult { outcome, revision: self.meta.revision, changes: Vec::new(), rows: Vec::new() }
    }

    fn changes(&mut self, rows: &mut BTreeMap<Vec<u8>, Option<Vec<u8>>>) -> Vec<Change> {
        for key in self.records.keys() {
            rows.insert(row::record_key(key), self.state.records.get(key).map(|value| self.state.encode(value)));
        }
        for id in self.tokens.keys() {
            rows.insert(row::token_key(id), self.state.tokens.get(id).map(|value| self.state.encode(value)));
        }
        let revision = self.state.meta.revision;
        let touched = std::mem::take(&mut self.resources).into_iter();
        let with_after = touched.map(|(key, before)| {
            let after = self.state.resources.get(&key).cloned();
            Change { revision, key, before, after }
        });
        let changes: Vec<Change> = with_after.filter(|change| change.before != change.after).collect();
        for change in &changes {
            rows.insert(row::resource_key(&change.key), change.after.as_ref().map(|value| self.state.encode(value)));
        }
        changes
    }

    fn remember_request(&mut self, command: &Command, rows: &mut BTreeMap<Vec<u8>, Option<Vec<u8>>>) {
        let Action::Transact { request_id, .. } = command.action.requested() else { return };
        let position = self.state.meta.requests;
        self.state.meta.requests += 1;
        let request =
            AppliedRequest { actor: command.actor.clone(), id: request_id.clone(), revision: self.state.meta.revision };
        rows.insert(row::request_key(position), Some(self.state.encode(&request)));
        self.state.request_index.insert((request.actor.clone(), request.id.clone()), position);
        self.state.requests.insert(position, request);
        while self.state.requests.len() > REQUESTS_KEPT {
            if let Some((position, oldest)) = self.state.requests.pop_first() {
                self.state.request_index.remove(&(oldest.actor, oldest.id));
                rows.insert(row::request_key(position), None);
            }
        }
    }

    /// The ring is for administration: agents' transactions are only logged, or they would displace the rest.
    fn remember_audit(&mut self, command: &Command, action: String, rows: &mut BTreeMap<Vec<u8>, Option<Vec<u8>>>) {
        if matches!(
            command.action.requested(),
            Action::Transact { role: crate::Role::Agent(_), .. } | Action::NoteCheckpoint { .. }
        ) {
            return;
        }
        let position = self.state.meta.audits;
        self.state.meta.audits += 1;
        let entry = AuditEntry {
            revision: self.state.meta.revision,
            at_ms: command.now_ms,
            actor: command.actor.clone(),
            action,
        };
        rows.insert(row::audit_key(position), Some(self.state.encode(&entry)));
        self.state.audit.insert(position, entry);
        while let Some(position) = audit::excess(&self.state.audit, self.state.feature_level()) {
            self.state.audit.remove(&position);
            rows.insert(row::audit_key(position), None);
        }
    }

    /// Whether the cluster is a member at this point of the command.
    pub(super) fn require_member(&self, cluster: &ClusterName) -> Result<(), Refusal> {
        match self.state.cluster(cluster) {
            Some(_) => Ok(()),
            None => Err(Refusal::NotMember { cluster: cluster.clone() }),
        }
    }
}
