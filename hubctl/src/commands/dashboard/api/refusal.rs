//! The error responses of the console's API.

use admin_api::Failure;
use http::StatusCode;

use crate::failure;

/// Why there is no document.
#[derive(Debug)]
pub(in crate::commands::dashboard) struct Refusal {
    pub(in crate::commands::dashboard) status: StatusCode,
    pub(in crate::commands::dashboard) failure: Failure,
}

impl Refusal {
    pub(super) fn invalid(error: anyhow::Error) -> Self {
        Self { status: StatusCode::BAD_REQUEST, failure: failure::of(&error) }
    }
}

impl From<anyhow::Error> for Refusal {
    fn from(error: anyhow::Error) -> Self {
        Self { status: StatusCode::SERVICE_UNAVAILABLE, failure: failure::of(&error) }
    }
}
