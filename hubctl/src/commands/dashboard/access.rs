//! Who may use the console. It acts with the operator's credentials, and both other users of the machine and any web
//! page can send requests to loopback.

use std::cell::Cell;

use anyhow::Result;
use http::header::{AUTHORIZATION, HOST, ORIGIN};
use http::{HeaderMap, Method, Uri};
use mesh::request::cookie_values;
use url::form_urlencoded;

/// The names of loopback. Any other name may have been rebound to it by a web page.
const HOSTS: [&str; 3] = ["127.0.0.1", "localhost", "[::1]"];

/// A new token or ticket.
pub(super) fn secret() -> Result<String> {
    Ok(identity::hex(&identity::random::<24>()?))
}

pub(super) struct Access {
    /// Contains the port, because all ports of a host share their cookies.
    cookie_name: String,
    token: String,
    /// Works once. The browser gets it in place of the token, because other users can read its arguments.
    ticket: Cell<Option<String>>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Allowed,
    /// The token moves from the address bar into a cookie.
    SignIn {
        cookie: String,
        location: String,
    },
    Unauthorized,
    /// The request is for another host name, or was made by another site.
    Foreign,
    NotReadOnly,
}

impl Access {
    pub(super) fn new(port: u16, token: String, ticket: Option<String>) -> Self {
        Self { cookie_name: format!("isthmus-console-{port}"), token, ticket: Cell::new(ticket) }
    }

    pub(super) fn check(&self, method: &Method, uri: &Uri, headers: &HeaderMap) -> Verdict {
        if !is_own(uri, headers) {
            return Verdict::Foreign;
        }
        if method != Method::GET && method != Method::HEAD {
            return Verdict::NotReadOnly;
        }
        let pairs = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes());
        let (tokens, others): (Vec<_>, Vec<_>) = pairs.partition(|(name, _)| name == "token");
        let is_signed_in = self.presented(headers).any(|token| same(token, &self.token));
        match tokens.first().filter(|_| uri.path() == "/") {
            Some((_, token)) if is_signed_in || same(token, &self.token) || self.redeem(token) => {
                let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(others).finish();
                Verdict::SignIn {
                    // Lax, so that links from other pages open. `is_own` refuses their other requests.
                    cookie: format!("{}={}; Path=/; HttpOnly; SameSite=Lax", self.cookie_name, self.token),
                    location: if query.is_empty() { "/".to_owned() } else { format!("/?{query}") },
                }
            }
            _ if is_signed_in => Verdict::Allowed,
            _ => Verdict::Unauthorized,
        }
    }

    fn presented<'a>(&self, headers: &'a HeaderMap) -> impl Iterator<Item = &'a str> {
        let bearer = headers.get_all(AUTHORIZATION).into_iter().filter_map(|it| it.as_bytes().strip_prefix(b"Bearer "));
        cookie_values(headers, &self.cookie_name).chain(bearer).filter_map(|token| str::from_utf8(token).ok())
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

    const SIGNED_IN: (&str, &str) = ("cookie", "theme=dark; isthmus-console-80=secret");

    fn access() -> Access {
        Access::new(80, "secret".to_owned(), Some("ticket".to_owned()))
    }

    fn get(access: &Access, target: &str, headers: &[(&'static str, &str)]) -> Verdict {
        let mut map = HeaderMap::new();
        for (name, value) in [("host", "127.0.0.1:80")].iter().chain(headers) {
            map.insert(*name, value.parse().unwrap());
        }
        access.check(&Method::GET, &target.parse().unwrap(), &map)
    }

    #[test]
    fn only_the_token_gives_access() {
        for header in [SIGNED_IN, ("authorization", "Bearer secret")] {
            assert_eq!(get(&access(), "/api/mesh", &[header]), Verdict::Allowed, "{header:?}");
        }
        let wrong = ["isthmus-console-80=", "isthmus-console-80=ticket", "isthmus-console-81=secret", "secret"];
        for cookie in wrong {
            assert_eq!(get(&access(), "/api/mesh", &[("cookie", cookie)]), Verdict::Unauthorized, "{cookie}");
        }
        for target in ["/", "/?token=", "/?token=secre", "/api/mesh?token=secret"] {
            assert_eq!(get(&access(), target, &[]), Verdict::Unauthorized, "{target}");
        }
    }

    #[test]
    fn the_token_moves_into_a_cookie_and_the_ticket_works_once() {
        let access = access();
        let cookie = "isthmus-console-80=secret; Path=/; HttpOnly; SameSite=Lax";
        let signed_in = |location: &str| Verdict::SignIn { cookie: cookie.to_owned(), location: location.to_owned() };
        assert_eq!(get(&access, "/?a=%0d%0a&token=secret", &[]), signed_in("/?a=%0D%0A"));
        assert_eq!(get(&access, "/?token=guess", &[]), Verdict::Unauthorized);
        assert_eq!(get(&access, "/?token=ticket", &[]), signed_in("/"));
        assert_eq!(get(&access, "/?token=ticket", &[]), Verdict::Unauthorized);
        assert_eq!(get(&access, "/?token=ticket", &[SIGNED_IN]), signed_in("/"));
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
        assert_eq!(get(&access(), "/", &link), Verdict::Allowed);
        assert_eq!(get(&access(), "/api/tap", &link), Verdict::Foreign);
        let tunnel = [SIGNED_IN, ("host", "localhost:8080"), ("origin", "http://localhost:8080")];
        assert_eq!(get(&access(), "/api/tap", &tunnel), Verdict::Allowed);
    }
}
