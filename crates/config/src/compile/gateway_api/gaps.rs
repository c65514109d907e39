//! Attaches the closed form of a route where its restricted requests would otherwise reach other routes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::Manifest;
use federation_crds::gateway_api::ParentReference;
use mesh::model::HostPattern;

use super::attachment::Attachment;
use super::closed;
use super::gateway::Gateway;
use super::listener::Listener;
use super::route::CompiledRoute;
use crate::compile::unprotected::open_namespaces;
use crate::resolve::Resolved;
use crate::resolve::hosts::intersection;

/// The index of a Gateway, and of a group of listeners in it.
type Place = (usize, usize);

/// One parent reference of a route with restricted rules.
pub(super) struct Reference<'r> {
    pub(super) place: Place,
    pub(super) parent: &'r ParentReference,
    pub(super) index: usize,
    pub(super) compiled: Arc<CompiledRoute>,
    /// The reason why the parent has not accepted the route.
    pub(super) refusal: Option<&'static str>,
}

impl Reference<'_> {
    /// `attached` has the listeners at which the route is in effect.
    pub(super) fn close_gaps<'a>(
        &self,
        resolved: &'a Resolved<'a>,
        manifest: &'a Manifest,
        gateway: &mut Gateway<'a>,
        attached: &BTreeSet<(Place, usize)>,
    ) {
        let Self { place, parent, index, refusal, .. } = *self;
        let Some(closed) = self.compiled.closed.as_deref() else { return };
        let named = Attachment { resolved, manifest, compiled: closed, parent, index };
        let at = |section_name| ParentReference { section_name, port: None, ..parent.clone() };
        match refusal {
            // If its only listener does not exist, the route may have been meant for any.
            Some("NoMatchingParent") if attached.is_empty() => {
                Attachment { parent: &at(None), ..named }.close(gateway, place.1)
            }
            Some(_) => named.close(gateway, place.1),
            None => {}
        }
        for (listener, narrowed) in fallbacks(&gateway.groups[place.1].listeners, parent, closed) {
            if !attached.contains(&(place, listener)) {
                let parent = &at(Some(gateway.groups[place.1].listeners[listener].spec.name.clone()));
                Attachment { parent, compiled: &narrowed, ..named }.close(gateway, place.1);
            }
        }
    }
}

/// The listeners that can get the requests of the route's invalid listeners, each with the route for only those hosts.
fn fallbacks(
    listeners: &[Listener<'_>],
    parent: &ParentReference,
    route: &CompiledRoute,
) -> Vec<(usize, CompiledRoute)> {
    let mut found = Vec::new();
    for invalid in listeners.iter().filter(|it| !it.serves() && it.is_selected_by(parent)) {
        let host = &closed::hosts(invalid.spec.hostname.as_slice()).pop().unwrap_or_else(HostPattern::any);
        let covers =
            |it: &Listener<'_>| it.serves() && it.port == invalid.port && intersection(host, &it.host) == Some(host);
        let wider = listeners.iter().enumerate().filter(|(_, it)| covers(it));
        found.extend(wider.map(|(index, _)| (index, route.narrowed_to(host))));
    }
    found
}

/// A host name that cannot be repaired may mean any host at which other routes reach the namespace's Services.
pub(super) fn close_unknown_hosts(gateway: &mut Gateway<'_>) {
    let listeners = gateway.groups.iter_mut().flat_map(|group| &mut group.listeners);
    for listener in listeners.filter(|it| !it.for_unknown_hosts.is_empty()) {
        let mut open: BTreeMap<String, BTreeSet<HostPattern>> = BTreeMap::new();
        for (host, routes) in &listener.hosts {
            for namespace in routes.iter().flat_map(|it| it.requests.iter()).flat_map(|it| open_namespaces(&it.rule)) {
                open.entry(namespace.to_owned()).or_default().insert(host.clone());
            }
        }
        for (namespace, rules, bytes) in std::mem::take(&mut listener.for_unknown_hosts) {
            let Some(hosts) = open.get(namespace) else { continue };
            if gateway.closed_room.take(namespace, bytes * hosts.len()) {
                hosts.iter().for_each(|host| listener.hosts.entry(host.clone()).or_default().push(rules.clone()));
            } else {
                listener.unprotected.add(namespace, &HostPattern::any());
            }
        }
    }
}
