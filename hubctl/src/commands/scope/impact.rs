//! What a scope stops. Pure.

use std::collections::BTreeMap;

use admin_api::live::{EdgeKey, Observer};
use anyhow::Result;
use mesh::model::{ClusterName, Scope, is_marker};
use serde::Serialize;

use crate::live::Measured;
use crate::output::{self, Table, note};

#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Impact {
    withdrawn_exports: Vec<String>,
    denied_calls: Vec<DeniedCalls>,
    /// The other members whose traffic is not known.
    pub(super) uncovered: Vec<String>,
}

#[derive(Debug, Serialize)]
struct DeniedCalls {
    caller: String,
    service: String,
    calls: u64,
    /// The list that lacks an entry.
    outside: &'static str,
}

impl Impact {
    pub(super) fn on_exports(scope: &Scope, mut exports: Vec<String>) -> Self {
        exports.retain(|name| !is_marker(name) && !scope.may_export.covers(name));
        Self { withdrawn_exports: exports, ..Self::default() }
    }

    pub(super) fn add_calls(&mut self, member: &ClusterName, scope: &Scope, measured: &Measured) {
        let mut counts = BTreeMap::new();
        for report in &measured.reports {
            let Some(outside) = violated_list(member.as_str(), scope, &report.edge) else { continue };
            let EdgeKey { source, destination, service, observer, .. } = &report.edge;
            let (reporter, other) =
                if *observer == Observer::Client { (source, destination) } else { (destination, source) };
            // The member's own reports count only where the other end has none.
            if reporter.cluster == member.as_str() && !self.uncovered.contains(&other.cluster) {
                continue;
            }
            let caller = format!("{}/{}/{}", source.cluster, source.namespace, source.workload);
            let count: &mut u64 =
                counts.entry((caller, format!("{}/{service}", destination.cluster), outside)).or_default();
            *count = count.saturating_add(report.counts.attempts());
        }
        let row = |((caller, service, outside), calls)| DeniedCalls { caller, service, calls, outside };
        self.denied_calls = counts.into_iter().map(row).collect();
    }

    pub(super) fn print(&self, is_dry_run: bool) -> Result<()> {
        let verb = if is_dry_run { "would be" } else { "is" };
        for export in &self.withdrawn_exports {
            output::text(&format!("the export {export} {verb} withdrawn\n"))?;
        }
        if !is_dry_run {
            return Ok(());
        }
        let mut table = Table::new(&["CALLER", "SERVICE", "CALLS IN 15 MIN", "OUTSIDE"]);
        for DeniedCalls { caller, service, calls, outside } in &self.denied_calls {
            table.row([caller.clone(), service.clone(), calls.to_string(), (*outside).to_owned()]);
        }
        if self.denied_calls.is_empty() {
            note("no known call of the last 15 minutes would be denied");
        } else {
            output::text(&table.render())?;
        }
        if !self.uncovered.is_empty() {
            note(&format!(
                "warning: calls with these members are not known: {}",
                super::enforcement::some_of(&self.uncovered)
            ));
        }
        note("nothing was changed");
        Ok(())
    }
}

fn violated_list(member: &str, scope: &Scope, edge: &EdgeKey) -> Option<&'static str> {
    let EdgeKey { source, destination, service, observer, .. } = edge;
    let lacks = |is_allowed: bool, list| (!is_allowed).then_some(list);
    match (observer, source.cluster == member, destination.cluster == member) {
        (Observer::Client | Observer::Server, false, true) => lacks(scope.peers.covers(&source.cluster), "peers")
            .or(lacks(scope.may_export.covers(service), "may-export")),
        (Observer::Client | Observer::Server, true, false) => {
            // Reports name workloads, and not their service accounts.
            let names_accounts = scope.may_call_as.entries().any(|it| it.split('/').next() == Some(&source.namespace));
            let list = if names_accounts { "may-call-as, depending on its service account" } else { "may-call-as" };
            lacks(scope.peers.covers(&destination.cluster), "peers")
                .or(lacks(scope.may_import.covers(service), "may-import"))
                .or(lacks(scope.may_call_as.covers(&source.namespace), list))
        }
        _ => None,
    }
}
