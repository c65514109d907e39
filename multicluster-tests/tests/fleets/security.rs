//! Revocation, SPIFFE federation, and what docs/concepts/security.md says of compromised parts, on fleets.

mod agent_outage;
mod federation;
mod inherited;
mod instances;
mod mesh_file;
mod mistakes;
mod moved_calls;
mod open_flows;
mod policy_changes;
mod psql;
mod renewal;
mod revocation;
mod sameness;
mod scopes;
mod secret_markers;
mod sites;
mod stolen;
mod support;
