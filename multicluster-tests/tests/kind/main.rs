//! The kind tier: real Kubernetes clusters. `multicluster-tests/kind.sh` runs it; CI runs the tests named `quick_`.

#![expect(clippy::expect_used, reason = "whatever fails here is a failed test")]

mod conformance;
mod everyday;
mod faults;
mod figures;
mod guide;
mod hub;
mod manual;
mod rejoin;
mod revocation;
mod support;
mod trust;
mod unusual;
