//! What remains of a stored VirtualService whose regular expressions are too costly. Resolution reports it.

use std::borrow::Cow;

use federation_crds::istio::virtual_service::{
    HttpDirectResponse, HttpMatchRequest, HttpRoute, StringMatch, VirtualServiceSpec,
};

use crate::compile::widen::remove_expressions;

/// The HTTP rules with their positions. The costly ones lose their expressions. `root` is the rule that delegates to them.
pub(super) fn affordable<'a>(
    spec: &'a VirtualServiceSpec,
    root: Option<&HttpRoute>,
) -> impl Iterator<Item = (usize, Cow<'a, HttpRoute>)> + use<'a> {
    let costly = spec.costly_rules();
    let inherits_scheme = root.is_some_and(|root| root.matches.iter().any(|it| it.scheme.is_some()));
    spec.http.iter().enumerate().map(move |(index, rule)| match costly.binary_search(&index) {
        Ok(_) => (index, Cow::Owned(reduce(rule.clone(), inherits_scheme))),
        Err(_) => (index, Cow::Borrowed(rule)),
    })
}

/// The rule answers 500 for all requests that it may have meant: even one that routes may lead to a login.
fn reduce(mut rule: HttpRoute, inherits_scheme: bool) -> HttpRoute {
    let mut fails = rule.rewrite.as_ref().is_some_and(|it| it.uri_regex_rewrite.is_some());
    for condition in &mut rule.matches {
        let is_widened = widen(condition);
        fails |= is_widened;
        if is_widened && !inherits_scheme {
            // Every request meets this. Without any condition, a gateway would prefer the rules of other objects.
            condition.scheme.get_or_insert(StringMatch { prefix: Some("http".to_owned()), ..StringMatch::default() });
        }
    }
    if fails {
        let direct_response = Some(HttpDirectResponse { status: 500, body: None });
        return HttpRoute { name: rule.name, matches: rule.matches, direct_response, ..HttpRoute::default() };
    }
    if let Some(cors) = &mut rule.cors_policy {
        cors.allow_origins.retain(|it| it.regex.is_none());
    }
    rule
}

fn widen(condition: &mut HttpMatchRequest) -> bool {
    let HttpMatchRequest { uri, scheme, method, authority, headers, without_headers, query_params, .. } = condition;
    remove_expressions(uri, &mut [scheme, method, authority], [headers, without_headers, query_params])
}
