//! The filters of rules and backends.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use federation_crds::gateway_api::{
    Cors, Filter, Header, HeaderModifier, PathModifier, RequestMirror, RequestRedirect, UrlRewrite,
};
use mesh::model::{
    CorsPolicy, FractionalPercent, HeaderEdits, HttpAction, HttpRule, Mirror, Redirect, RedirectPort, Rewrite,
    StringMatch, WeightedDestination,
};

use super::backends::Backends;
use super::external_auth;
use super::matches::{absolute_path, expression, header_name, hostname};
use super::problem::{Problem, number};

/// The first three also apply to a GRPCRoute, and the first two to its backends.
const TYPES: [&str; 7] = [
    "RequestHeaderModifier",
    "ResponseHeaderModifier",
    "RequestMirror",
    "RequestRedirect",
    "URLRewrite",
    "CORS",
    "ExternalAuth",
];

const HTTP_BACKEND_TYPES: [&str; 3] = ["RequestHeaderModifier", "ResponseHeaderModifier", "URLRewrite"];

/// The kind of rule in which filters are written.
#[derive(Clone, Copy)]
pub(super) enum Place {
    HttpRule { has_only_prefixes: bool },
    GrpcRule,
}

impl Place {
    fn has_only_prefixes(self) -> bool {
        matches!(self, Self::HttpRule { has_only_prefixes: true })
    }
}

