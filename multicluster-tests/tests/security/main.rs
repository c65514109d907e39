//! Revocation, SPIFFE federation, and what docs/concepts/security.md says of compromised parts, on fleets.

#![expect(clippy::unwrap_used, reason = "whatever fails here is a failed test")]

mod agent_outage;
mod federation;
mod open_flows;
mod page;
mod policy_changes;
mod renewal;
mod revocation;
mod stolen;
mod support;
