//! Runs all checks of one cluster.

use super::excerpt::Gaps;
use super::exported_routing::{self, Hashing};
use super::findings::Findings;
use super::{
    aliases, calls, captures, entries, gateways, hidden_hosts, hosts, http_only_rules, istio_differences, mtls,
    objects, references, rules, selectors, unmeshed_exports,
};
use crate::compile::compile_resolved;
use crate::finding::Finding;
use crate::resolve::Resolved;
use crate::resolve::input::Input;

/// All findings about the manifests of one cluster, sorted, including those of compilation.
pub(super) fn run(input: &Input<'_>, gaps: &Gaps) -> Vec<Finding> {
    run_in_mesh(input, gaps).0
}

/// The same, with what the checks between clusters need of the compiled configuration.
pub(super) fn run_in_mesh(input: &Input<'_>, gaps: &Gaps) -> (Vec<Finding>, Hashing) {
    let resolved = &Resolved::new(input);
    let compiled = compile_resolved(resolved);
    let routes: Vec<_> = resolved.routes().collect();
    let mut found = Findings::default();
    references::check(resolved, &routes, &mut found);
    calls::check(resolved, &mut found);
    super::access_differences::check(resolved, &compiled, &mut found);
    aliases::check(resolved, &mut found);
    hosts::check(resolved, &routes, &mut found);
    rules::check(&resolved.manifests, &mut found);
    selectors::check(resolved, gaps, &mut found);
    objects::check(resolved, gaps, &mut found);
    captures::check(resolved, &routes, &mut found);
    entries::check(resolved, &mut found);
    gateways::check(resolved, gaps, &compiled, &mut found);
    hidden_hosts::check(&compiled, &mut found);
    http_only_rules::check(resolved, &compiled, &mut found);
    istio_differences::check(resolved, &routes, &compiled, &mut found);
    mtls::check(resolved, &compiled, &mut found);
    unmeshed_exports::check(input.local, &mut found);
    let hashing = exported_routing::check(input, &compiled, &mut found);
    found.0.extend(compiled.findings);
    gaps.excuse(input.manifests, &mut found.0);
    found.0.sort();
    found.0.dedup();
    (found.0, hashing)
}
