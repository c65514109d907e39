//! The location of a redirect, as Envoy writes it.

use super::context::Context;
use super::edits::{replace_matched, split_path};
use super::matching::SelectedRule;
use crate::model::{Redirect, RedirectPort};
use crate::request::HttpRequest;

/// The value of `Location`. `dialled` is the port that the client connected to.
pub(super) fn location(
    redirect: &Redirect,
    selected: &SelectedRule<'_>,
    http: &HttpRequest<'_>,
    dialled: u16,
) -> String {
    let scheme = redirect.scheme.as_deref().unwrap_or(http.scheme);
    let port = match redirect.port {
        RedirectPort::Number(port) => Some(port),
        RedirectPort::FromRequest => Some(dialled),
        RedirectPort::Replaced(port) => port.or(redirect.scheme.is_none().then_some(dialled)),
        RedirectPort::AsRequested | RedirectPort::ProtocolDefault => None,
    };
    // The scheme's default port is omitted.
    let port = port.filter(|port| !matches!((port, scheme), (80, "http") | (443, "https")));
    let host = match redirect.authority.as_deref() {
        Some(authority) => authority,
        None if matches!(redirect.port, RedirectPort::Replaced(_)) => {
            split_port(http.authority).map_or(http.authority, |(host, _)| host)
        }
        None => requested_host(http, scheme, port),
    };
    let port = port.map(|port| format!(":{port}")).unwrap_or_default();
    let path = path(redirect, selected, http);
    let slash = if path.starts_with('/') { "" } else { "/" };
    format!("{scheme}://{host}{port}{slash}{path}")
}

/// The port that the client connected to. A load balancer that changed the scheme has another port than the listener, and
/// the default port of the client's scheme is assumed.
pub(super) fn port_of_client(context: &Context<'_>, http: &HttpRequest<'_>) -> u16 {
    match (http.scheme, context.request.connection.scheme) {
        ("https", Some("http")) => 443,
        ("http", Some("https")) => 80,
        _ => context.dialled_port(),
    }
}

/// The authority of the request, without its port if the redirect sets another one, or if it is the default port of the
/// scheme that the redirect replaces.
fn requested_host<'a>(http: &HttpRequest<'a>, scheme: &str, port: Option<u16>) -> &'a str {
    let Some((host, requested)) = split_port(http.authority) else { return http.authority };
    let left = scheme != http.scheme && matches!((http.scheme, requested), ("http", "80") | ("https", "443"));
    if port.is_some() || left { host } else { http.authority }
}

fn split_port(authority: &str) -> Option<(&str, &str)> {
    let (host, port) = authority.rsplit_once(':')?;
    let is_port = !port.is_empty() && port.bytes().all(|byte| byte.is_ascii_digit());
    // The colons of an IPv6 address are inside brackets.
    (is_port && (!host.contains(':') || host.ends_with(']'))).then_some((host, port))
}

/// The query stays, unless the new path brings its own.
fn path(redirect: &Redirect, selected: &SelectedRule<'_>, http: &HttpRequest<'_>) -> String {
    let (old, query) = split_path(http.path_and_query);
    let new = match (&redirect.uri, &redirect.prefix_rewrite) {
        (Some(uri), _) if uri.contains('?') => return uri.clone(),
        (Some(uri), _) if !uri.is_empty() => uri.clone(),
        (_, Some(prefix)) => replace_matched(selected.rule, selected.matched, old, prefix),
        _ => old.to_owned(),
    };
    new + query
}
