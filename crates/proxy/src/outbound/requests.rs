//! HTTP requests, from where they enter (`http`) through their steps (`pipeline`) to their attempts (`forward`).

mod edits;
pub(super) mod exchange;
mod export;
mod external_auth;
mod forward;
mod gateway_limits;
mod http;
mod mirror;
mod outgoing;
mod pipeline;
mod proxy_requests;
pub(super) mod upstream;
