//! The kind tier: real Kubernetes clusters. `multicluster-tests/kind.sh` runs it.

#![expect(clippy::expect_used, reason = "whatever fails here is a failed test")]

mod adoption;
mod clustered;
mod conformance;
mod console;
mod evacuation;
mod everyday;
mod faults;
mod figures;
mod frozen;
mod gateway_api;
mod guide;
mod helm;
mod hub;
mod hub_clusters;
mod ipv6;
mod manual;
mod observability;
mod outbound_only;
mod platforms;
mod rejoin;
mod replacement;
mod restricted;
mod revocation;
mod settings;
mod shared_limits;
mod slow_balancer;
mod support;
mod tasks;
mod tcp_echo;
mod tenants;
mod trust;
mod two_nodes;
mod unattended;
mod unmeshed;
mod unmeshed_outages;
mod unusual;
mod upgrades;
