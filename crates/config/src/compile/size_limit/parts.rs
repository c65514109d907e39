//! Whose objects make up a resource, and which of them must go if it is too large.

use std::collections::{BTreeMap, BTreeSet, BinaryHeap, HashMap};
use std::sync::Arc;

use federation_crds::Kind;
use mesh::model::{HostRoutes, ObjectRef};

use super::rule_sizes::RuleSizes;
use crate::compile::json_size::json_size;

/// What the names of the fields of [`HostRoutes`] take.
const FIELDS_BYTES: usize = 72;

/// What can be left out as a whole.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Part {
    pub(super) object: ObjectRef,
    /// For rules: their Gateway or ListenerSet, or the VirtualService that has their hosts.
    pub(super) container: Option<ObjectRef>,
}

impl Part {
    pub(super) fn whole(object: &ObjectRef) -> Self {
        Self { object: object.clone(), container: None }
    }

    pub(super) fn rules(container: &ObjectRef, object: &ObjectRef) -> Self {
        Self { object: object.clone(), container: Some(container.clone()) }
    }

    /// Any namespace can name a delegate and multiply it by many hosts, so it counts for the one that does.
    pub(super) fn namespace(&self) -> &str {
        &self.container.as_ref().filter(|it| is_virtual_service(it)).unwrap_or(&self.object).namespace
    }
}

/// The object for which the fields of routes count that are not rules.
pub(super) fn holder_of(routes: &HostRoutes) -> &ObjectRef {
    let first = routes.rule_origins().next().filter(|_| !is_virtual_service(&routes.origin));
    first.map_or(&routes.origin, |origin| &origin.object)
}

fn is_virtual_service(object: &ObjectRef) -> bool {
    object.kind == Kind::VirtualService.as_str()
}

/// The content of one resource.
#[derive(Default)]
pub(super) struct Usage<'a> {
    objects: Vec<(&'a ObjectRef, usize)>,
    /// By address, so that the time does not grow with the number of copies.
    routes: HashMap<*const HostRoutes, Copies<'a>>,
}

struct Copies<'a> {
    routes: &'a HostRoutes,
    count: usize,
    /// What surrounds all of the copies.
    outer_bytes: usize,
}

impl<'a> Usage<'a> {
    pub(super) fn add_object(&mut self, object: &'a ObjectRef, bytes: usize) {
        self.objects.push((object, bytes));
    }

    pub(super) fn add_routes(&mut self, routes: &'a Arc<HostRoutes>, outer_bytes: usize) {
        let copies = self.routes.entry(Arc::as_ptr(routes)).or_insert(Copies { routes, count: 0, outer_bytes: 0 });
        copies.count += 1;
        copies.outer_bytes += outer_bytes;
    }

    /// The parts without which the rest has at most `limit` bytes; `None` if all of it fits.
    pub(super) fn excess(self, limit: usize, sizes: &RuleSizes) -> Option<BTreeSet<Part>> {
        let mut total = 0;
        self.visit(sizes, |_, _, bytes| total += bytes);
        let surplus = total.checked_sub(limit).filter(|bytes| *bytes > 0)?;
        let mut parts: BTreeMap<Part, usize> = BTreeMap::new();
        self.visit(sizes, |container, object, bytes| {
            *parts.entry(Part { object: object.clone(), container: container.cloned() }).or_default() += bytes;
        });
        Some(largest_of_the_largest(&parts, surplus))
    }

    fn visit(&self, sizes: &RuleSizes, mut add: impl FnMut(Option<&ObjectRef>, &ObjectRef, usize)) {
        self.objects.iter().for_each(|(object, bytes)| add(None, object, *bytes));
        for Copies { routes, count, outer_bytes } in self.routes.values() {
            let HostRoutes { origin, visible_to, gateways, http, tls, tcp, wildcard } = routes;
            let fields = FIELDS_BYTES + json_size(&(origin, visible_to, gateways, wildcard));
            add(Some(origin), holder_of(routes), outer_bytes + count * fields);
            let rules = http
                .iter()
                .map(|rule| sizes.of(rule))
                .chain(tls.iter().map(json_size))
                .chain(tcp.iter().map(json_size));
            for (rule, bytes) in routes.rule_origins().zip(rules) {
                add(Some(origin), &rule.object, count * (bytes + ",".len()));
            }
        }
    }
}

/// Takes the largest part of the namespace that uses the most, until `surplus` bytes are free. A namespace that stays
/// within an equal share therefore loses nothing, whatever the others do.
fn largest_of_the_largest(parts: &BTreeMap<Part, usize>, mut surplus: usize) -> BTreeSet<Part> {
    let mut by_namespace: BTreeMap<&str, BinaryHeap<(usize, &Part)>> = BTreeMap::new();
    for (part, bytes) in parts {
        by_namespace.entry(part.namespace()).or_default().push((*bytes, part));
    }
    let totals = by_namespace.iter().map(|(name, own)| (own.iter().map(|(bytes, _)| bytes).sum(), *name));
    let mut totals: BinaryHeap<(usize, &str)> = totals.collect();
    let mut excess = BTreeSet::new();
    while surplus > 0
        && let Some((total, namespace)) = totals.pop()
        && let Some((bytes, part)) = by_namespace.get_mut(namespace).and_then(BinaryHeap::pop)
    {
        excess.insert(part.clone());
        totals.push((total - bytes, namespace));
        surplus = surplus.saturating_sub(bytes);
    }
    excess
}
