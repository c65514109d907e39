//! Attaches routes to the listeners that their parent references select and that allow them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::{Manifest, ManifestKey};

use super::attachment::Attachment;
use super::backend_tls::BackendPolicies;
use super::backends::Caller;
use super::gaps::Reference;
use super::gateway::Gateway;
use super::route::{CompiledRoute, parent_refs};
use super::route_parents::{PARENTS, REJECTIONS};
use crate::finding::Finding;
use crate::resolve::Resolved;
use crate::resolve::gateway_api::parent_key;

pub(super) const PARENT_HINT: &str = "check the name, and set namespace if the parent is in another one";

/// Our Gateways, while routes attach to them. Routes must come oldest first.
pub(super) struct Parents<'a, 'g> {
    resolved: &'a Resolved<'a>,
    policies: &'g BackendPolicies<'a>,
    gateways: &'g mut [Gateway<'a>],
    /// Our Gateways and ListenerSets, each with the index of its Gateway and of its listeners in that.
    places: BTreeMap<ManifestKey, (usize, usize)>,
}

impl<'a, 'g> Parents<'a, 'g> {
    pub(super) fn new(
        resolved: &'a Resolved<'a>,
        policies: &'g BackendPolicies<'a>,
        gateways: &'g mut [Gateway<'a>],
    ) -> Self {
        let mut places = BTreeMap::new();
        for (index, Gateway { served, groups, .. }) in gateways.iter().enumerate() {
            for (group, key) in groups.iter().map(|it| it.owner.key()).enumerate() {
                PARENTS.write(&resolved.graph, &key, (served.controller, served.manifest.namespace().to_owned()));
                places.insert(key, (index, group));
            }
        }
        Self { resolved, policies, gateways, places }
    }

    /// Attaches a route to each of our Gateways and ListenerSets that it names.
    pub(super) fn attach(&mut self, manifest: &'a Manifest, findings: &mut Vec<Finding>) {
        let mut attached = BTreeSet::new();
        let mut restricted = Vec::new();
        for (index, parent) in parent_refs(manifest).into_iter().flatten().enumerate() {
            let Some(&place) = parent_key(manifest, parent).and_then(|key| self.places.get(&key)) else { continue };
            let gateway = &mut self.gateways[place.0];
            let caller = Caller::Gateway(gateway.served.manifest.namespace());
            let compiled = CompiledRoute::of(self.resolved, manifest, caller);
            let attachment = Attachment { resolved: self.resolved, manifest, compiled: &compiled, parent, index };
            let outcome = attachment.places(&gateway.groups[place.1]).and_then(|mut places| {
                places.retain(|(listener, _)| !attached.contains(&(place, *listener)));
                findings.extend(attachment.shadowing(&gateway.groups[place.1], &places));
                attachment.make((gateway, place.1), &places, self.policies)?;
                if places.iter().any(|(index, _)| gateway.groups[place.1].listeners[*index].may_originate_tls()) {
                    findings.extend(self.policies.closed_import(&compiled.rules).map(|it| it.finding(manifest)));
                }
                attached.extend(places.iter().map(|(listener, _)| (place, *listener)));
                Ok(())
            });
            if compiled.closed.is_some() {
                let refusal = outcome.as_ref().err().map(|problem| problem.reason);
                restricted.push(Reference { place, parent, index, compiled: Arc::clone(&compiled), refusal });
            }
            if let Err(problem) = outcome {
                REJECTIONS.write(&self.resolved.graph, &manifest.key(), (index, problem));
            }
        }
        for reference in &restricted {
            reference.close_gaps(self.resolved, manifest, &mut self.gateways[reference.place.0], &attached);
        }
    }
}
