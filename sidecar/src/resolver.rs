//! Hosts outside the mesh, resolved by the cluster's DNS shim.

pub use proxy::transport::resolve::ShimResolver;
