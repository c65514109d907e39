//! HTTPRoutes and GRPCRoutes for one host. The API allows that, but defines no order between their rules.

use std::borrow::Cow;
use std::sync::Arc;

use federation_crds::Kind;
use mesh::model::{HttpRule, StringMatch};

use super::matches::{after_http_rules, among_http_rules};
use super::rules::{RankedRule, Rules};

const CONTENT_TYPE: &str = "content-type";

/// The routes of a host, with ranks that can be compared. If there are both kinds, GRPCRoutes get only gRPC calls.
pub(super) fn comparable(routes: &[Rules]) -> Cow<'_, [Rules]> {
    let is_grpc = |it: &RankedRule| it.rule.origin.object.kind == Kind::GrpcRoute.as_str();
    let first_rules = || routes.iter().filter_map(|it| it.requests.first());
    if first_rules().all(is_grpc) || !first_rules().any(is_grpc) {
        return routes.into();
    }
    let has_login = routes.iter().flat_map(|it| it.requests.iter()).any(is_login_for_any_path);
    let rule = |it: &RankedRule| if is_grpc(it) { for_calls_only(it, has_login) } else { it.clone() };
    routes.iter().map(|it| Rules { requests: it.requests.iter().map(rule).collect(), ..it.clone() }).collect()
}

/// Whether a rule has a login, and would come after the GRPCRoutes.
fn is_login_for_any_path(ranked: &RankedRule) -> bool {
    ranked.has_login && ranked.rank < among_http_rules([0; 5])
}

fn for_calls_only(ranked: &RankedRule, host_has_login: bool) -> RankedRule {
    let mut rule = HttpRule::clone(&ranked.rule);
    for condition in rule.matches.iter_mut().filter(|it| !it.headers.contains_key(CONTENT_TYPE)) {
        condition.headers.insert(CONTENT_TYPE.to_owned(), StringMatch::Prefix("application/grpc".to_owned()));
        // gRPC-Web is plain HTTP, which a server for browsers handles.
        condition.without_headers.insert(CONTENT_TYPE.to_owned(), StringMatch::Prefix("application/grpc-".to_owned()));
    }
    let names_service =
        rule.matches.iter().all(|it| matches!(it.uri, Some(StringMatch::Prefix(_) | StringMatch::Exact(_))));
    // Any other match would let a client reach the site's paths without the login, by choosing its content type.
    let rank =
        if host_has_login && !names_service { after_http_rules(ranked.rank) } else { among_http_rules(ranked.rank) };
    RankedRule { rank, rule: Arc::new(rule), has_login: false }
}
