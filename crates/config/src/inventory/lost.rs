//! Objects that were in force and that this build cannot read, and what depends on them.

use federation_crds::Kind;
use mesh::model::ObjectRef;

/// An object that was in force and cannot be read any more. It stays lost until somebody mends or deletes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LostObject {
    /// `None` if not even its name can be read.
    pub object: Option<ObjectRef>,
    /// Where it is, and what is wrong with it.
    pub error: String,
    /// Whoever wrote it may own only its namespace, as on Kubernetes, and must not be able to hold up the others.
    pub is_of_tenant: bool,
}

/// A part of a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope<'a> {
    /// All namespaces.
    Cluster,
    /// One of them.
    Namespace(&'a str),
}

impl Scope<'_> {
    /// Whether the namespace is a part of it.
    pub fn contains(self, namespace: &str) -> bool {
        self == Scope::Cluster || self == Scope::Namespace(namespace)
    }
}

impl LostObject {
    /// Where workloads might let more in without it. `root` is the root namespace.
    pub fn guarded(&self, root: &str) -> Option<Scope<'_>> {
        match self.kind() {
            Some(
                Kind::VirtualService
                | Kind::DestinationRule
                | Kind::ServiceEntry
                | Kind::Gateway
                | Kind::Secret
                | Kind::ServiceExport
                | Kind::ServiceImport
                | Kind::ClusterTrafficPolicy
                | Kind::RateLimitPolicy,
            ) => None,
            // MeshConfig names the root namespace, the authorizers and how paths are compared.
            Some(Kind::ConfigMap) => Some(self.own_scope(crate::mesh_config::ROOT_NAMESPACE)),
            // Policies find their workloads by Services, EndpointSlices and WorkloadEntries.
            _ => Some(self.own_scope(root)),
        }
    }

    /// Where services, their endpoints and their routes might differ without it.
    pub fn routed(&self, root: &str) -> Option<Scope<'_>> {
        match self.kind() {
            Some(Kind::AuthorizationPolicy | Kind::RequestAuthentication) => None,
            _ if self.is_of_tenant => Some(self.own_scope(root)),
            _ => Some(Scope::Cluster),
        }
    }

    fn kind(&self) -> Option<Kind> {
        Some(crate::key_of(self.object.as_ref()?)?.kind)
    }

    fn own_scope(&self, root: &str) -> Scope<'_> {
        match &self.object {
            Some(object) if object.namespace != root => Scope::Namespace(&object.namespace),
            _ => Scope::Cluster,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_depends_on_an_object_follows_from_its_kind_and_namespace() {
        let (all, shop) = (Some(Scope::Cluster), Some(Scope::Namespace("shop")));
        for (name, is_of_tenant, guarded, routed) in [
            ("AuthorizationPolicy shop", false, shop, None),
            ("AuthorizationPolicy root", true, all, None),
            ("PeerAuthentication shop", true, shop, shop),
            ("VirtualService shop", true, None, shop),
            ("VirtualService shop", false, None, all),
            ("ConfigMap istio-system", false, all, all),
            ("KindOfANewerRelease shop", false, shop, all),
            ("", false, all, all),
        ] {
            let object = name.split_once(' ');
            let object =
                object.map(|(kind, at)| ObjectRef { kind: kind.into(), namespace: at.into(), name: "a".into() });
            let lost = LostObject { object, error: String::new(), is_of_tenant };
            assert_eq!((lost.guarded("root"), lost.routed("root")), (guarded, routed), "{name}");
        }
    }
}
