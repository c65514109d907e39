//! The conditions of routes, and their precedence.

use std::collections::BTreeMap;

use federation_crds::gateway_api::{GrpcRouteMatch, HttpRouteMatch, MethodMatch, ValueMatch};
use mesh::model::{HostPattern, HttpMatch, PathNormalization, Pattern, StringMatch};
use mesh::request::normalize_path;

use super::problem::Problem;

const METHODS: [&str; 9] = ["GET", "HEAD", "POST", "PUT", "DELETE", "CONNECT", "OPTIONS", "TRACE", "PATCH"];
const VALUE_TYPES: [&str; 2] = ["Exact", "RegularExpression"];

/// The precedence of a match: of two that a request meets, the one with the greater numbers wins.
pub(super) type Rank = [usize; 5];

/// The first number of an HTTP rank. The API leaves the place of expressions open; they come last, as in Istio.
const EXACT: usize = 2;
pub(super) const PREFIX: usize = 1;
pub(super) const EXPRESSION: usize = 0;

/// The match of an HTTP rule that has none.
pub(super) fn every_request() -> (Rank, HttpMatch) {
    ([PREFIX, 0, 0, 0, 0], HttpMatch { uri: Some(StringMatch::Segments(String::new())), ..HttpMatch::default() })
}

/// A gRPC match without a method, ranked by its number of headers.
pub(super) fn every_call(headers: usize) -> (Rank, HttpMatch) {
    ([0, 0, headers, 0, 0], every_request().1)
}

/// Puts a gRPC match after the HTTP matches for an exact path or a prefix other than `/`, and before all others. A client
/// chooses its content type, and must not avoid the filters of such a path that way.
pub(super) fn among_http_rules([service, method, headers, ..]: Rank) -> Rank {
    // The third number of an HTTP rank is 0 or 1.
    [PREFIX, 0, 2 + service, method, headers]
}

/// Puts a gRPC match after all HTTP matches.
pub(super) fn after_http_rules([service, method, headers, ..]: Rank) -> Rank {
    [EXPRESSION, 0, service, method, headers]
}

pub(super) fn is_prefix(condition: &HttpMatch) -> bool {
    matches!(condition.uri, Some(StringMatch::Segments(_)))
}

pub(super) fn http(spec: &HttpRouteMatch, path: &str) -> Result<(Rank, HttpMatch), Problem> {
    let value = spec.path.as_ref().and_then(|it| it.value.as_deref()).unwrap_or("/");
    let of_value = format!("{path}.path.value");
    let (class, uri) = match spec.path.as_ref().and_then(|it| it.kind.as_deref()).unwrap_or("PathPrefix") {
        "PathPrefix" => {
            (PREFIX, StringMatch::Segments(request_path(value, &of_value)?.trim_end_matches('/').to_owned()))
        }
        "Exact" => (EXACT, StringMatch::Exact(request_path(value, &of_value)?)),
        "RegularExpression" => (EXPRESSION, expression(value, &of_value)?),
        other => {
            return Err(Problem::unknown_word(
                format!("{path}.path.type"),
                other,
                &["PathPrefix", "Exact", "RegularExpression"],
            ));
        }
    };
    if let Some(method) = spec.method.as_deref().filter(|method| !METHODS.contains(method)) {
        return Err(Problem::unknown_word(format!("{path}.method"), method, &METHODS));
    }
    let length = if let StringMatch::Segments(prefix) = &uri { prefix.len() } else { value.len() };
    let query_params = values(&spec.query_params, &format!("{path}.queryParams"), str::to_owned)?;
    let (headers, condition) = with_headers(&spec.headers, path)?;
    let rank = [class, length, spec.method.iter().count(), headers, query_params.len()];
    Ok((
        rank,
        HttpMatch { uri: Some(uri), method: spec.method.clone().map(StringMatch::Exact), query_params, ..condition },
    ))
}

pub(super) fn grpc(spec: &GrpcRouteMatch, path: &str) -> Result<(Rank, HttpMatch), Problem> {
    let (headers, condition) = with_headers(&spec.headers, path)?;
    let Some(MethodMatch { kind, service, method }) = &spec.method else {
        let (rank, HttpMatch { uri, .. }) = every_call(headers);
        return Ok((rank, HttpMatch { uri, ..condition }));
    };
    let [service, method] = [service, method].map(|it| it.as_deref().unwrap_or_default());
    let path = format!("{path}.method");
    let uri = match (kind.as_deref().unwrap_or("Exact"), service.trim_start_matches('.'), method) {
        ("Exact", "", "") => StringMatch::Segments(String::new()),
        ("Exact", "", method) => StringMatch::Suffix(format!("/{method}")),
        ("Exact", service, "") => StringMatch::Prefix(format!("/{service}/")),
        ("Exact", service, method) => StringMatch::Exact(format!("/{service}/{method}")),
        ("RegularExpression", ..) => {
            let [service, method] = [service, method].map(|part| if part.is_empty() { "[^/]+" } else { part });
            // Each part must be valid alone, or it could close the other's group.
            [service, method].into_iter().try_for_each(|part| expression(part, &path).map(drop))?;
            let [service, method] = [service, method].map(without_anchors);
            expression(&format!("/(?:{service})/(?:{method})"), &path)?
        }
        (other, ..) => return Err(Problem::unknown_word(format!("{path}.type"), other, &VALUE_TYPES)),
    };
    Ok(([service.len(), method.len(), headers, 0, 0], HttpMatch { uri: Some(uri), ..condition }))
}

