//! `sessionPersistence` of a rule (GEP-1619).

use federation_crds::Manifest;
use mesh::model::{Origin, SessionCarrier, SessionPersistence};
use mesh::request::is_reserved_for_proxies;
use serde::Deserialize;

use super::matches::header_name;
use super::problem::{Problem, limit};
use crate::typed_field;

/// The longest name of a cookie or header that the API allows.
const NAME_MAX: usize = 256;
/// The longest `cookie.path` that the API allows.
const PATH_MAX: usize = 1024;

/// The field is experimental and changes between versions of the API. It is read here, so that an unknown part fails only
/// its rule.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Spec {
    absolute_timeout: Option<String>,
    idle_timeout: Option<String>,
    #[serde(default, rename = "type")]
    kind: Kind,
    cookie: Option<Cookie>,
    header: Option<Header>,
    /// Up to v1.6, instead of `cookie.name` and `header.name`.
    session_name: Option<String>,
    /// Up to v1.6, instead of `cookie`.
    cookie_config: Option<CookieConfig>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Cookie {
    name: Option<String>,
    path: Option<String>,
    #[serde(default)]
    lifetime_type: Lifetime,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Header {
    name: String,
}

#[derive(Default, Deserialize)]
enum Kind {
    #[default]
    Cookie,
    Header,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct CookieConfig {
    #[serde(default)]
    lifetime_type: Lifetime,
}

#[derive(Default, Deserialize)]
enum Lifetime {
    #[default]
    Session,
    Permanent,
}

pub(super) fn compile(
    written: &serde_json::Value,
    rule: &Origin,
    route: &Manifest,
) -> Result<SessionPersistence, Problem> {
    let path = format!("{}.sessionPersistence", rule.path);
    let spec: Spec = typed_field::deserialize(&path, written)
        .map_err(|invalid| Problem::unsupported(invalid.path, invalid.message, "correct or remove the field"))?;
    let absolute_timeout = limit(spec.absolute_timeout.as_ref(), &format!("{path}.absoluteTimeout"))?;
    let idle_timeout = limit(spec.idle_timeout.as_ref(), &format!("{path}.idleTimeout"))?;
    spec.check_spelling(&path)?;
    let carrier = spec.carrier(absolute_timeout.is_some(), &path)?;
    let name = match spec.name() {
        Some((field, name)) => checked_name(name.to_owned(), carrier, &format!("{path}.{field}"))?,
        None => mesh::request::default_session_name(rule),
    };
    let cookie_path = spec.cookie.map(|cookie| cookie.checked_path(&format!("{path}.cookie.path"))).transpose()?;
    let key_seed = route.metadata().uid.clone();
    Ok(SessionPersistence { name, carrier, cookie_path, absolute_timeout, idle_timeout, key_seed })
}

impl Spec {
    /// No version of the API has both spellings, so none says which of them wins.
    fn check_spelling(&self, path: &str) -> Result<(), Problem> {
        let older = [("sessionName", self.session_name.is_some()), ("cookieConfig", self.cookie_config.is_some())];
        match older.into_iter().find(|(_, is_set)| *is_set) {
            Some((field, _)) if self.cookie.is_some() || self.header.is_some() => Err(Problem::unsupported(
                format!("{path}.{field}"),
                "this field of v1.6 cannot be combined with cookie or header",
                "move its value into cookie or header",
            )),
            _ => Ok(()),
        }
    }

    fn carrier(&self, has_lifetime: bool, path: &str) -> Result<SessionCarrier, Problem> {
        let invalid = |field, message, hint| Err(Problem::unsupported(format!("{path}.{field}"), message, hint));
        let older = self.cookie_config.as_ref().map(|it| ("cookieConfig", &it.lifetime_type));
        let cookie = self.cookie.as_ref().map(|it| ("cookie", &it.lifetime_type)).or(older);
        match (&self.kind, cookie) {
            (Kind::Header, None) => Ok(SessionCarrier::Header),
            (Kind::Header, Some((field, _))) => invalid(field, "the type Header sets no cookie", "remove the field"),
            (Kind::Cookie, _) if self.header.is_some() => {
                invalid("header", "the type Cookie sets no header", "set type: Header, or remove the field")
            }
            (Kind::Cookie, None | Some((_, Lifetime::Session))) => Ok(SessionCarrier::SessionCookie),
            (Kind::Cookie, Some(_)) if has_lifetime => Ok(SessionCarrier::PermanentCookie),
            (Kind::Cookie, Some((field, _))) => {
                invalid(field, "a permanent cookie needs a lifetime", "set absoluteTimeout")
            }
        }
    }

    /// The field that names the cookie or header, and its value.
    fn name(&self) -> Option<(&'static str, &str)> {
        match (&self.cookie, &self.header) {
            (Some(cookie), _) => Some(("cookie.name", cookie.name.as_deref()?)),
            (None, Some(header)) => Some(("header.name", &header.name)),
            (None, None) => Some(("sessionName", self.session_name.as_deref()?)),
        }
    }
}

impl Cookie {
    fn checked_path(self, field: &str) -> Result<String, Problem> {
        let path = self.path.filter(|path| !path.is_empty()).unwrap_or_else(|| "/".to_owned());
        // A semicolon would start another attribute, such as `Domain`.
        let is_plain = path.bytes().all(|byte| byte.is_ascii_graphic() && byte != b';');
        if !is_plain || !path.starts_with('/') || path.len() > PATH_MAX {
            let hint =
                format!("start with /, and use at most {PATH_MAX} ASCII characters without spaces or semicolons");
            return Err(Problem::unsupported(field, format!("invalid cookie path {path:?}"), hint));
        }
        if path != "/" && self.name.is_some_and(|name| name.starts_with("__Host-")) {
            let message = "browsers accept a __Host- cookie only with the path /";
            return Err(Problem::unsupported(field, message, "remove the field, or use another name"));
        }
        Ok(path)
    }
}

fn checked_name(name: String, carrier: SessionCarrier, path: &str) -> Result<String, Problem> {
    if name.len() > NAME_MAX {
        return Err(Problem::unsupported(path, "the name is too long", format!("use at most {NAME_MAX} characters")));
    }
    // The names of cookies and headers have the same syntax.
    let header = header_name(&name, path)?;
    if carrier != SessionCarrier::Header {
        return Ok(name);
    }
    if is_reserved_for_proxies(&header)
        || header.starts_with("content-")
        || matches!(header.as_str(), "cookie" | "set-cookie")
    {
        return Err(Problem::unsupported(
            path,
            format!("the header {name} is reserved"),
            "use a name such as x-session",
        ));
    }
    Ok(header)
}
