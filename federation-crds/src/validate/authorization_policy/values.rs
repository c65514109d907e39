//! Values that both rules and conditions contain: service accounts, IP blocks and ports.

use std::net::IpAddr;

use crate::error::ValidationError;
use crate::validate::rules::ValidationResult;
use crate::validate::traffic::SUBNET_HINT;

/// The longest `<namespace>/<account>` (Istio's schema).
const ACCOUNT_MAX: usize = 320;

/// `<account>` or `<namespace>/<account>`.
pub(super) fn account(value: &str) -> ValidationResult {
    let parts: Vec<&str> = value.split('/').collect();
    let good = parts.len() <= 2 && parts.iter().all(|part| !part.is_empty()) && !value.contains('*');
    if good && value.len() <= ACCOUNT_MAX {
        return Ok(());
    }
    let message = format!("{value:?} must be <service account> or <namespace>/<service account>, without wildcards");
    Err(ValidationError::new(
        message,
        "specify each account in full, such as shop/reviews; wildcards are allowed only in principals",
    ))
}

/// An address or a CIDR range.
pub(super) fn block(value: &str) -> ValidationResult {
    let wrong = || Err(ValidationError::new(format!("{value:?} is not an IP address or a CIDR range"), SUBNET_HINT));
    let (address, bits) = value.split_once('/').map_or((value, None), |(address, bits)| (address, Some(bits)));
    let Ok(address) = address.parse::<IpAddr>() else { return wrong() };
    let most = if address.is_ipv4() { 32 } else { 128 };
    match bits.map(str::parse::<u8>) {
        None => Ok(()),
        Some(Ok(bits)) if bits <= most => Ok(()),
        Some(_) => wrong(),
    }
}

/// The number of a port, as text.
pub(super) fn port(value: &str) -> ValidationResult {
    let hint = "use a port number in quotes, such as \"8080\"";
    value.parse::<u16>().map(|_| ()).map_err(|_| ValidationError::new(format!("{value:?} is not a port"), hint))
}
