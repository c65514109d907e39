//! Looks up the providers of one Telemetry object and records its findings.

use mesh::model::{Attribute, Expression, ExpressionError, ObjectRef};

use crate::finding::{Code, Finding, codes};
use crate::mesh_config::{MeshConfig, Provider};
use crate::object;

/// Headers that never become labels or tags: metrics are served without authentication, and traces are widely shared.
const CREDENTIALS: [&str; 4] = ["authorization", "proxy-authorization", "cookie", "set-cookie"];

/// The regular expressions of all Telemetry objects in a namespace. Every proxy of the namespace compiles and
/// evaluates them.
pub(super) const PATTERNS_MAX: usize = 64;

pub(super) struct RuleReader<'a> {
    pub(super) origin: &'a ObjectRef,
    pub(super) mesh_config: &'a MeshConfig,
    pub(super) findings: &'a mut Vec<Finding>,
    /// What the object's namespace has left of [`PATTERNS_MAX`].
    pub(super) patterns_left: &'a mut usize,
}

impl RuleReader<'_> {
    pub(super) fn note(&mut self, path: &str, code: Code, message: String, hint: &str) {
        self.findings.push(object::finding(self.origin, path, code, message).hint(hint));
    }

    pub(super) fn without_effect(&mut self, path: &str, hint: &str) {
        self.note(path, codes::WITHOUT_EFFECT, "has no effect in Isthmus".to_owned(), hint);
    }

    /// Whether a label or tag reads one of these headers that carries credentials, which is a finding.
    pub(super) fn reads_credentials<'a>(&mut self, path: &str, mut headers: impl Iterator<Item = &'a str>) -> bool {
        let Some(name) = headers.find(|name| CREDENTIALS.contains(name)) else { return false };
        let message = format!("the header {name} carries credentials, so it is not reported");
        self.note(path, codes::WITHOUT_EFFECT, message, "copy a claim to a header with a RequestAuthentication");
        true
    }

    /// The provider with this name, if `accept` takes it. `types` names the providers that it takes.
    pub(super) fn provider<T>(
        &mut self,
        path: &str,
        name: &str,
        types: &str,
        accept: impl FnOnce(&Provider) -> Option<T>,
    ) -> Option<T> {
        let found = self.mesh_config.telemetry.provider(name);
        if let Some(accepted) = found.as_ref().and_then(accept) {
            return Some(accepted);
        }
        let (code, message) = match found {
            Some(Provider::Unusable(kind)) => {
                (codes::UNUSABLE_PROVIDER, format!("the {kind} provider {name:?} is invalid or not supported"))
            }
            None if !self.mesh_config.authorizers.contains_key(name) => {
                (codes::REFERENCED_RESOURCE_NOT_FOUND, format!("provider {name:?} not found"))
            }
            _ => (codes::UNUSABLE_PROVIDER, format!("provider {name:?} has the wrong type for this field")),
        };
        self.note(path, code, message, &format!("name a provider of type {types} in MeshConfig's extensionProviders"));
        None
    }

    /// Whether the namespace has room for the regular expressions in a text. They are counted before any is compiled.
    pub(super) fn admits_patterns(&mut self, path: &str, text: &str, otherwise: &str) -> bool {
        let calls = text.split("matches").skip(1).filter(|rest| rest.trim_start().starts_with(['(', '/']));
        let Some(left) = self.patterns_left.checked_sub(calls.count()) else {
            let message = format!("the namespace has more than {PATTERNS_MAX} regular expressions; {otherwise}");
            self.note(path, codes::UNSUPPORTED_EXPRESSION, message, "use startsWith(), endsWith() or contains()");
            return false;
        };
        *self.patterns_left = left;
        true
    }

    /// The expression, if it could be parsed. `otherwise` says what happens without it.
    pub(super) fn expression(
        &mut self,
        path: &str,
        source: &str,
        parse: fn(String) -> Result<Expression, ExpressionError>,
        otherwise: &str,
    ) -> Option<Expression> {
        let parsed = self.admits_patterns(path, source, otherwise).then(|| parse(source.to_owned()))?;
        let hint = "docs/config/telemetry.md lists the supported attributes, operators and functions";
        let note = |error| self.note(path, codes::UNSUPPORTED_EXPRESSION, format!("{error}; {otherwise}"), hint);
        parsed.map_err(note).ok()
    }
}

/// The name of the header that an attribute reads, if it reads one.
pub(super) fn header_name(attribute: &Attribute) -> Option<&str> {
    match attribute {
        Attribute::RequestHeader(name) | Attribute::ResponseHeader(name) => Some(name.as_str()),
        _ => None,
    }
}
