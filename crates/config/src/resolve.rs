//! Resolves the references between the objects of a cluster.

pub mod addresses;
