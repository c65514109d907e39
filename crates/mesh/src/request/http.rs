//! The syntax of HTTP: which request heads a proxy accepts, how it reads header values, and how it edits messages.

pub(super) mod format;
pub(super) mod forwarded;
pub(super) mod head;
pub(super) mod header_values;
pub(super) mod http1_scanner;
pub(super) mod http2_bounds;
pub(super) mod mirror;
pub(super) mod path;
pub(super) mod raw_target;
pub(super) mod response_policy;
pub(super) mod short_request;
pub(super) mod strftime;
