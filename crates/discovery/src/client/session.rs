//! The client's side of discovery, without any I/O: its state, its requests, its replies.
//!
//! It outlives streams: a new stream opens with the versions held, so that only differences are sent.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::xds::{Any, DeltaDiscoveryRequest, DeltaDiscoveryResponse, Node, Resource, Status};
use imbl::{OrdMap, OrdSet};
use mesh::model::{Endpoint, Service, ServiceName, View, Workload, changed_shared_keys};

use super::buffer;
use super::resource_name::ResourceName;
use crate::endpoints::{self, is_only_endpoints};
use crate::kind::Kind;
use crate::resource::{NotUnderstood, ResourceError};
use crate::routes::{self, is_only_changes};
use crate::standby::{Lookup, StandbyCopy};
use crate::types::{NAMED_MAX, NodeId, WILDCARD};

/// gRPC's OK, the code of an ack with remarks.
const OK: i32 = 0;
/// gRPC's INVALID_ARGUMENT, the code of a nack.
const INVALID_ARGUMENT: i32 = 3;

/// The resources of one kind as they were received: what goes into the cache and, as versions, to a new stream.
#[derive(Debug, Clone, Default)]
struct ReceivedResources {
    /// The workload of a gateway has no body here. Its routes are large, and the view has them.
    by_name: OrdMap<String, Arc<Resource>>,
    /// The unrecognized parts of each resource that has any, by resource name.
    not_understood: OrdMap<String, NotUnderstood>,
}

/// A rejected resource: the previous version stays.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
#[error("{kind} {name:?} was rejected: {error}")]
pub(crate) struct RejectedResource {
    kind: Kind,
    name: String,
    error: ResourceError,
}

/// The current state, for readers.
#[derive(Debug, Clone, Default)]
pub(crate) struct DiscoveryState {
    /// The last good state.
    pub(crate) view: Arc<View>,
    /// What was requested and does not exist.
    pub(crate) absent: OrdSet<ResourceName>,
    /// What was requested while the agent did not answer, and the standby copy cannot tell whether it exists.
    pub(crate) unknown: OrdSet<ResourceName>,
    /// Kinds of which a complete response (or cache) was received.
    pub(crate) complete: BTreeSet<Kind>,
}

/// What the cache keeps. It is taken at every change and written seldom, so it shares the resources with the session.
#[derive(Debug, Default)]
pub(crate) struct ExportedState {
    revision: u64,
    kinds: Vec<(Kind, ReceivedResources)>,
    absent: OrdSet<ResourceName>,
    workload: Option<Arc<Workload>>,
    /// The resources of the kind `Service`, decoded.
    services: OrdMap<ServiceName, Arc<Service>>,
    /// Whether the client gets all services, and so refuses those that it does not know.
    has_all_services: bool,
}

impl ExportedState {
    /// One response per kind that was answered, with whole resources.
    pub(crate) fn responses(&self) -> Vec<DeltaDiscoveryResponse> {
        self.kinds.iter().map(|(kind, received)| self.response(*kind, received)).collect()
    }

    /// The number of resources.
    pub(super) fn count(&self) -> usize {
        self.kinds.iter().map(|(_, received)| received.by_name.len()).sum()
    }

    /// Whether this state may wait to replace an earlier one in the cache, because that grants no access that this one does
    /// not. Pods may have come or gone, and a client that refuses unknown services may have new ones.
    pub(crate) fn may_wait_after(&self, before: &Self) -> bool {
        let is_harmless = |(kind, old): &(Kind, ReceivedResources), (other_kind, new): &(Kind, ReceivedResources)| {
            let is_in_both = |name: &String| old.by_name.contains_key(name) && new.by_name.contains_key(name);
            let is_new = |name: &String| !old.by_name.contains_key(name);

            kind == other_kind
                && changed_shared_keys(&old.by_name, &new.by_name).into_iter().all(|name| match kind {
                    Kind::Service if is_new(name) => self.has_all_services,
                    Kind::Service => name.parse().is_ok_and(|name: ServiceName| {
                        let both = before.services.get(&name).zip(self.services.get(&name));
                        both.is_some_and(|(old, new)| {
                            without_pods(old) == without_pods(new) && keep_their_pods(old, new)
                        })
                    }),
                    Kind::Address => !is_in_both(name),
                    // Without the entry, the DNS shim only passes the name on, as it did before.
                    Kind::HostEntry => is_new(name),
                    _ => false,
                })
        };

        self.absent == before.absent
            && self.kinds.len() == before.kinds.len()
            && before.kinds.iter().zip(&self.kinds).all(|(old, new)| is_harmless(old, new))
    }

