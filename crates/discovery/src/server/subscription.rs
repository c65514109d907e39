//! One kind on one stream: what the client wants and has, and the difference to a snapshot.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::xds::{Any, DeltaDiscoveryResponse, Resource};

use super::changes::{Changes, NAMES_MAX};
use super::encoded::{EncodedResource, Encoding, RESOURCE_BYTES_MAX};
use super::snapshot::{Peer, Snapshot};
use crate::endpoints::{self, same_configuration};
use crate::kind::Kind;
use crate::routes;
use crate::types::{Role, WILDCARD};

/// Resources in one response.
const MAX_RESOURCES: usize = 512;
/// Bytes of resources in one response; a larger single resource is sent alone.
const MAX_BYTES: usize = 1024 * 1024;

/// The resources of which the client may lack the newest version, or the news that they are gone.
#[derive(Debug, Default)]
enum Unsent {
    #[default]
    Any,
    Only(BTreeSet<String>),
}

/// The state of one type on the stream.
#[derive(Debug, Default)]
pub(super) struct Subscription {
    /// Subscribed to every visible resource.
    pub(super) wildcard: bool,
    /// Subscribed to by name.
    pub(super) names: BTreeSet<String>,
    /// What the client has, with versions; recorded when it is sent.
    pub(super) sent_versions: BTreeMap<String, String>,
    /// Names that were reported to the client as absent.
    reported_absent: BTreeSet<String>,
    /// The nonce of the response that is not acknowledged yet.
    pub(super) pending_nonce: Option<String>,
    /// The first response is sent even if it is empty: it shows the client that it is up to date.
    pub(super) initial_response_due: bool,
    /// The last response was full, and more is to come.
    pub(super) truncated: bool,
    unsent: Unsent,
    /// Names of which the client may have another version than was sent: their next change is sent whole.
    in_doubt: BTreeSet<String>,
    /// The client rejected or omitted something, so changes of routes might not fit what it has.
    pub(super) is_incomplete: bool,
    /// The client's own workload as it has it, if that has routes.
    routes_base: Option<Arc<EncodedResource>>,
    /// The names in the last response.
    last_sent: Vec<String>,
    /// Describes a resource that is withheld because of its size. Sending it would stop all other updates too.
    pub(super) too_large: Option<String>,
}

impl Subscription {
    pub(super) fn subscribe(&mut self, name: &str, first: bool) {
        self.unsent = Unsent::Any;
        if name == WILDCARD {
            self.wildcard = true;
            return;
        }
        self.names.insert(name.to_owned());
        self.reported_absent.remove(name);
        // A repeated subscription gets a response again, unless the client sent its version.
        if !first {
            self.sent_versions.remove(name);
        }
    }

    pub(super) fn unsubscribe(&mut self, name: &str) {
        self.unsent = Unsent::Any;
        if name == WILDCARD {
            self.wildcard = false;
            let names = &self.names;
            self.sent_versions.retain(|name, _| names.contains(name));
            return;
        }
        self.names.remove(name);
        self.reported_absent.remove(name);
        if !self.wildcard {
            self.sent_versions.remove(name);
        }
    }

    /// The client rejected a part of the last response; a nack says only in words which.
    pub(super) fn handle_refusal(&mut self) {
        self.in_doubt.extend(self.last_sent.drain(..));
        self.in_doubt.retain(|name| self.sent_versions.contains_key(name));
    }

    /// Whether everything of the newest snapshot was sent.
    pub(super) fn is_current(&self) -> bool {
        matches!(&self.unsent, Unsent::Only(names) if names.is_empty())
    }

    /// Notes that the snapshot was replaced by one of which nothing is known.
    pub(super) fn handle_snapshot(&mut self) {
        self.unsent = Unsent::Any;
    }

    /// Notes the changes that may make a response due.
    pub(super) fn handle_changes(&mut self, kind: Kind, changes: &Changes, peer: &Peer) {
        let own = &peer.node.workload;
        let changed = changes.names(kind).filter(|_| !changes.affects_visibility_for(own));
        let (Unsent::Only(unsent), Some(changed)) = (&mut self.unsent, changed) else {
            self.unsent = Unsent::Any;
            return;
        };

        let is_wanted = |name: &&String| {
            let by_wildcard = self.wildcard && (kind != Kind::Workload || *name == own);
            by_wildcard || self.names.contains(*name) || self.sent_versions.contains_key(*name)
        };
        unsent.extend(changed.iter().filter(is_wanted).cloned());

        // A resource that is too large has to be found again, to be reported again.
        if unsent.len() > NAMES_MAX || (!unsent.is_empty() && self.too_large.is_some()) {
            self.unsent = Unsent::Any;
        }
    }

