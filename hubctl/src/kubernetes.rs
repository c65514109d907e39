//! Isthmus on Kubernetes: what an installation consists of, and how it is applied, awaited and removed.
//!
//! What to apply is a pure function of a few choices ([`manifests`]), so that `--dry-run` prints exactly what would be sent.
//! The rest are thin shells around the API server.

pub(crate) mod accepted;
pub(crate) mod admission_probe;
pub(crate) mod agent_secrets;
pub(crate) mod apply;
pub(crate) mod backup;
pub(crate) mod changes;
#[cfg(test)]
mod charts;
pub(crate) mod client;
pub(crate) mod cluster_dns;
pub(crate) mod components;
pub(crate) mod crd_removal;
pub(crate) mod crds;
pub(crate) mod deployed_gateways;
mod exposure;
pub(crate) mod gateway_address;
mod gateway_status;
pub(crate) mod health;
pub(crate) mod home;
pub(crate) mod hub_address;
mod hub_installation;
pub(crate) mod hub_move;
pub(crate) mod hub_plan;
pub(crate) mod hub_pods;
pub(crate) mod hub_restart;
pub(crate) mod hub_restore;
mod kubeconfig;
mod load_balancers;
pub(crate) mod manifests;
pub(crate) mod member_plan;
pub(crate) mod member_record;
pub(crate) mod neighbours;
pub(crate) mod object;
pub(crate) mod platform;
pub(crate) mod pod_admin;
pub(crate) mod preflight;
pub(crate) mod profile;
mod registration;
pub(crate) mod removal;
pub(crate) mod risks;
pub(crate) mod rollback;
pub(crate) mod settings;
pub(crate) mod values;
pub(crate) mod wait;