    fn response(&self, kind: Kind, received: &ReceivedResources) -> DeltaDiscoveryResponse {
        let resources = received.by_name.iter().map(|(name, resource)| match received.not_understood.get(name) {
            None => self.with_body(resource),
            // New endpoints may have cost the message its unknown fields: an upgraded proxy must get it again.
            Some(_) => Resource { version: String::new(), ..self.with_body(resource) },
        });
        let absent = self.absent.iter().filter(|absent| absent.kind() == kind);
        DeltaDiscoveryResponse {
            system_version_info: self.revision.to_string(),
            type_url: kind.type_url().to_owned(),
            resources: resources.collect(),
            removed_resources: absent.map(ResourceName::name).collect(),
            ..DeltaDiscoveryResponse::default()
        }
    }

    fn with_body(&self, resource: &Resource) -> Resource {
        let of_view = || {
            let (workload, mut config) = (self.workload.as_deref()?, buffer::transient());
            serde_json::to_writer(&mut config, &*workload.config).ok()?;
            let rest = api::discovery::Workload::from(&Workload { config: Arc::default(), ..workload.clone() });
            let value = buffer::encoded(&api::discovery::Workload { config, ..rest });
            Some(Any { type_url: Kind::Workload.type_url().to_owned(), value })
        };
        Resource { resource: resource.resource.clone().or_else(of_view), ..without_body(resource) }
    }
}

/// The result of a response.
#[derive(Debug)]
pub(crate) struct HandledResponse {
    /// The ack or nack to send.
    pub(crate) reply: DeltaDiscoveryRequest,
    /// Resources that were rejected.
    pub(crate) rejected: Vec<RejectedResource>,
    /// Resources of the response of which a part is not understood: `Service "default/web": …`.
    pub(crate) not_understood: Vec<String>,
}

/// The state of the client.
#[derive(Debug)]
pub(crate) struct Session {
    node: NodeId,
    state: DiscoveryState,
    received: BTreeMap<Kind, ReceivedResources>,
    /// Subscribed to by name; sidecars only.
    subscribed: BTreeSet<ResourceName>,
    /// Kinds whose first request went out on the current stream; empty without one.
    requested_kinds: BTreeSet<Kind>,
}

impl Session {
    pub(crate) fn new(node: NodeId) -> Self {
        Self {
            node,
            state: DiscoveryState::default(),
            received: BTreeMap::new(),
            subscribed: BTreeSet::new(),
            requested_kinds: BTreeSet::new(),
        }
    }

    /// The current state.
    pub(crate) fn state(&self) -> &DiscoveryState {
        &self.state
    }

    /// The client's node id.
    pub(crate) fn node(&self) -> &NodeId {
        &self.node
    }

    /// Subscribed to by name.
    pub(crate) fn subscribed(&self) -> &BTreeSet<ResourceName> {
        &self.subscribed
    }

    /// The requests that open a stream.
    pub(crate) fn handle_connected(&mut self) -> Vec<DeltaDiscoveryRequest> {
        let is_wanted = |kind: &Kind| {
            kind.is_wildcard_for(self.node.role) || self.subscribed.iter().any(|wanted| wanted.kind() == *kind)
        };
        self.requested_kinds = Kind::ALL.into_iter().filter(is_wanted).collect();
        self.requested_kinds.iter().map(|kind| self.first_request(*kind)).collect()
    }

    /// The stream is gone; subscriptions are kept for the next one.
    pub(crate) fn handle_disconnected(&mut self) {
        self.requested_kinds.clear();
    }