    /// What the client lacks, and what it must remove; `None` when it is up to date.
    pub(super) fn next(&mut self, kind: Kind, snapshot: &Snapshot, peer: &Peer) -> Option<DeltaDiscoveryResponse> {
        let allowed = |name: &str| peer.may_see(snapshot, kind, name);
        let unsent = std::mem::take(&mut self.unsent);
        let removed = self.removals(kind, snapshot, &unsent, &allowed);
        self.truncated = false;
        let mut resources = Vec::new();
        let mut size = 0;
        let candidates: Vec<_> = if let Unsent::Only(names) = &unsent {
            let wanted = names.iter().filter(|name| self.wildcard || self.names.contains(*name));
            wanted.filter_map(|name| Some((name, snapshot.get(kind, name)?))).collect()
        } else if self.wildcard && kind == Kind::Workload {
            // It sees no other, and every sidecar would go through all of them at every change.
            let own = &peer.node.workload;
            snapshot.get(kind, own).map(|entry| (own, entry)).into_iter().collect()
        } else if self.wildcard && kind == Kind::Service && peer.node.role == Role::Gateway {
            snapshot.shared_services.iter().filter_map(|name| Some((name, snapshot.get(kind, name)?))).collect()
        } else if self.wildcard {
            snapshot.of_kind(kind).collect()
        } else {
            self.names.iter().filter_map(|name| Some((name, snapshot.get(kind, name)?))).collect()
        };
        self.too_large = None;
        for (name, entry) in candidates.into_iter().filter(|(name, _)| allowed(name)) {
            if self.sent_versions.get(name).is_some_and(|sent| *sent == entry.version || snapshot.is_held(kind, name)) {
                continue;
            }
            let part = self.smallest_form(name, entry).filter(|(_, bytes)| bytes.len() <= RESOURCE_BYTES_MAX);
            let (type_url, bytes) = part.unwrap_or_else(|| (kind.type_url(), entry.whole().into()));
            if bytes.len() > RESOURCE_BYTES_MAX {
                self.too_large = Some(format!(
                    "{kind} {name:?} is not sent: it has {} bytes, and the limit is 16 MiB; hint: remove some of the \
                     rules or endpoints that apply to it",
                    bytes.len()
                ));
                continue;
            }
            if !resources.is_empty() && (resources.len() >= MAX_RESOURCES || size + bytes.len() > MAX_BYTES) {
                self.truncated = true;
                break;
            }
            size += bytes.len();
            self.sent_versions.insert(name.clone(), entry.version.clone());
            self.reported_absent.remove(name);
            self.in_doubt.remove(name);
            resources.push(Resource {
                name: name.clone(),
                version: entry.version.clone(),
                resource: Some(Any { type_url: type_url.to_owned(), value: bytes.into_owned() }),
            });
        }
        if !self.truncated {
            self.unsent = Unsent::Only(BTreeSet::new());
        }
        if kind == Kind::Workload {
            let own = &peer.node.workload;
            if let Some(entry) = snapshot.get(kind, own).filter(|it| self.sent_versions.get(own) == Some(&it.version)) {
                self.routes_base = entry.routes.is_some().then(|| Arc::clone(entry));
            }
        }
        if resources.is_empty() && removed.is_empty() && !self.initial_response_due {
            return None;
        }
        self.initial_response_due = false;
        self.last_sent = resources.iter().map(|resource| resource.name.clone()).collect();
        Some(DeltaDiscoveryResponse {
            system_version_info: snapshot.revision.to_string(),
            type_url: kind.type_url().to_owned(),
            resources,
            removed_resources: removed,
            ..DeltaDiscoveryResponse::default()
        })
    }

    /// The type URL and the bytes of a part of a resource, if the client has the rest.
    fn smallest_form<'a>(&self, name: &str, entry: &'a Encoding) -> Option<(&'static str, Cow<'a, [u8]>)> {
        let held = self.sent_versions.get(name).filter(|_| !self.in_doubt.contains(name))?;
        if let Some(bytes) = &entry.endpoints {
            return same_configuration(held, &entry.version).then(|| (endpoints::TYPE_URL, bytes.into()));
        }
        let base = self.routes_base.as_ref().filter(|base| base.version == *held && !self.is_incomplete)?;
        Some((routes::TYPE_URL, entry.changes_since(base)?.into()))
    }

    fn removals(
        &mut self,
        kind: Kind,
        snapshot: &Snapshot,
        unsent: &Unsent,
        allowed: &dyn Fn(&str) -> bool,
    ) -> Vec<String> {
        let candidates: Vec<&String> = match unsent {
            Unsent::Any => self.sent_versions.keys().chain(&self.names).collect(),
            Unsent::Only(names) => names.iter().collect(),
        };
        let exists = |name: &str| snapshot.get(kind, name).is_some() && allowed(name);
        let is_expected = |name: &String| {
            self.sent_versions.contains_key(name) || (self.names.contains(name) && !self.reported_absent.contains(name))
        };

        let gone = candidates.into_iter().filter(|name| !exists(name) && is_expected(name));
        let mut removed: BTreeSet<String> = gone.cloned().collect();
        removed.retain(|name| !(snapshot.is_held(kind, name) && self.sent_versions.contains_key(name)));
        for name in &removed {
            self.sent_versions.remove(name);
            if self.names.contains(name) {
                self.reported_absent.insert(name.clone());
            }
        }
        removed.into_iter().collect()
    }
}