/// A filter of a type that its place allows, with the settings of that type.
enum Typed<'a> {
    RequestHeaders(&'a HeaderModifier),
    ResponseHeaders(&'a HeaderModifier),
    Mirror(&'a RequestMirror),
    Redirect(&'a RequestRedirect),
    Rewrite(&'a UrlRewrite),
    Cors(&'a Cors),
    ExternalAuth(&'a serde_json::Value),
}

/// Each filter with the path of its settings.
fn typed<'a>(filters: &'a [Filter], allowed: &[&str], path: &str) -> Result<Vec<(Typed<'a>, String)>, Problem> {
    let mut seen = BTreeSet::new();
    let mut all = Vec::new();
    for (index, filter) in filters.iter().enumerate() {
        let kind = filter.kind.as_str();
        let path = format!("{path}.filters[{index}]");
        if kind == "ExtensionRef" {
            return Err(Problem::new(
                "InvalidKind",
                path,
                "Isthmus has no extension filters",
                "attach a policy to the Gateway instead",
            ));
        }
        let Some(position) = TYPES.iter().position(|it| *it == kind && allowed.contains(it)) else {
            return Err(Problem::unknown_word(format!("{path}.type"), kind, allowed));
        };
        if kind != "RequestMirror" && !seen.insert(kind) {
            return Err(Problem::new(
                "IncompatibleFilters",
                path,
                format!("{kind} is repeated"),
                "combine the two filters",
            ));
        }
        let mut settings = [
            ("requestHeaderModifier", filter.request_header_modifier.as_ref().map(Typed::RequestHeaders)),
            ("responseHeaderModifier", filter.response_header_modifier.as_ref().map(Typed::ResponseHeaders)),
            ("requestMirror", filter.request_mirror.as_ref().map(Typed::Mirror)),
            ("requestRedirect", filter.request_redirect.as_ref().map(Typed::Redirect)),
            ("urlRewrite", filter.url_rewrite.as_ref().map(Typed::Rewrite)),
            ("cors", filter.cors.as_ref().map(Typed::Cors)),
            ("externalAuth", filter.external_auth.as_ref().map(Typed::ExternalAuth)),
        ];
        let field = settings[position].0;
        let own = settings[position].1.take();
        let has_others = settings.iter().any(|(_, it)| it.is_some()) || filter.extension_ref.is_some();
        let message = format!("a filter of type {kind} must have {field}, and no other settings");
        let own = own
            .filter(|_| !has_others)
            .ok_or_else(|| Problem::unsupported(&path, message, "use one filter for each type"))?;
        all.push((own, format!("{path}.{field}")));
    }
    Ok(all)
}

/// Adds the filters of a rule to it.
pub(super) fn apply(
    filters: &[Filter],
    place: Place,
    path: &str,
    rule: &mut HttpRule,
    backends: &mut Backends<'_>,
) -> Result<(), Problem> {
    let has_only_prefixes = place.has_only_prefixes();
    let allowed = match place {
        Place::HttpRule { .. } => &TYPES[..],
        Place::GrpcRule => &TYPES[..3],
    };
    for (filter, path) in typed(filters, allowed, path)? {
        match filter {
            Typed::RequestHeaders(spec) => rule.headers.request = header_edits(spec, &path)?,
            Typed::ResponseHeaders(spec) => rule.headers.response = header_edits(spec, &path)?,
            Typed::Mirror(spec) => rule.mirrors.extend(mirror(spec, &path, backends)?),
            Typed::Redirect(spec) => rule.action = HttpAction::Redirect(redirect(spec, has_only_prefixes, &path)?),
            Typed::Rewrite(spec) => rule.rewrite = Some(rewrite(spec, place, &path)?),
            Typed::Cors(spec) => rule.cors = Some(cors(spec, &path)?),
            Typed::ExternalAuth(spec) => external_auth::apply(spec, &path, rule, backends)?,
        }
    }
    Ok(())
}

/// Adds the filters of a backend to it.
pub(super) fn apply_to_backend(
    filters: &[Filter],
    place: Place,
    path: &str,
    backend: &mut WeightedDestination,
) -> Result<(), Problem> {
    let allowed = match place {
        Place::HttpRule { .. } => &HTTP_BACKEND_TYPES[..],
        Place::GrpcRule => &TYPES[..2],
    };
    for (filter, path) in typed(filters, allowed, path)? {
        match filter {
            Typed::RequestHeaders(spec) => backend.headers.request = header_edits(spec, &path)?,
            Typed::ResponseHeaders(spec) => backend.headers.response = header_edits(spec, &path)?,
            Typed::Rewrite(spec) => backend.rewrite = Some(Box::new(rewrite(spec, place, &path)?)),
            Typed::Mirror(_) | Typed::Redirect(_) | Typed::Cors(_) | Typed::ExternalAuth(_) => {}
        }
    }
    Ok(())
}

fn rewrite(spec: &UrlRewrite, place: Place, path: &str) -> Result<Rewrite, Problem> {
    let [full_path, uri] = new_path(spec.path.as_ref(), absolute_path, place.has_only_prefixes(), path)?;
    Ok(Rewrite { uri, full_path, authority: exact_host(spec.hostname.as_ref(), path)?, regex: None })
}

fn header_edits(spec: &HeaderModifier, path: &str) -> Result<HeaderEdits, Problem> {
    let name = |text: &str, path: &str| {
        let name = header_name(text, path)?;
        // The owner of a route need not own the gateway, whose word other proxies take for the identity of a client.
        let is_identity = name.starts_with("x-isthmus-") || name == "x-forwarded-client-cert";
        if is_identity || ["content-length", "transfer-encoding"].contains(&name.as_str()) {
            return Err(Problem::unsupported(
                path,
                format!("only the proxies may change {name}"),
                "use another header",
            ));
        }
        Ok(name)
    };
    let values = |headers: &[Header], field: &str| {
        let mut values = BTreeMap::new();
        for (index, Header { name: text, value }) in headers.iter().enumerate() {
            let path = format!("{path}.{field}[{index}]");
            if value.contains(|character: char| character.is_ascii_control() && character != '\t') {
                return Err(Problem::unsupported(
                    path,
                    "the value has control characters",
                    "put the value on one line",
                ));
            }
            // Values are plain text, but proxies read `%NAME%` as a variable.
            values.entry(name(text, &path)?).or_insert_with(|| value.replace('%', "%%"));
        }
        Ok(values)
    };
    let remove = spec.remove.iter().enumerate().map(|(index, text)| name(text, &format!("{path}.remove[{index}]")));
    let remove = remove.collect::<Result<_, _>>()?;
    Ok(HeaderEdits { set: values(&spec.set, "set")?, add: values(&spec.add, "add")?, remove, ..HeaderEdits::default() })
}

fn mirror(spec: &RequestMirror, path: &str, backends: &mut Backends<'_>) -> Result<Option<Mirror>, Problem> {
    let percent = match (spec.percent, &spec.fraction) {
        (percent, None) => f64::from(percent.unwrap_or(100)),
        (None, Some(it)) => f64::from(it.numerator) * 100.0 / f64::from(it.denominator.unwrap_or(100)),
        (Some(_), Some(_)) => f64::NAN,
    };
    let invalid = || {
        Problem::unsupported(path, "the share is invalid", "set either percent or fraction, to at most all requests")
    };
    let share = FractionalPercent::of_percent(percent).ok_or_else(invalid)?;
    let destination = backends.mirror(&spec.backend_ref, &format!("{path}.backendRef"));
    Ok(destination.map(|destination| Mirror { destination, share, keeps_authority: true }))
}

fn redirect(spec: &RequestRedirect, has_only_prefixes: bool, path: &str) -> Result<Redirect, Problem> {
    if let Some(scheme) = spec.scheme.as_deref().filter(|scheme| !["http", "https"].contains(scheme)) {
        return Err(Problem::unknown_word(format!("{path}.scheme"), scheme, &["http", "https"]));
    }
    let code = spec.status_code.unwrap_or(302);
    let status = [301, 302, 303, 307, 308].into_iter().find(|status| i32::from(*status) == code).ok_or_else(|| {
        Problem::unsupported(
            format!("{path}.statusCode"),
            format!("{code} is not a redirect"),
            "use 301, 302, 303, 307 or 308",
        )
    })?;
    let port = spec.port.map(|port| number(port, 1..=u16::MAX, &format!("{path}.port"))).transpose()?;
    let [uri, prefix_rewrite] = new_path(spec.path.as_ref(), redirect_target, has_only_prefixes, path)?;
    let authority = exact_host(spec.hostname.as_ref(), path)?;
    let scheme = spec.scheme.clone();
    Ok(Redirect { uri, prefix_rewrite, authority, scheme, port: RedirectPort::Replaced(port), status })
}

/// Returns a text if it is valid. The second argument is the path of its field.
type PathCheck = for<'a> fn(&'a str, &str) -> Result<&'a str, Problem>;

/// A path that may have a query and a fragment.
fn redirect_target<'a>(text: &'a str, path: &str) -> Result<&'a str, Problem> {
    let is_valid = text.starts_with('/') && absolute_path(&text.replace(['?', '#'], ""), path).is_ok();
    let hint = "start with /, and percent-encode spaces, quotes and characters outside ASCII";
    is_valid.then_some(text).ok_or_else(|| Problem::unsupported(path, format!("{text:?} is not a path"), hint))
}

/// The replacement of the whole path, and that of the matched prefix.
fn new_path(
    spec: Option<&PathModifier>,
    check_full_path: PathCheck,
    has_only_prefixes: bool,
    path: &str,
) -> Result<[Option<String>; 2], Problem> {
    let Some(PathModifier { kind, replace_full_path, replace_prefix_match }) = spec else { return Ok([None, None]) };
    let path = format!("{path}.path");
    let checked = |check: PathCheck, text: &str| {
        check(if text.is_empty() { "/" } else { text }, &path).map(|text| Some(text.to_owned()))
    };
    match (kind.as_str(), replace_full_path, replace_prefix_match) {
        ("ReplaceFullPath", Some(text), None) => Ok([checked(check_full_path, text)?, None]),
        ("ReplacePrefixMatch", None, Some(text)) if has_only_prefixes => Ok([None, checked(absolute_path, text)?]),
        ("ReplacePrefixMatch", None, Some(_)) => Err(Problem::unsupported(
            &path,
            "ReplacePrefixMatch needs matches of type PathPrefix",
            "use ReplaceFullPath",
        )),
        _ => {
            let hint = "use ReplaceFullPath with replaceFullPath, or ReplacePrefixMatch with replacePrefixMatch";
            Err(Problem::unsupported(&path, "the type does not fit the other field", hint))
        }
    }
}

fn exact_host(text: Option<&String>, path: &str) -> Result<Option<String>, Problem> {
    let path = format!("{path}.hostname");
    match text.map(|text| hostname(text, &path)).transpose()? {
        Some(host) if host.is_wildcard() => {
            Err(Problem::unsupported(path, "a wildcard is not allowed here", "use a full host name"))
        }
        host => Ok(host.map(String::from)),
    }
}

fn cors(spec: &Cors, path: &str) -> Result<CorsPolicy, Problem> {
    let origins =
        spec.allow_origins.iter().enumerate().map(|(index, it)| origin(it, &format!("{path}.allowOrigins[{index}]")));
    let lists = [
        ("allowMethods", &spec.allow_methods),
        ("allowHeaders", &spec.allow_headers),
        ("exposeHeaders", &spec.expose_headers),
    ];
    for (field, names) in lists {
        names.iter().try_for_each(|name| header_name(name, &format!("{path}.{field}")).map(drop))?;
    }
    let max_age: u32 = number(spec.max_age.unwrap_or(5), 1..=u32::MAX, &format!("{path}.maxAge"))?;
    Ok(CorsPolicy {
        allow_origins: origins.collect::<Result<_, _>>()?,
        allow_methods: spec.allow_methods.clone(),
        allow_headers: spec.allow_headers.clone(),
        expose_headers: spec.expose_headers.clone(),
        max_age: Some(Duration::from_secs(max_age.into())),
        allow_credentials: spec.allow_credentials,
        answer_unmatched_preflights: true,
    })
}

/// Browsers send an origin in lower case, and without the default port of its scheme.
fn origin(text: &str, path: &str) -> Result<StringMatch, Problem> {
    if text == "*" {
        return Ok(StringMatch::Prefix(String::new()));
    }
    let lower = text.to_ascii_lowercase();
    let parts = [("http://", ":80"), ("https://", ":443")].into_iter().find_map(|(scheme, port)| {
        let rest = lower.strip_prefix(scheme)?;
        Some((scheme, rest.strip_suffix(port).unwrap_or(rest)))
    });
    let is_plain = |rest: &str| rest.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.:".contains(&byte));
    match parts.map(|(scheme, rest)| (scheme, rest, rest.strip_prefix('*'))) {
        Some((scheme, rest, None)) if !rest.is_empty() && is_plain(rest) => {
            Ok(StringMatch::Exact(format!("{scheme}{rest}")))
        }
        Some((scheme, _, Some(rest))) if is_plain(rest) && (rest.is_empty() || rest.starts_with(['.', ':'])) => {
            expression(&format!("{scheme}[a-z0-9.-]+{}", rest.replace('.', r"\.")), path)
        }
        _ => {
            let hint =
                "use a scheme and a host, such as https://shop.example.com or https://*.example.com, without a path";
            Err(Problem::unsupported(path, format!("{text:?} is not an origin"), hint))
        }
    }
}
