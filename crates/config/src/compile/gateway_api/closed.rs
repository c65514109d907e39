//! Which requests an invalid match or host name may have meant. If their rule restricts them, they get 500.
//!
//! The result keeps what is certain, so that a typo closes little of a host that teams share. It has no regular expression.

use federation_crds::gateway_api::{GrpcRouteMatch, HttpRouteMatch, MethodMatch, ValueMatch};
use mesh::model::{HostPattern, HttpMatch, StringMatch};

use super::matches::{self, EXPRESSION, PREFIX, Rank};
use crate::compile::widen::{is_plain, literal_start};

/// An expression comes after all prefixes. With `has_login` it ranks as its literal start, so that no catch-all hides the
/// mistake.
pub(super) fn widen_http(spec: &HttpRouteMatch, has_login: bool) -> (Rank, HttpMatch) {
    let nothing = HttpRouteMatch { path: None, method: None, headers: Vec::new(), query_params: Vec::new() };
    let compile = |part: HttpRouteMatch| matches::http(&part, "").ok();
    let value = spec.path.as_ref().and_then(|it| it.value.as_deref()).unwrap_or("/");
    let is_expression = spec.path.as_ref().is_some_and(|it| it.kind.as_deref() == Some("RegularExpression"));
    let (class, length, uri) = if is_expression {
        let unescaped = value.replace("\\/", "/");
        let start = literal_start(&unescaped);
        let (class, length) =
            if has_login { (PREFIX, start.trim_end_matches('/').len()) } else { (EXPRESSION, value.len()) };
        (class, length, Some(StringMatch::Prefix(start.to_owned())))
    } else if let Some(([class, length, ..], valid)) =
        compile(HttpRouteMatch { path: spec.path.clone(), ..nothing.clone() })
    {
        (class, length, valid.uri)
    } else {
        let start = plain_segments(value);
        (PREFIX, start.len(), Some(StringMatch::Segments(start)))
    };
    let method =
        compile(HttpRouteMatch { method: spec.method.clone(), ..nothing.clone() }).and_then(|(_, it)| it.method);
    let values = HttpRouteMatch { headers: exact(&spec.headers), query_params: exact(&spec.query_params), ..nothing };
    let values = compile(values).map(|(_, it)| it).unwrap_or_default();
    // The last number wins a tie with an older route.
    let rank = [class, length, spec.method.iter().count(), spec.headers.len(), usize::MAX];
    (rank, HttpMatch { uri, method, ..values })
}

/// The rank is that of the written names, so that an open rule for the whole service does not win.
pub(super) fn widen_grpc(spec: &GrpcRouteMatch) -> (Rank, HttpMatch) {
    let names = spec.method.as_ref().map(|it| [it.service.clone(), it.method.clone()]).unwrap_or_default();
    let lengths = names.each_ref().map(|name| name.as_ref().map_or(0, String::len));
    let is_literal = |name: &String| name.chars().all(|it| it.is_ascii_alphanumeric() || "._".contains(it));
    let [service, method] = names.map(|name| name.map(|it| it.replace("\\.", ".")).filter(is_literal));
    let certain =
        GrpcRouteMatch { method: Some(MethodMatch { kind: None, service, method }), headers: exact(&spec.headers) };
    let (_, condition) = matches::grpc(&certain, "").unwrap_or_else(|_| matches::every_call(0));
    ([lengths[0], lengths[1], spec.headers.len() + 1, 0, 0], condition)
}

/// The host names without a scheme, port, path or misplaced punctuation. One that is still invalid is left out.
pub(super) fn hosts(written: &[String]) -> Vec<HostPattern> {
    let repair = |text: &String| {
        let authority = text.trim().rsplit("://").next().unwrap_or_default();
        let name = authority.split([':', '/']).next().unwrap_or_default();
        let labels = Vec::from_iter(name.split(['.', ',', ' ']).filter(|label| !label.is_empty())).join(".");
        let name =
            labels.rsplit_once('*').map_or(labels.clone(), |(_, rest)| format!("*.{}", rest.trim_start_matches('.')));
        matches::hostname(&name, "").ok()
    };
    if written.is_empty() { vec![HostPattern::any()] } else { written.iter().filter_map(repair).collect() }
}

fn is_exact(kind: Option<&str>) -> bool {
    kind.is_none_or(|kind| kind == "Exact")
}

/// The conditions that are valid and compare a whole value. Of several on one name, only the first counts.
fn exact(all: &[ValueMatch]) -> Vec<ValueMatch> {
    let mut seen = std::collections::BTreeSet::new();
    let first = all.iter().filter(|it| matches::header_name(&it.name, "").is_ok_and(|name| seen.insert(name)));
    first.filter(|it| is_exact(it.kind.as_deref())).cloned().collect()
}

/// The segments of a path before the first one that is in doubt.
fn plain_segments(path: &str) -> String {
    let path = path.trim().split(['?', '#']).next().filter(|it| !it.contains("..") && !it.contains("://"));
    let segments = path.unwrap_or_default().split('/').filter(|it| !["", "."].contains(it));
    segments
        .take_while(|it| it.chars().all(|letter| is_plain(letter) || ".:@,=+".contains(letter)))
        .flat_map(|it| ["/", it])
        .collect()
}
