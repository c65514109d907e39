//! Tests of fleets under load, one at a time.
//!
//! They send requests at a fixed rate or keep the cores busy. Next to other fleets, a small machine could not keep up.

#![expect(clippy::expect_used, clippy::unwrap_used, reason = "helpers of a test fail the test by panicking")]

mod addresses;
mod check_faults;
mod churn;
mod cluster_policy;
mod evacuation;
mod failover;
mod fairness;
mod floods;
mod hang;
mod history;
mod isolation;
mod many_sites;
mod routine;
mod scopes;
mod shared_limits;
mod sick_pods;
mod spillover;

/// Each test holds this from its first line.
static MACHINE: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
