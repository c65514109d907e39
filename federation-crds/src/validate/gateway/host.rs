//! Hosts of a server: `[namespace/]host`, with a wildcard as the whole first label.

use crate::error::ValidationError;
use crate::validate::rules::{self, ValidationResult};

/// Checks one.
pub(super) fn namespaced(text: &str) -> ValidationResult {
    let host = match text.split_once('/') {
        None => text,
        Some((namespace, host)) => {
            if !matches!(namespace, "*" | ".") {
                rules::label(namespace).map_err(|_| {
                    let message = format!(
                        "{text:?}: {namespace:?} must be a namespace name, \".\" for the Gateway's own namespace \
                         or \"*\" for all namespaces"
                    );
                    ValidationError::new(message, format!("use {host:?} to match hosts in all namespaces"))
                })?;
            }
            host
        }
    };
    wildcard(host).map_err(|wrong| ValidationError { message: format!("{text:?}: {}", wrong.message), ..wrong })
}

fn wildcard(host: &str) -> ValidationResult {
    if host == "*" || host.parse::<std::net::IpAddr>().is_ok() {
        return Ok(());
    }
    let rest = host.strip_prefix("*.").unwrap_or(host);
    let rest = rest.strip_suffix('.').unwrap_or(rest);
    let label = |part: &str| {
        let part = part.to_ascii_lowercase();
        rules::label(&part.replace('_', "-")).is_ok()
    };
    if host.len() <= 253 && rest.split('.').all(label) {
        return Ok(());
    }
    Err(ValidationError::new(
        "must be a host name, \"*\", or a host name whose first label is \"*\"",
        "use only the host name, such as api.example.com or \"*.example.com\", without scheme, port or path",
    ))
}
