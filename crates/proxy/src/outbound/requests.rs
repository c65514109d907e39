//! HTTP requests, from where they enter (`entry`) through their steps (`pipeline`) to their attempts (`forward`).

mod edits;
mod entry;
pub(super) mod exchange;
mod external_auth;
mod forward;
mod gateway_limits;
mod mirror;
mod outgoing;
mod pipeline;
mod proxy_requests;
pub(super) mod upstream;
