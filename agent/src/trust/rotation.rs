//! Connects the state machine of [`crate::trust::authority`] to the world: operator, proxies, replicas, hub and other clusters.
//! It also acknowledges the rotations of others.

mod acknowledgements;
mod own_facts;
mod provided;
mod proxies;
mod replicas;
mod site;
mod status;
mod task;

pub(crate) use site::Site;
pub(crate) use status::CaMetrics;
pub(crate) use task::Rotator;

#[cfg(test)]
mod tests;
