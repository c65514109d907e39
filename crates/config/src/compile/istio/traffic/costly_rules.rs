//! What remains of a stored VirtualService whose regular expressions are too costly. Resolution reports it.

use std::borrow::Cow;

use federation_crds::istio::virtual_service::{HttpDirectResponse, HttpMatchRequest, HttpRoute, VirtualServiceSpec};

use crate::compile::widen::remove_expressions;

/// The HTTP rules with their positions. The costly ones lose their expressions.
pub(super) fn affordable(spec: &VirtualServiceSpec) -> impl Iterator<Item = (usize, Cow<'_, HttpRoute>)> {
    let costly = spec.costly_rules();
    spec.http.iter().enumerate().filter_map(move |(index, rule)| {
        Some((
            index,
            if costly.binary_search(&index).is_err() { Cow::Borrowed(rule) } else { Cow::Owned(reduce(rule.clone())?) },
        ))
    })
}

/// The rule answers 500 for all requests that it may have meant: even one that routes may lead to a login. But that does not
/// justify failing every path.
fn reduce(mut rule: HttpRoute) -> Option<HttpRoute> {
    let mut fails = rule.rewrite.as_ref().is_some_and(|it| it.uri_regex_rewrite.is_some());
    if rule.route.is_empty() || rule.fault.as_ref().is_some_and(|it| it.abort.is_some()) {
        rule.matches.iter_mut().for_each(|it| fails |= widen(it));
    } else if !rule.matches.is_empty() {
        rule.matches.retain_mut(|it| {
            let is_widened = widen(it);
            let has_path = it.uri.iter().flat_map(|uri| uri.exact.iter().chain(&uri.prefix)).any(|path| path.len() > 1);
            fails |= is_widened && has_path;
            has_path || !is_widened
        });
        rule.matches.first()?;
    }
    if fails {
        let direct_response = Some(HttpDirectResponse { status: 500, body: None });
        return Some(HttpRoute { name: rule.name, matches: rule.matches, direct_response, ..HttpRoute::default() });
    }
    if let Some(cors) = &mut rule.cors_policy {
        cors.allow_origins.retain(|it| it.regex.is_none());
    }
    Some(rule)
}

fn widen(condition: &mut HttpMatchRequest) -> bool {
    let HttpMatchRequest { uri, scheme, method, authority, headers, without_headers, query_params, .. } = condition;
    remove_expressions(uri, &mut [scheme, method, authority], [headers, without_headers, query_params])
}
