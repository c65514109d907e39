//! Where MeshConfig is stored.

/// The namespace of mesh-wide objects (MeshConfig `rootNamespace`), and of MeshConfig itself.
pub const ROOT_NAMESPACE: &str = "istio-system";
