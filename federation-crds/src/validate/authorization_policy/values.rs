//! Values that both rules and conditions contain: service accounts and ports.

use crate::error::ValidationError;
use crate::parsed::Syntax;
use crate::validate::rules::ValidationResult;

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

/// The number of a port, as text.
impl Syntax for u16 {
    type Error = ValidationError;

    fn from_text(text: &str) -> Result<Self, ValidationError> {
        let hint = "use a port number in quotes, such as \"8080\"";
        text.parse().map_err(|_| ValidationError::new(format!("{text:?} is not a port"), hint))
    }
}
