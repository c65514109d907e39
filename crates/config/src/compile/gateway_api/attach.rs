//! Attaches routes to the listeners that their parent references select and that allow them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::gateway_api::ParentReference;
use federation_crds::{Kind, Manifest, ManifestKey};
use mesh::CollectTree as _;

use super::attachment::Attachment;
use super::backend_tls::BackendPolicies;
use super::backends::Caller;
use super::gaps::Reference;
use super::gateway::Gateway;
use super::problem::Problem;
use super::route::Route;
use crate::finding::Finding;
use crate::resolve::Resolved;
use crate::resolve::gateway_api::parent_key;

pub(super) const PARENT_HINT: &str = "check the name, and set namespace if the parent is in another one";

/// Our Gateways, while routes attach to them. Routes must come oldest first.
pub(super) struct Parents<'a, 'g> {
    resolved: &'a Resolved<'a>,
    policies: &'g BackendPolicies<'a>,
    gateways: &'g mut [Gateway<'a>],
    /// The Gateways and ListenerSets of all controllers. Ours have the index of their Gateway and of their listeners in it.
    known: BTreeMap<ManifestKey, Option<(usize, usize)>>,
}

impl<'a, 'g> Parents<'a, 'g> {
    pub(super) fn new(
        resolved: &'a Resolved<'a>,
        policies: &'g BackendPolicies<'a>,
        gateways: &'g mut [Gateway<'a>],
    ) -> Self {
        let all = resolved.objects(&[Kind::ApiGateway, Kind::ListenerSet]).into_iter();
        let mut known: BTreeMap<_, _> = all.map(|it| (it.key(), None)).collect_tree();
        for (index, gateway) in gateways.iter().enumerate() {
            known.extend(gateway.groups.iter().enumerate().map(|(group, it)| (it.owner.key(), Some((index, group)))));
        }
        Self { resolved, policies, gateways, known }
    }

    /// Attaches a route to each of our Gateways and ListenerSets that it names.
    pub(super) fn attach(&mut self, route: &mut Route<'a>, findings: &mut Vec<Finding>) {
        let manifest = route.manifest;
        let mut attached = BTreeSet::new();
        let mut restricted = Vec::new();
        for (index, parent) in route.parents.iter().enumerate() {
            let place = self.find(manifest, parent, index).map_err(|problem| findings.push(problem.finding(manifest)));
            let Ok(Some(place)) = place else { continue };
            let gateway = &mut self.gateways[place.0];
            let compiled = route.compiled(Caller::Gateway(gateway.served.manifest.namespace()));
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
                restricted.push(Reference { place, index, compiled: Arc::clone(&compiled), refusal });
            }
            route.set_status((index, gateway.served.controller), &compiled, outcome.err());
        }
        for reference in &restricted {
            reference.close_gaps(self.resolved, route, &mut self.gateways[reference.place.0], &attached);
        }
    }

    /// `None` for a parent of another controller, and for a service.
    fn find(
        &self,
        route: &Manifest,
        parent: &ParentReference,
        index: usize,
    ) -> Result<Option<(usize, usize)>, Problem> {
        let path = || format!("spec.parentRefs[{index}]");
        match parent_key(route, parent) {
            Some(key) if matches!(key.kind, Kind::ApiGateway | Kind::ListenerSet) => {
                self.known.get(&key).copied().ok_or_else(|| {
                    let message = format!("{} {}/{} not found", key.kind.as_str(), key.namespace, key.name);
                    Problem::new("NoMatchingParent", path(), message, PARENT_HINT)
                })
            }
            Some(key) if matches!(key.kind, Kind::Service | Kind::ServiceImport) => Ok(None),
            _ => {
                let hint = "set group: \"\" for a Service, and group: multicluster.x-k8s.io for a ServiceImport";
                Err(Problem::unsupported(
                    path(),
                    "a parent must be a Gateway, ListenerSet, Service or ServiceImport",
                    hint,
                ))
            }
        }
    }
}
