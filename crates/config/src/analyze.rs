//! Analysis of a set of manifests as a whole.
//!
//! Each object has been validated before. Most checks read the manifests, some the compiled configuration; each has a
//! module. Findings never change what is compiled.

mod access_differences;
mod aliases;
mod analyzer;
mod calls;

mod captures;
mod checks;
mod clusters;
mod credentials;
mod effect;
mod entries;
mod excerpt;
mod export_limits;
mod exported_routing;
mod findings;
mod gateway_rules;
mod gateways;
mod hidden_hosts;
mod hosts;
mod http_only_rules;
mod identities;
mod istio_differences;
mod kubernetes;
mod members;
pub mod migration;
mod moved_calls;
mod mtls;
mod namesakes;
mod objects;
mod pods;
mod references;
mod rules;
mod selectors;
mod subsets;
mod unmeshed_exports;

pub use crate::finding::codes;
pub use analyzer::{Analyzer, of_running_cluster};
pub use clusters::{ClusterManifests, analyze_mesh, check_key_pairs, imports, names_unknown_members};

pub use effect::{beside_rejected, not_in_effect, rejected, substituted};
pub use excerpt::Gaps;
pub use kubernetes::Kubernetes;
pub use members::Members;

#[cfg(test)]
mod tests;