/// An expression always matches a whole name, and its anchors would not match inside a path.
fn without_anchors(expression: &str) -> &str {
    let rest = expression.strip_prefix('^').unwrap_or(expression);
    rest.strip_suffix('$').filter(|rest| !rest.ends_with('\\')).unwrap_or(rest)
}

/// The number of conditions on headers, and a match with them.
fn with_headers(headers: &[ValueMatch], path: &str) -> Result<(usize, HttpMatch), Problem> {
    let path = format!("{path}.headers");
    headers
        .iter()
        .enumerate()
        .try_for_each(|(index, it)| header_name(&it.name, &format!("{path}[{index}].name")).map(drop))?;
    let all = values(headers, &path, str::to_ascii_lowercase)?;
    let count = all.len();
    let (literal_headers, headers) =
        all.into_iter().partition(|(name, _)| HttpMatch::IGNORED_HEADERS.contains(&name.as_str()));
    Ok((count, HttpMatch { headers, literal_headers, ..HttpMatch::default() }))
}

/// Of several conditions on one name, only the first counts.
fn values(
    written: &[ValueMatch],
    path: &str,
    key: fn(&str) -> String,
) -> Result<BTreeMap<String, StringMatch>, Problem> {
    let mut conditions = BTreeMap::new();
    for (index, ValueMatch { kind, name, value }) in written.iter().enumerate() {
        let condition = match kind.as_deref().unwrap_or("Exact") {
            "Exact" => StringMatch::Exact(value.clone()),
            "RegularExpression" => expression(value, &format!("{path}[{index}].value"))?,
            other => return Err(Problem::unknown_word(format!("{path}[{index}].type"), other, &VALUE_TYPES)),
        };
        conditions.entry(key(name)).or_insert(condition);
    }
    Ok(conditions)
}

pub(super) fn expression(source: &str, path: &str) -> Result<StringMatch, Problem> {
    let invalid =
        |error: mesh::model::PatternError| Problem::unsupported(path, error.to_string(), "use the syntax of RE2");
    Pattern::new(source).map(StringMatch::Regex).map_err(invalid)
}

/// A path as it is in requests, which are normalized before they are matched. The CRDs reject the same parts.
fn request_path(text: &str, path: &str) -> Result<String, Problem> {
    let ended = format!("{}/", absolute_path(text, path)?.strip_suffix('/').unwrap_or(text));
    let is_plain = !["//", "/./", "/../", "%2f", "%2F"].iter().any(|part| ended.contains(part));
    let normal = normalize_path(text, PathNormalization::Base).filter(|_| is_plain);
    normal.map(Into::into).ok_or_else(|| {
        let hint = "leave out empty segments, the segments . and .., and %2F; write % as %25";
        Problem::unsupported(path, format!("{text:?} is not a normalized path"), hint)
    })
}

pub(super) fn absolute_path<'a>(text: &'a str, path: &str) -> Result<&'a str, Problem> {
    let is_valid =
        text.starts_with('/') && text.bytes().all(|byte| byte.is_ascii_graphic() && !b"?#\"<>\\`".contains(&byte));
    let hint = "start with /, leave out the query, and percent-encode other characters";
    is_valid.then_some(text).ok_or_else(|| Problem::unsupported(path, format!("{text:?} is not a path"), hint))
}

/// In lower case.
pub(super) fn header_name(text: &str, path: &str) -> Result<String, Problem> {
    let is_valid =
        !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&byte));
    let invalid =
        || Problem::unsupported(path, format!("{text:?} is not a header name"), "use only the name, without a colon");
    is_valid.then(|| text.to_ascii_lowercase()).ok_or_else(invalid)
}

/// A host name, or a wildcard that is a whole label.
pub(super) fn hostname(text: &str, path: &str) -> Result<HostPattern, Problem> {
    let is_allowed =
        !text.strip_prefix("*.").unwrap_or(text).contains('*') && text.parse::<std::net::IpAddr>().is_err();
    text.parse().ok().filter(|_| is_allowed).ok_or_else(|| {
        let hint = "use a name such as shop.example.com or *.example.com, without a port; omit it to match every host";
        Problem::unsupported(path, format!("{text:?} is not a host name"), hint)
    })
}