    /// Subscribes to a resource; the request goes out now if there is a stream.
    pub(crate) fn handle_subscribe(&mut self, resource: ResourceName) -> Option<DeltaDiscoveryRequest> {
        let kind = resource.kind();
        let is_new = kind.is_on_demand_for(self.node.role) && self.subscribed.insert(resource.clone());
        if !is_new || !self.connected() {
            return None;
        }
        if self.requested_kinds.insert(kind) {
            return Some(self.first_request(kind));
        }
        Some(DeltaDiscoveryRequest {
            type_url: kind.type_url().to_owned(),
            resource_names_subscribe: vec![resource.name()],
            ..DeltaDiscoveryRequest::default()
        })
    }

    /// Ends subscriptions and removes their resources.
    pub(crate) fn handle_unsubscribe(&mut self, names: Vec<ResourceName>) -> Vec<DeltaDiscoveryRequest> {
        let names: Vec<_> = names.into_iter().filter(|name| self.subscribed.remove(name)).collect();
        if names.is_empty() {
            return Vec::new();
        }
        let mut view = View::clone(&self.state.view);
        for name in &names {
            let _always_valid = self.remove(&mut view, name.kind(), &name.name());
            self.note_absence(name.kind(), &name.name());
        }
        self.state.view = Arc::new(view);
        let request = |kind: Kind| {
            let of_kind = names.iter().filter(|name| name.kind() == kind).map(ResourceName::name);
            let resource_names_unsubscribe: Vec<String> = of_kind.collect();
            let due =
                self.connected() && self.requested_kinds.contains(&kind) && !resource_names_unsubscribe.is_empty();
            let type_url = kind.type_url().to_owned();
            due.then(|| DeltaDiscoveryRequest { type_url, resource_names_unsubscribe, ..Default::default() })
        };
        Kind::ALL.into_iter().filter_map(request).collect()
    }

    /// Merges a response. `None` for an unknown type.
    pub(crate) fn handle_response(&mut self, response: &DeltaDiscoveryResponse) -> Option<HandledResponse> {
        let kind = Kind::of_type_url(&response.type_url)?;
        let rejected = self.merge(kind, response);
        let remark = |(name, parts): (&String, &NotUnderstood)| format!("{kind} {name:?}: {}", parts.join(", "));
        let held = &self.received.entry(kind).or_default().not_understood;
        let whole = response.resources.iter().filter(|resource| !is_only_endpoints(resource));
        let not_understood = whole.filter_map(|resource| held.get_key_value(&resource.name)).map(remark).collect();
        let error_detail = if rejected.is_empty() {
            (!held.is_empty()).then(|| status(OK, held.iter().map(remark)))
        } else {
            Some(status(INVALID_ARGUMENT, rejected.iter()))
        };
        let reply = DeltaDiscoveryRequest {
            type_url: response.type_url.clone(),
            response_nonce: response.nonce.clone(),
            error_detail,
            ..DeltaDiscoveryRequest::default()
        };
        Some(HandledResponse { reply, rejected, not_understood })
    }

    /// Answers the subscriptions that the agent has not answered from the standby copy, and returns how many there were.
    pub(crate) fn handle_agent_unavailable(&mut self, standby: &StandbyCopy) -> usize {
        let is_unanswered = |name: &&ResourceName| {
            let is_settled = self.state.absent.contains(*name) || self.state.unknown.contains(*name);
            !is_settled && self.held(name.kind(), &name.name()).is_none()
        };
        let unanswered: Vec<_> = self.subscribed.iter().filter(is_unanswered).cloned().collect();
        for name in &unanswered {
            let is_known = match standby.lookup(name) {
                Lookup::Found(bytes) => self.put_unversioned(name, bytes).is_ok(),
                Lookup::Absent => true,
                Lookup::Unknown => false,
            };
            if is_known {
                self.note_absence(name.kind(), &name.name());
            } else {
                self.state.unknown.insert(name.clone());
            }
        }
        unanswered.len()
    }

