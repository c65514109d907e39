//! Bounds the copies of wildcard VirtualServices and DestinationRules. Each external host that they cover gets one.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use federation_crds::Kind;
use mesh::model::{HostRoutes, Namespace, ObjectRef, Origin, Service, ServiceName, TcpRule};
use serde::Serialize;

use super::objects::union;
use crate::compile::failing::{failing, nowhere};
use crate::compile::json_size::json_size;
use crate::finding::{Finding, codes};
use crate::object;
use crate::resolve::store::Store;

/// For all copies of the routes of one namespace.
const BYTES_MAX: usize = 32 << 20;

#[derive(Default)]
pub(super) struct WildcardBudget {
    /// By the address of the routes, which outlive the budget.
    sizes: HashMap<usize, usize>,
    used: BTreeMap<String, usize>,
    /// With the namespaces of the hosts that lack them.
    left_out: BTreeMap<ObjectRef, BTreeSet<Namespace>>,
}

impl WildcardBudget {
    /// Replaces the wildcards that have no room for one more host. They may restrict it, so their traffic fails.
    pub(super) fn limit(&mut self, all: Vec<Arc<HostRoutes>>, of_host: &Namespace) -> Vec<Arc<HostRoutes>> {
        let mut kept = Vec::new();
        // One replacement for each namespace, or the replacements would be unbounded too.
        let mut replacements = BTreeMap::new();
        for routes in &all {
            if routes.wildcard.is_none() || self.take(&**routes, &routes.origin, of_host) {
                kept.push(Arc::clone(routes));
                continue;
            }
            let position = *replacements.entry(&routes.origin.namespace).or_insert_with(|| {
                kept.push(Arc::new(HostRoutes {
                    http: Vec::new(),
                    tls: Vec::new(),
                    tcp: Vec::new(),
                    ..HostRoutes::clone(routes)
                }));
                kept.len() - 1
            });
            close(Arc::make_mut(&mut kept[position]), routes);
        }
        kept
    }

    /// Takes the room for one more copy.
    pub(super) fn take(&mut self, rules: &impl Serialize, origin: &ObjectRef, of_host: &Namespace) -> bool {
        let size = *self.sizes.entry(std::ptr::from_ref(rules).addr()).or_insert_with(|| json_size(rules));
        if self.left_out.get(origin).is_some_and(|namespaces| namespaces.contains(of_host)) {
            return false;
        }
        let used = self.used.entry(origin.namespace.clone()).or_default();
        let fits = *used + size <= BYTES_MAX;
        if fits {
            *used += size;
        } else {
            self.left_out.entry(origin.clone()).or_default().insert(of_host.clone());
        }
        fits
    }

    pub(super) fn findings(self, path: &'static str) -> impl Iterator<Item = Finding> {
        self.left_out.into_iter().map(move |(object, namespaces)| {
            let namespaces = Vec::from_iter(namespaces.iter().take(5).map(Namespace::as_str)).join(", ");
            let message = format!("the wildcard covers too many hosts, so calls to some hosts of {namespaces} fail");
            let finding = object::finding(&object, path, codes::TOO_LARGE, message);
            finding.hint("use a narrower wildcard or fewer rules; a rule counts once for each host")
        })
    }
}

/// The namespaces with the most covered hosts come last, so that only their hosts fail if a wildcard has too many copies.
pub(super) fn smallest_first<'a>(
    store: &Store,
    entries: &'a mut BTreeMap<ServiceName, Service>,
    kind: Kind,
) -> Vec<&'a mut Service> {
    let is_covered = |host: &str| store.names_covering(kind, host).iter().any(|name| name.starts_with('*'));
    let mut by_namespace: BTreeMap<&Namespace, Vec<&mut Service>> = BTreeMap::new();
    for (name, entry) in entries {
        by_namespace.entry(name.namespace()).or_default().push(entry);
    }
    let mut groups = Vec::from_iter(by_namespace.into_values());
    groups.sort_by_cached_key(|group| group.iter().filter(|entry| is_covered(entry.name.name())).count());
    groups.into_iter().flatten().collect()
}

/// Makes a replacement fail the clients and protocols of one more wildcard.
fn close(replacement: &mut HostRoutes, routes: &HostRoutes) {
    const WHY: &str = "the wildcard covers too many hosts";
    replacement.visible_to = union(replacement.visible_to.clone(), &routes.visible_to);
    let origin = || Origin { object: Arc::new(routes.origin.clone()), path: "spec.hosts".to_owned(), name: None };
    if replacement.http.is_empty() && !routes.http.is_empty() {
        replacement.http.push(Arc::new(failing(origin(), WHY)));
    }
    if replacement.tcp.is_empty() && !(routes.tcp.is_empty() && routes.tls.is_empty()) {
        let rule =
            TcpRule { origin: origin(), matches: Vec::new(), destinations: nowhere(WHY), unweighted: Vec::new() };
        replacement.tcp.push(Arc::new(rule));
    }
}
