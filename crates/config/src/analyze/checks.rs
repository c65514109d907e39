//! The checks of each subject.

use federation_crds::Manifest;

use super::excerpt::Gaps;
use super::findings::Findings;
use super::{
    access_differences, aliases, calls, captures, credentials, entries, exported_routing, gateways, hidden_hosts,
    hosts, http_only_rules, identities, istio_differences, mtls, namesakes, objects, references, rules, selectors,
    unmeshed_exports,
};
use crate::compile::steps::{ENTRIES, SERVICES};
use crate::compile::workload::LISTENERS;
use crate::resolve::Resolved;
use crate::resolve::gateways::Gateways;
use crate::resolve::routes::Route;
use crate::resolve::stage::Subject;

pub(super) fn run(resolved: &Resolved<'_>, subject: &Subject, gaps: &Gaps) {
    let mut findings = Findings::default();
    let found = &mut findings;
    match subject {
        Subject::Object(key) => resolved.object(key).into_iter().for_each(|it| object(resolved, it, gaps, found)),
        Subject::Service(name) => {
            let config = SERVICES.get(&resolved.graph, name).unwrap_or_default();
            istio_differences::hiding_rules(&config, found);
            mtls::check_service(resolved, name, &config, found);
            if resolved.imported().contains_key(name) {
                namesakes::check(resolved, name, found);
            }
            if resolved.services().get(name).is_some_and(|it| it.is_exported) {
                unmeshed_exports::check(resolved, name, &config, found);
                exported_routing::check(resolved, name, &config, found);
            }
        }
        Subject::Entries => {
            let entries = ENTRIES.get(&resolved.graph, &()).unwrap_or_default();
            entries.services.values().for_each(|it| istio_differences::hiding_rules(&it.config, found));
            mtls::entries_without_identity(&entries, found);
        }
        Subject::Gateways => {
            let all = Gateways::of(resolved);
            selectors::check_gateways(resolved, &all, gaps, found);
            gateways::shared_certificates(&all, found);
            credentials::note(resolved, credentials::of_gateway_api(resolved));
            for pod in all.running() {
                let Some(gateway) = LISTENERS.get(&resolved.graph, pod) else { continue };
                gateways::unverified_claims(resolved, gaps, (pod, &gateway), found);
                hidden_hosts::check(&gateway, found);
            }
        }
        Subject::Mesh => mtls::identities(resolved, found),
        Subject::Workload(_) => {}
    }
    resolved.report(findings.0);
}

fn object(resolved: &Resolved<'_>, manifest: &Manifest, gaps: &Gaps, found: &mut Findings) {
    aliases::check(resolved, manifest, found);
    objects::check(resolved, manifest, gaps, found);
    references::destination_rule(resolved, manifest, found);
    captures::check_entry(resolved, manifest, found);
    entries::check(resolved, manifest, found);
    identities::check(resolved, manifest, found);
    istio_differences::check_object(resolved, manifest, found);
    credentials::note(resolved, credentials::of_object(resolved, manifest));
    if let Some(route) = &Route::of(resolved, manifest) {
        references::check_route(resolved, route, found);
        hosts::check(resolved, route, found);
        rules::check(route, found);
        captures::check_route(resolved, route, found);
        gateways::bypassed_subsets(resolved, route, found);
        istio_differences::check_route(resolved, route, found);
    }
    if let Some(policy) = &resolved.policy(&manifest.key()) {
        calls::check(resolved, policy, found);
        access_differences::check(resolved, policy, found);
        selectors::check_policy(resolved, policy, gaps, found);
        http_only_rules::check(resolved, policy, found);
    }
}
