//! What a change of routes does to the result of [`compile`](crate::compile()), without compiling it all (ADR 29).
//!
//! Only new and changed routes are compiled. All routes are then attached again, because one route can take precedence
//! over another, or the room for it. The steps that read no route are skipped.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::sync::Arc;

use mesh::CollectTree as _;
use mesh::model::{ServiceConfig, ServiceName, WorkloadConfig, changed_keys};

use crate::compile::compiled::Compiled;
use crate::compile::{RouteMemo, compile_remembering, compile_routes};
use crate::finding::{Finding, codes};
use crate::gateway_status::Status;
use crate::inventory::is_route;
use crate::object::key_of;
use crate::resolve::Resolved;
use crate::resolve::input::Input;

/// Follows the routes of a cluster for as long as its other objects stay the same.
#[derive(Debug, Default)]
pub struct RouteCompiler {
    memo: RouteMemo,
    /// The result of the steps that read routes, from the previous update.
    last: Option<Compiled>,
}

/// The difference that a change of routes makes.
#[derive(Debug)]
pub struct RouteUpdate {
    /// Only the listeners of their gateways count.
    workloads: BTreeMap<String, WorkloadConfig>,
    /// The services whose routes changed, with nothing but their routes.
    services: BTreeMap<ServiceName, ServiceConfig>,
    status: Arc<Status>,
    /// The findings of the steps that read routes, before and after. Sorted.
    findings: [Vec<Finding>; 2],
}

impl RouteCompiler {
    /// Compiles everything, like [`compile`](crate::compile()).
    pub fn start(input: &Input<'_>) -> (Self, Compiled) {
        let mut memo = RouteMemo::default();
        let compiled = compile_remembering(&Resolved::new(input), &mut memo);
        (Self { memo, last: None }, compiled)
    }

    /// Compiles a change between two inputs that differ only in routes. Of the workloads, they need only those that run
    /// Gateways.
    ///
    /// `None` if other steps depend on the change: it concerns a host outside the cluster's services, or a gateway needs
    /// other Secrets. Everything must then be compiled.
    pub fn update(&mut self, before: &Input<'_>, after: &Input<'_>) -> Option<RouteUpdate> {
        let before = self.last.take().unwrap_or_else(|| compile_routes(&Resolved::new(before), &mut self.memo));
        let mut after = compile_routes(&Resolved::new(after), &mut self.memo);
        if before.entries != after.entries || before.secrets != after.secrets {
            return None;
        }
        // Whole listeners may be left out then, and policies depend on which there are.
        if before
            .findings
            .iter()
            .chain(&after.findings)
            .any(|it| it.code == codes::TOO_LARGE && key_of(&it.object).is_some_and(|it| !is_route(it.kind)))
        {
            return None;
        }
        let routes_of = |name: &ServiceName| (name.clone(), after.services.get(name).cloned().unwrap_or_default());
        let update = RouteUpdate {
            services: changed_keys(&before.services, &after.services).into_iter().map(routes_of).collect_tree(),
            workloads: take(&mut after.workloads),
            status: take(&mut after.gateway_api),
            findings: [before.findings, after.findings.clone()],
        };
        self.last = Some(after);
        Some(update)
    }
}

impl RouteUpdate {
    /// Updates the result of a compilation of everything. Returns the services whose configuration changed.
    pub fn apply(self, whole: &mut Compiled) -> BTreeSet<ServiceName> {
        for (key, config) in self.workloads {
            let known = whole.workloads.get_mut(&key).and_then(|known| known.gateway.as_mut());
            if let Some((known, gateway)) = known.zip(config.gateway) {
                (known.listeners, known.udp_listeners) = (gateway.listeners, gateway.udp_listeners);
            }
        }
        let names = self.services.keys().cloned().collect_tree();
        for (name, ServiceConfig { routes, clusterset_routes, attached, .. }) in self.services {
            let known = whole.services.remove(&name).unwrap_or_default();
            let config = ServiceConfig { routes, clusterset_routes, attached, ..known };
            whole.services.extend((config != ServiceConfig::default()).then_some((name, config)));
        }
        let [before, after] = self.findings;
        whole.findings.retain(|it| before.binary_search(it).is_err() || after.binary_search(it).is_ok());
        // A finding that both have may be due to the workloads that were left out.
        whole.findings.extend(after.into_iter().filter(|it| before.binary_search(it).is_err()));
        whole.findings.sort();
        whole.findings.dedup();
        whole.gateway_api = self.status;
        names
    }
}
