//! Who may use the console. It acts with the operator's credentials, and both other users of the machine and any web
//! page can send requests to loopback.
//!
//! The page sends the token in a header. A cookie would go to the servers on every other port of loopback too.

use std::cell::Cell;

use anyhow::Result;
use http::header::{AUTHORIZATION, HOST, ORIGIN};
use http::{HeaderMap, Method, Uri};
use url::form_urlencoded;

/// The names of loopback. Any other name may have been rebound to it by a web page.
const HOSTS: [&str; 3] = ["127.0.0.1", "localhost", "[::1]"];

/// A new token or ticket.
pub(super) fn secret() -> Result<String> {
    Ok(identity::hex(&identity::random::<24>()?))
}

pub(super) struct Access {
    token: String,
    /// Works once. The browser gets it in place of the token, because other users can read its arguments.
    ticket: Cell<Option<String>>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// A query with the token.
    Allowed,
    /// A file of the page. It has no data, and the page needs it before it can send the token.
    File,
    /// The address of the page, with the token in place of the ticket, or without a wrong token.
    Redirect(String),
    Unauthorized,
    /// The request is for another host name, or was made by another site.
    Foreign,
    NotReadOnly,
}

impl Access {
    pub(super) fn new(token: String, ticket: Option<String>) -> Self {
        Self { token, ticket: Cell::new(ticket) }
    }

    pub(super) fn check(&self, method: &Method, uri: &Uri, headers: &HeaderMap) -> Verdict {
        if !is_own(uri, headers) {
            return Verdict::Foreign;
        }
        if method != Method::GET && method != Method::HEAD {
            return Verdict::NotReadOnly;
        }

        if uri.path().starts_with("/api/") {
            return if self.has_token(headers) { Verdict::Allowed } else { Verdict::Unauthorized };
        }

        // The page stores the token of its address, so a link with a wrong token must not reach the page.
        let mut pairs = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes());
        match pairs.find(|(name, _)| name == "token") {
            Some((_, token)) if same(&token, &self.token) => Verdict::File,
            Some((_, ticket)) if self.redeem(&ticket) => Verdict::Redirect(format!("/?token={}", self.token)),
            Some(_) => Verdict::Redirect("/".to_owned()),
            None => Verdict::File,
        }
    }

    fn has_token(&self, headers: &HeaderMap) -> bool {
        let bearer = headers.get_all(AUTHORIZATION).into_iter().filter_map(|it| it.as_bytes().strip_prefix(b"Bearer "));
        bearer.filter_map(|token| str::from_utf8(token).ok()).any(|token| same(token, &self.token))
    }

    fn redeem(&self, presented: &str) -> bool {
        let ticket = self.ticket.take();
        let is_valid = ticket.as_ref().is_some_and(|ticket| same(presented, ticket));
        self.ticket.set(ticket.filter(|_| !is_valid));
        is_valid
    }
}

/// Whether the request names loopback and comes from the console's page, the address bar, or a link to the page. The
/// port is not compared, so that `ssh -L` may use another one.
fn is_own(uri: &Uri, headers: &HeaderMap) -> bool {
    let Some(host) = headers.get(HOST).and_then(|host| str::from_utf8(host.as_bytes()).ok()) else { return false };
    let has_port = |rest: &str| rest.strip_prefix(':').is_some_and(|port| port.parse::<u16>().is_ok());
    let is_loopback = HOSTS.iter().filter_map(|name| host.strip_prefix(name)).any(|it| it.is_empty() || has_port(it));
    let is_link = uri.path() == "/" && headers.get("sec-fetch-dest").is_some_and(|it| it == "document");
    is_loopback
        && uri.authority().is_none()
        && headers.get_all(ORIGIN).iter().all(|origin| *origin == format!("http://{host}"))
        && headers.get("sec-fetch-site").is_none_or(|site| site == "same-origin" || site == "none" || is_link)
}

/// Compares digests, so that the time reveals nothing about the secret.
fn same(presented: &str, secret: &str) -> bool {
    identity::sha256(presented.as_bytes()) == identity::sha256(secret.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    const SIGNED_IN: (&str, &str) = ("authorization", "Bearer secret");

    fn access() -> Access {
        Access::new("secret".to_owned(), Some("ticket".to_owned()))
    }

    fn get(access: &Access, target: &str, headers: &[(&'static str, &str)]) -> Verdict {
        let mut map = HeaderMap::new();
        for (name, value) in [("host", "127.0.0.1:80")].iter().chain(headers) {
            map.insert(*name, value.parse().unwrap());
        }
        access.check(&Method::GET, &target.parse().unwrap(), &map)
    }

    #[test]
    fn only_the_token_in_a_header_gives_access() {
        assert_eq!(get(&access(), "/api/mesh", &[SIGNED_IN]), Verdict::Allowed);

        for header in [
            ("authorization", "Bearer "),
            ("authorization", "Bearer ticket"),
            ("authorization", "secret"),
            ("cookie", "isthmus-console-80=secret"),
        ] {
            assert_eq!(get(&access(), "/api/mesh", &[header]), Verdict::Unauthorized, "{header:?}");
        }
        assert_eq!(get(&access(), "/api/mesh?token=secret", &[]), Verdict::Unauthorized);
    }

    #[test]
    fn the_page_gets_only_the_right_token_and_the_ticket_works_once() {
        let access = access();
        let redirect = |location: &str| Verdict::Redirect(location.to_owned());

        for target in ["/", "/app.js", "/?token=secret"] {
            assert_eq!(get(&access, target, &[]), Verdict::File, "{target}");
        }
        assert_eq!(get(&access, "/?token=guess", &[]), redirect("/"));
        assert_eq!(get(&access, "/?token=ticket", &[]), redirect("/?token=secret"));
        assert_eq!(get(&access, "/?token=ticket", &[]), redirect("/"));
    }

    #[test]
    fn other_hosts_and_sites_are_refused_even_with_the_token() {
        for header in [
            ("host", "mesh.example:80"),
            ("host", "127.0.0.1.mesh.example"),
            ("host", "localhost:80@mesh.example"),
            ("origin", "http://127.0.0.1:81"),
            ("origin", "null"),
            ("sec-fetch-site", "same-site"),
            ("sec-fetch-site", "cross-site"),
        ] {
            assert_eq!(get(&access(), "/api/tap", &[SIGNED_IN, header]), Verdict::Foreign, "{header:?}");
        }
        let link = [SIGNED_IN, ("sec-fetch-site", "cross-site"), ("sec-fetch-dest", "document")];
        assert_eq!(get(&access(), "/", &link), Verdict::File);
        assert_eq!(get(&access(), "/api/tap", &link), Verdict::Foreign);
        let tunnel = [SIGNED_IN, ("host", "localhost:8080"), ("origin", "http://localhost:8080")];
        assert_eq!(get(&access(), "/api/tap", &tunnel), Verdict::Allowed);
    }
}