    /// Without a version, the agent sends the whole resource again when it returns.
    fn put_unversioned(&mut self, name: &ResourceName, value: Vec<u8>) -> Result<(), ResourceError> {
        let body = Any { type_url: name.kind().type_url().to_owned(), value };
        let resource = Resource { name: name.name(), resource: Some(body), ..Resource::default() };
        let mut view = View::clone(&self.state.view);
        self.put(&mut view, name.kind(), &resource)?;
        self.state.view = Arc::new(view);
        Ok(())
    }

    /// What the cache keeps.
    pub(crate) fn export(&self) -> ExportedState {
        // Private keys stay in memory.
        let complete = self.state.complete.iter().filter(|kind| **kind != Kind::Secret);
        let kinds = complete.map(|kind| (*kind, self.received.get(kind).cloned().unwrap_or_default())).collect();
        let (revision, workload) = (self.state.view.revision, self.state.view.workload.clone());
        let services = self.state.view.services.clone();
        let has_all_services = Kind::Service.is_wildcard_for(self.node.role);
        ExportedState { revision, kinds, absent: self.state.absent.clone(), workload, services, has_all_services }
    }

    /// Restores what [`Session::export`] gave; whatever does not decode is left out and returned.
    pub(crate) fn import(&mut self, cached: &[DeltaDiscoveryResponse]) -> Vec<RejectedResource> {
        let mut rejected = Vec::new();
        for response in cached {
            let Some(kind) = Kind::of_type_url(&response.type_url) else { continue };
            if kind.is_on_demand_for(self.node.role) {
                let present = response.resources.iter().map(|resource| &resource.name);
                let names = present.chain(&response.removed_resources);
                self.subscribed.extend(names.filter_map(|name| ResourceName::parse(kind, name)));
            }
            rejected.extend(self.merge(kind, response));
        }
        rejected
    }

    fn connected(&self) -> bool {
        !self.requested_kinds.is_empty()
    }

    fn first_request(&self, kind: Kind) -> DeltaDiscoveryRequest {
        let wildcard = kind.is_wildcard_for(self.node.role);
        let names = if wildcard {
            vec![WILDCARD.to_owned()]
        } else {
            self.subscribed.iter().filter(|wanted| wanted.kind() == kind).map(ResourceName::name).collect()
        };
        let held = self.received.get(&kind).into_iter().flat_map(|received| &received.by_name);
        DeltaDiscoveryRequest {
            node: Some(Node { id: self.node.to_string() }),
            type_url: kind.type_url().to_owned(),
            resource_names_subscribe: names,
            initial_resource_versions: held.map(|(name, held)| (name.clone(), held.version.clone())).collect(),
            ..DeltaDiscoveryRequest::default()
        }
    }

    fn held(&self, kind: Kind, name: &str) -> Option<&Resource> {
        self.received.get(&kind)?.by_name.get(name).map(Arc::as_ref)
    }

    fn merge(&mut self, kind: Kind, response: &DeltaDiscoveryResponse) -> Vec<RejectedResource> {
        let revision = response.system_version_info.parse().unwrap_or_default();
        let mut view = View { revision, ..View::clone(&self.state.view) };
        let mut rejected = Vec::new();
        for name in &response.removed_resources {
            match self.remove(&mut view, kind, name) {
                Ok(()) => self.note_absence(kind, name),
                Err(error) => rejected.push(RejectedResource { kind, name: name.clone(), error }),
            }
        }
        for resource in &response.resources {
            if self.crossed_unsubscription(kind, resource) {
                continue;
            }
            match self.put(&mut view, kind, resource) {
                Ok(()) => self.note_absence(kind, &resource.name),
                Err(error) => rejected.push(RejectedResource { kind, name: resource.name.clone(), error }),
            }
        }
        view.withdrawn_addresses.note(&self.state.view.services, &view.services);
        self.state.view = Arc::new(view);
        self.state.complete.insert(kind);
        rejected
    }

