//! The exports that the cluster's objects ask for. Each is built again only if something changes that it has read. Pure.

use std::collections::BTreeSet;
use std::mem::replace;
use std::sync::Arc;

use api::trust::Export;
use config::{LocalCluster, LocalService};
use imbl::OrdMap;
use incremental::{Graph, Input, Stage};
use mesh::model::{ClusterName, ServiceConfig, ServiceName, changed_shared_keys};

use super::build::{self, ExportInputs};
use super::{ExportedConfigs, is_exported};
use crate::outdated::Outdated;

const EXPORTS: Stage = 0;
/// The name of the input that is the cluster's network.
const NETWORK: &str = "network";

/// An export without what depends on its earlier versions.
#[derive(Debug, PartialEq)]
pub(super) struct RequestedExport {
    pub(super) name: ServiceName,
    /// It has no serial, no creation time and no positions of global addresses.
    pub(super) export: Export,
    /// The creation time of the ServiceExport, if it has one.
    pub(super) created_at: Option<u64>,
    pub(super) has_global_addresses: bool,
}

/// What exports are built from.
struct Context {
    graph: Graph,
    cluster: ClusterName,
    /// The labels that distinguish groups.
    labels: BTreeSet<String>,
    services: OrdMap<ServiceName, LocalService>,
    configs: ExportedConfigs,
    network: Option<String>,
}

impl Context {
    fn services(&self) -> Input<'_, ServiceName, LocalService> {
        Input::new(&self.graph, "services", &self.services)
    }

    fn configs(&self) -> Input<'_, ServiceName, Arc<ServiceConfig>> {
        Input::new(&self.graph, "configs", &self.configs)
    }

    fn network(&self) -> Option<&String> {
        self.graph.read(&NETWORK);
        self.network.as_ref()
    }
}

/// The requested exports of one cluster.
pub(super) struct RequestedExports {
    context: Context,
    exports: OrdMap<ServiceName, Arc<RequestedExport>>,
}

impl RequestedExports {
    pub(super) fn new(cluster: ClusterName, labels: BTreeSet<String>) -> Self {
        let context = Context {
            graph: Graph::default(),
            cluster,
            labels,
            services: OrdMap::new(),
            configs: OrdMap::new(),
            network: None,
        };
        Self { context, exports: OrdMap::new() }
    }

    /// Continues with other objects. Returns the services whose export has come, gone or changed.
    ///
    /// A new export waits for its entry in `configs`, or a canary would get requests before its routes are compiled.
    pub(super) fn update(&mut self, local: &LocalCluster, configs: &ExportedConfigs) -> BTreeSet<ServiceName> {
        let services_before = replace(&mut self.context.services, local.services.clone());
        let configs_before = replace(&mut self.context.configs, configs.clone());
        if replace(&mut self.context.network, local.network.clone()) != local.network {
            self.context.graph.touch(&NETWORK);
        }

        let mut changed = BTreeSet::new();
        for name in changed_shared_keys(&services_before, &local.services) {
            self.context.services().touch(name);
            // An export can be signed without having been built here, as after a restart.
            if services_before.get(name).is_some_and(is_exported) && !self.is_wanted(name) {
                changed.insert(name.clone());
            }
        }
        for name in changed_shared_keys(&configs_before, configs) {
            self.context.configs().touch(name);
            match configs.contains_key(name) {
                true => self.context.graph.keep(EXPORTS, name, builder_of(name.clone())),
                false => self.context.graph.release(EXPORTS, name),
            }
        }

        for change in self.context.graph.settle(&self.context) {
            let Ok(requested) = change.value.downcast::<RequestedExport>() else { continue };
            changed.insert(requested.name.clone());
            match change.is_added {
                true => self.exports.insert(requested.name.clone(), requested),
                false => self.exports.remove(&requested.name),
            };
        }
        changed
    }

    /// The exports of the outdated services.
    pub(super) fn among(&self, outdated: &Outdated) -> Vec<(&ServiceName, &Arc<RequestedExport>)> {
        outdated.among(&self.exports)
    }

    /// Whether a service is exported, even if its routes are not compiled yet.
    pub(super) fn is_wanted(&self, name: &ServiceName) -> bool {
        self.context.services.get(name).is_some_and(is_exported)
    }
}

fn builder_of(name: ServiceName) -> impl Fn(&Context) + Send + Sync + 'static {
    move |context| {
        if let Some(requested) = requested_export(context, &name) {
            context.graph.output(requested);
        }
    }
}

/// Builds the export of a service, if it is exported.
fn requested_export(context: &Context, name: &ServiceName) -> Option<RequestedExport> {
    let Context { cluster, labels, .. } = context;
    let config = context.configs().get(name)?;
    let service = context.services().get(name)?;
    let requested = service.export.as_ref()?;

    let routing = &config::exported_routing(cluster, &|name| context.services().get(name), name, config);
    let network = context.network();
    Some(RequestedExport {
        name: name.clone(),
        export: build::export(ExportInputs { cluster, labels, network, name, service, requested, config, routing }),
        created_at: requested.created_at,
        has_global_addresses: requested.has_global_addresses,
    })
}
