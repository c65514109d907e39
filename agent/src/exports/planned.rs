//! Tells whether a change of the cluster alters an export, without visiting the other exports. Pure.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use mesh::model::{ClusterName, ServiceConfig, ServiceName, changed_shared_keys};

use super::{ExportedConfigs, requested_export};
use crate::source::Content;

/// What the exports were last planned from.
pub(super) struct Planned {
    pub(super) content: Arc<Content>,
    pub(super) configs: Arc<ExportedConfigs>,
    /// The services that the routes of other exports have read.
    destinations: BTreeSet<ServiceName>,
}

impl Planned {
    pub(super) fn new(cluster: &ClusterName, content: Arc<Content>, configs: Arc<ExportedConfigs>) -> Self {
        let destinations = RefCell::new(BTreeSet::new());
        for (name, config) in configs.iter() {
            let find = |other: &ServiceName| {
                destinations.borrow_mut().extend((other != name).then(|| other.clone()));
                content.local.services.get(other)
            };
            config::exported_routing(cluster, &find, name, config);
        }
        Self { content, configs, destinations: destinations.into_inner() }
    }

    /// Continues with other content if that has the same exports and gateways. Returns whether it did.
    pub(super) fn follow(&mut self, cluster: &ClusterName, labels: &BTreeSet<String>, next: &Arc<Content>) -> bool {
        let [before, after] = [&self.content, next];
        let unconfigured = ServiceConfig::default();
        let is_unchanged = |name: &ServiceName| {
            let config = self.configs.get(name).unwrap_or(&unconfigured);
            let export = |content: &Content| requested_export((cluster, labels), &content.local, (name, config), 0);
            // Whether an export has routing decides which services it reads.
            let options = [before, after].map(|it| it.local.services.get(name).and_then(|it| it.export.as_ref()));
            !self.destinations.contains(name) && options[0] == options[1] && export(before) == export(after)
        };
        let is_same = before.gateways == after.gateways
            && before.local.network == after.local.network
            && [before, after].iter().all(|it| it.inventory.lost.is_empty())
            && changed_shared_keys(&before.local.services, &after.local.services).into_iter().all(is_unchanged);
        if is_same {
            self.content = Arc::clone(next);
        }
        is_same
    }
}
