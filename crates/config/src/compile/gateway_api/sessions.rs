//! `sessionPersistence` of a rule (GEP-1619).

use federation_crds::Manifest;
use mesh::model::{Origin, SessionCarrier, SessionPersistence};
use mesh::request::is_reserved_for_proxies;
use serde::Deserialize;

use super::matches::header_name;
use super::problem::{Problem, limit};
use crate::typed_field;

/// The longest `sessionName` that the API allows.
const NAME_MAX: usize = 128;

/// The field is experimental and changes between versions of the API. It is read here, so that an unknown part fails only
/// its rule.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Spec {
    session_name: Option<String>,
    absolute_timeout: Option<String>,
    idle_timeout: Option<String>,
    #[serde(default, rename = "type")]
    kind: Kind,
    cookie_config: Option<CookieConfig>,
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
    let invalid = |message, hint| Err(Problem::unsupported(format!("{path}.cookieConfig"), message, hint));
    let carrier = match (spec.kind, spec.cookie_config.map(|config| config.lifetime_type)) {
        (Kind::Header, None) => SessionCarrier::Header,
        (Kind::Header, Some(_)) => return invalid("the type Header sets no cookie", "remove the field"),
        (Kind::Cookie, None | Some(Lifetime::Session)) => SessionCarrier::SessionCookie,
        (Kind::Cookie, Some(Lifetime::Permanent)) if absolute_timeout.is_some() => SessionCarrier::PermanentCookie,
        (Kind::Cookie, Some(Lifetime::Permanent)) => {
            return invalid("a permanent cookie needs a lifetime", "set absoluteTimeout");
        }
    };
    let name = match spec.session_name {
        Some(name) => checked_name(name, carrier, &format!("{path}.sessionName"))?,
        None => mesh::request::default_session_name(rule),
    };
    Ok(SessionPersistence { name, carrier, absolute_timeout, idle_timeout, key_seed: route.metadata().uid.clone() })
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