    /// Whether the agent sent a resource before it learnt that the subscription had ended.
    fn crossed_unsubscription(&self, kind: Kind, resource: &Resource) -> bool {
        let is_wanted =
            || ResourceName::parse(kind, &resource.name).is_some_and(|name| self.subscribed.contains(&name));
        // If it was subscribed to again meanwhile, the whole resource follows.
        let was_dropped = is_only_endpoints(resource) && self.held(kind, &resource.name).is_none();
        kind.is_on_demand_for(self.node.role) && (was_dropped || !is_wanted())
    }

    fn put(&mut self, view: &mut View, kind: Kind, resource: &Resource) -> Result<(), ResourceError> {
        let (name, received) = (&resource.name, self.received.entry(kind).or_default());
        let (whole, not_understood) = match &resource.resource {
            Some(body) if body.type_url == kind.type_url() => {
                let not_understood = (kind.declaration().put)(view, name, &body.value)?;
                let is_gateway = view.workload.as_ref().is_some_and(|workload| workload.config.gateway.is_some());
                let is_in_view = kind == Kind::Workload && is_gateway && not_understood.is_empty();
                (if is_in_view { without_body(resource) } else { resource.clone() }, not_understood)
            }
            Some(body) if kind == Kind::Workload && is_only_changes(resource) => {
                let held = received.by_name.get(name).ok_or(ResourceError::OtherRoutes)?;
                (without_body(resource), routes::apply(view, held, &body.value)?)
            }
            _ if is_only_endpoints(resource) => {
                let held = received.by_name.get(name).ok_or(ResourceError::OtherConfiguration)?;
                let (whole, mut not_understood) = endpoints::apply(view, kind, held, resource)?;
                not_understood.extend(received.not_understood.get(name).into_iter().flatten().cloned());
                not_understood.dedup();
                (whole, not_understood)
            }
            other => return Err(ResourceError::WrongType(other.iter().map(|body| body.type_url.as_str()).collect())),
        };
        received.by_name.insert(name.clone(), Arc::new(whole));
        match not_understood.is_empty() {
            true => received.not_understood.remove(name),
            false => received.not_understood.insert(name.clone(), not_understood),
        };
        Ok(())
    }

    fn remove(&mut self, view: &mut View, kind: Kind, name: &str) -> Result<(), ResourceError> {
        let received = self.received.entry(kind).or_default();
        received.by_name.remove(name);
        received.not_understood.remove(name);
        (kind.declaration().remove)(view, name)
    }

    /// After an answer about a name: it is absent if it is subscribed to and not held.
    fn note_absence(&mut self, kind: Kind, name: &str) {
        let Some(resource) = ResourceName::parse(kind, name) else { return };
        self.state.unknown.remove(&resource);
        if self.subscribed.contains(&resource) && self.held(kind, name).is_none() {
            self.state.absent.insert(resource);
        } else {
            self.state.absent.remove(&resource);
        }
    }
}

/// What remains of a service while its pods come and go: it includes the ways in which they are authenticated.
fn without_pods(service: &Service) -> impl PartialEq {
    let proofs = service.endpoints.iter().map(|it| (&it.identity, &it.unmeshed_identity, &it.plain_ports));
    let mut rest = Service { endpoints: Vec::new(), ..service.clone() };
    for import in rest.imports.values_mut() {
        import.serial = 0;
        for group in &mut import.groups {
            group.healthy = group.healthy.min(1);
            group.hashed_pods.clear();
        }
    }
    (rest, BTreeSet::from_iter(proofs))
}

/// Whether the pods that both versions of a service have differ in their readiness at most.
fn keep_their_pods(before: &Service, after: &Service) -> bool {
    let known: BTreeMap<_, _> = before.endpoints.iter().map(|it| ((&it.name, it.address), it)).collect();
    after.endpoints.iter().all(|new| {
        known.get(&(&new.name, new.address)).is_none_or(|old| **old == Endpoint { ready: old.ready, ..new.clone() })
    })
}

fn without_body(resource: &Resource) -> Resource {
    Resource { name: resource.name.clone(), version: resource.version.clone(), resource: None }
}

fn status(code: i32, resources: impl Iterator<Item: ToString>) -> Status {
    let texts: Vec<String> = resources.take(NAMED_MAX).map(|resource| resource.to_string()).collect();
    Status { code, message: texts.join("; ") }
}
