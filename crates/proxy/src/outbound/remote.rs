//! Connections to other clusters, and what a proxy knows of their pods and paths.

pub(super) mod dialer;
pub(super) mod flows;
pub(super) mod group;
pub(super) mod path_events;
pub(super) mod paths;
mod revise;
