//! What limits or denies traffic: authorization, tokens, rate limits and circuit breakers.

pub(crate) mod circuit_breaker;
pub mod enforcer;
pub mod open_flow;
