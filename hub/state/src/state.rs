//! The state, and its conversion to and from rows.

mod addresses;
mod apply_context;
mod credentials;
mod decisions;
mod dispatch;
pub(crate) mod former_members;
mod free_names;
mod instances;
mod join;
mod join_entries;
mod leases;
mod membership;
mod mesh_update;
pub(crate) mod names;
mod nodes;
mod pod_ranges;
mod quotas;
mod raise;
mod restore;
mod restrictions;
mod scopes;
mod serials;
mod sites;
mod tokens;
mod transact;
pub(crate) mod unattended;
mod withdrawn_tokens;

use std::collections::BTreeMap;

use mesh::model::{ClusterName, TrustDomain};

use crate::command::AuditEntry;
use crate::feature_level::{FeatureLevel, HistoryId};
use crate::indexes::Indexes;
use crate::key::{Key, Kind};
use crate::key_range;
use crate::quota::Usage;
use crate::record::{Record, RecordKey};
use crate::resource::{ClusterRecord, MemberDetails, Resource, Resources, SignedFact};
use crate::row::{self, AppliedRequest, Meta, Row, RowError};
use crate::token::Token;

/// Everything the hub's nodes agree on.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct State {
    /// Counters.
    pub(crate) meta: Meta,
    /// Resources by key.
    pub(crate) resources: Resources,
    /// Join tokens by id.
    pub(crate) tokens: BTreeMap<String, Token>,
    /// The last applied transactions, by position.
    pub(crate) requests: BTreeMap<u64, AppliedRequest>,
    /// The last audit entries, by position.
    pub(crate) audit: BTreeMap<u64, AuditEntry>,
    /// What feature level 2 and later ones store besides.
    pub(crate) records: BTreeMap<RecordKey, Record>,
    /// Derived: where in `requests` an (actor, request id) is.
    pub(crate) request_index: BTreeMap<(String, String), u64>,
    /// Derived from the resources.
    pub(crate) indexes: Indexes,
}

impl State {
    /// The formats and rules in effect.
    pub fn feature_level(&self) -> FeatureLevel {
        match self.records.get(&RecordKey::Version) {
            Some(Record::Version { level, .. }) => *level,
            _ => FeatureLevel::INITIAL,
        }
    }

    /// The history that the revisions belong to; `None` at feature level 1.
    pub fn history_id(&self) -> Option<HistoryId> {
        match self.records.get(&RecordKey::Version) {
            Some(Record::Version { history_id, .. }) => Some(*history_id),
            _ => None,
        }
    }

    /// Whether the rules of feature level 2 apply.
    pub(crate) fn is_versioned(&self) -> bool {
        self.feature_level() >= FeatureLevel::VERSIONED
    }

    /// The value of a row, in the format in effect.
    pub(crate) fn encode<T: serde::Serialize>(&self, value: &T) -> Vec<u8> {
        crate::format::encode(self.feature_level(), value)
    }

    /// The revision of the last change; 0 = nothing ever changed.
    pub fn revision(&self) -> u64 {
        self.meta.revision
    }

    /// All resources.
    pub fn resources(&self) -> &Resources {
        &self.resources
    }

    /// All tokens by id.
    pub fn tokens(&self) -> &BTreeMap<String, Token> {
        &self.tokens
    }

    /// Audit entries, newest first.
    pub fn audit(&self) -> impl Iterator<Item = &AuditEntry> {
        self.audit.values().rev()
    }

    /// The record of a member.
    pub fn cluster(&self, cluster: &ClusterName) -> Option<&ClusterRecord> {
        self.resources.get(&Key::Cluster(cluster.clone()))?.value.cluster()
    }

    /// The scope and the instances of a member that has either.
    pub fn details(&self, cluster: &ClusterName) -> Option<&MemberDetails> {
        self.resources.get(&Key::Cluster(cluster.clone()))?.value.details()
    }

    /// The member that a trust domain belongs to.
    pub fn cluster_of(&self, trust_domain: &TrustDomain) -> Option<&ClusterName> {
        self.indexes.trust_domains.get(trust_domain)
    }

    /// The resources of one kind, without a scan of the others.
    pub fn of_kind(&self, kind: Kind) -> impl Iterator<Item = (&Key, &Resource)> {
        key_range::of_kind(&self.resources, kind)
    }

    /// The stored bundle of a member.
    pub fn bundle(&self, cluster: &ClusterName) -> Option<&SignedFact> {
        self.resources.get(&Key::Bundle(cluster.clone()))?.value.signed()
    }

    /// What a cluster uses of its quota.
    pub fn usage(&self, cluster: &ClusterName) -> Usage {
        self.indexes.usage.get(cluster).copied().unwrap_or_default()
    }

    /// The whole state as rows, sorted by key.
    pub fn rows(&self) -> BTreeMap<Vec<u8>, Vec<u8>> {
        let mut rows = BTreeMap::new();
        if self.meta != Meta::default() {
            rows.insert(row::meta_key(), self.encode(&self.meta));
        }
        rows.extend(self.resources.iter().map(|(key, value)| (row::resource_key(key), self.encode(value))));
        rows.extend(self.tokens.iter().map(|(id, token)| (row::token_key(id), self.encode(token))));
        rows.extend(self.requests.iter().map(|(at, request)| (row::request_key(*at), self.encode(request))));
        rows.extend(self.audit.iter().map(|(at, entry)| (row::audit_key(*at), self.encode(entry))));
        rows.extend(self.records.iter().map(|(key, record)| (row::record_key(key), self.encode(record))));
        rows
    }

    /// Rebuilds the state from its rows, in any order.
    pub fn from_rows<K, V>(rows: impl IntoIterator<Item = (K, V)>) -> Result<Self, RowError>
    where
        K: AsRef<[u8]>,
        V: AsRef<[u8]>,
    {
        let mut state = Self::default();
        let mut has_meta = false;
        let mut is_empty = true;
        for (key, value) in rows {
            is_empty = false;
            match Row::decode(key.as_ref(), value.as_ref())? {
                Row::Meta(meta) => {
                    state.meta = meta;
                    has_meta = true;
                }
                Row::Resource(key, resource) => state.set_resource(key, Some(resource)),
                Row::Token(id, token) => {
                    state.tokens.insert(id, token);
                }
                Row::Request(at, request) => {
                    state.request_index.insert((request.actor.clone(), request.id.clone()), at);
                    state.requests.insert(at, request);
                }
                Row::Record(record) => {
                    state.records.insert(record.key(), record);
                }
                Row::Audit(at, entry) => {
                    state.audit.insert(at, entry);
                }
            }
        }
        if !has_meta && !is_empty {
            return Err(RowError::NoMeta);
        }
        state.validate().map_err(|broken| RowError::Inconsistent(broken.to_string()))?;
        Ok(state)
    }

    /// Puts or removes a resource and updates the indexes.
    pub(crate) fn set_resource(&mut self, key: Key, resource: Option<Resource>) {
        if let Some(before) = self.resources.get(&key) {
            self.indexes.remove(&key, &before.value);
        }
        match resource {
            Some(resource) => {
                self.indexes.add(&key, &resource.value);
                self.resources.insert(key, resource)
            }
            None => self.resources.remove(&key),
        };
    }
}
