//! Revocation, SPIFFE federation, and what docs/concepts/security.md says of compromised parts, on fleets.

mod agent_outage;
mod federation;
mod open_flows;
mod policy_changes;
mod renewal;
mod revocation;
mod stolen;
mod support;
