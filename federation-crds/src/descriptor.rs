//! What the code needs to know of each kind to watch it, name it, install it and write its status.

use kube::core::ApiResource;

/// The facts about one kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Descriptor {
    /// As written after `kind:`. Kinds of different groups may share a name.
    pub name: &'static str,
    /// As in `kubectl get` and in roles.
    pub plural: &'static str,
    /// Its API group.
    pub api: Api,
    /// Whether its objects are in namespaces.
    pub scope: Scope,
    /// What the agent writes into its status.
    pub status: StatusShape,
}

/// An API group and the versions in which its kinds are read. All versions of a kind have one schema.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Api {
    /// Empty for the core group.
    pub group: &'static str,
    /// The values allowed after `apiVersion:`; the first one is recommended.
    pub versions: &'static [&'static str],
    /// Who defines its kinds.
    pub owner: ApiOwner,
}

/// Who defines a kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ApiOwner {
    /// The kind is built into Kubernetes. Other kinds need a CRD.
    Kubernetes,
    /// Istio, which may be installed in the same cluster.
    Istio,
    /// The Multi-Cluster Services API.
    Mcs,
    /// The Kubernetes Gateway API, whose CRDs users install.
    GatewayApi,
    /// This project.
    Isthmus,
}

/// Where the objects of a kind are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// Each is in a namespace.
    Namespaced,
    /// Objects of the kind are cluster-scoped.
    Cluster,
}

/// What the agent writes into the status of a kind's objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StatusShape {
    /// Nothing: Kubernetes owns the status, or there is none. Problems become events.
    None,
    /// The conditions `Programmed` and `Findings`, and `observedGeneration`.
    Programmed,
    /// The conditions `Valid`, `Ready` and `Conflict` of the MCS API.
    Export,
    /// The agent creates the object and writes its status with it.
    Import,
    /// The status of the Gateway API, which other controllers write too.
    GatewayApi,
}

pub(crate) const CORE: Api = Api { group: "", versions: &["v1"], owner: ApiOwner::Kubernetes };
pub(crate) const DISCOVERY: Api =
    Api { group: "discovery.k8s.io", versions: &["discovery.k8s.io/v1"], owner: ApiOwner::Kubernetes };
pub(crate) const MCS: Api = Api {
    group: "multicluster.x-k8s.io",
    versions: &["multicluster.x-k8s.io/v1beta1", "multicluster.x-k8s.io/v1alpha1"],
    owner: ApiOwner::Mcs,
};
pub(crate) const NETWORKING: Api = Api {
    group: "networking.istio.io",
    versions: &["networking.istio.io/v1", "networking.istio.io/v1beta1", "networking.istio.io/v1alpha3"],
    owner: ApiOwner::Istio,
};
pub(crate) const SECURITY: Api = Api {
    group: "security.istio.io",
    versions: &["security.istio.io/v1", "security.istio.io/v1beta1"],
    owner: ApiOwner::Istio,
};
pub(crate) const TELEMETRY: Api = Api {
    group: "telemetry.istio.io",
    versions: &["telemetry.istio.io/v1", "telemetry.istio.io/v1alpha1"],
    owner: ApiOwner::Istio,
};
pub(crate) const GATEWAY_API: Api = Api {
    group: "gateway.networking.k8s.io",
    versions: &[
        "gateway.networking.k8s.io/v1",
        "gateway.networking.k8s.io/v1beta1",
        "gateway.networking.k8s.io/v1alpha3",
        "gateway.networking.k8s.io/v1alpha2",
    ],
    owner: ApiOwner::GatewayApi,
};
pub(crate) const ISTHMUS: Api =
    Api { group: "isthmus.dev", versions: &["isthmus.dev/v1alpha1"], owner: ApiOwner::Isthmus };

impl Descriptor {
    /// Whether users write its objects to configure the mesh. These kinds have a CRD and conditions.
    pub fn is_configuration(&self) -> bool {
        matches!(self.status, StatusShape::Programmed | StatusShape::Export)
    }

    /// `<plural>.<group>`, the name of its CRD.
    pub fn definition_name(&self) -> String {
        format!("{}.{}", self.plural, self.api.group)
    }

    /// How the API server names the kind in one of its versions.
    pub fn resource(&self, api_version: &str) -> ApiResource {
        ApiResource {
            group: self.api.group.to_owned(),
            version: api_version.rsplit('/').next().unwrap_or_default().to_owned(),
            api_version: api_version.to_owned(),
            kind: self.name.to_owned(),
            plural: self.plural.to_owned(),
        }
    }

    /// Its name in keys, findings and the origins of rules. It includes the group, as in `kubectl get`, if an earlier one
    /// of `all` has the same name. So released names stay, and no two kinds share one.
    pub(crate) fn unique_name<'a>(&self, mut all: impl Iterator<Item = &'a Self>) -> String {
        match all.find(|other| other.name == self.name) {
            Some(first) if first.api.group != self.api.group => format!("{}.{}", self.name, self.api.group),
            _ => self.name.to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Kind, ManifestKey};

    #[test]
    fn a_second_kind_of_a_name_is_told_apart_by_its_group() {
        let first = *Kind::Gateway.descriptor();
        let second = Descriptor { api: Api { group: "gateway.networking.k8s.io", ..first.api }, ..first };
        let names = [first, second].map(|it| it.unique_name([first, second].iter()));
        assert_eq!(names, ["Gateway", "Gateway.gateway.networking.k8s.io"]);
    }

    #[test]
    fn each_kind_is_found_by_its_names() {
        for kind in Kind::ALL.iter().copied() {
            let Descriptor { name, api, .. } = kind.descriptor();
            assert_eq!(Kind::find(api.group, name), Some(kind));
            assert!(api.versions.iter().all(|it| it.rsplit_once('/').map_or("", |it| it.0) == api.group), "{kind}");
            assert_eq!(ManifestKey::parse(&kind.to_string(), "shop", "a").map(|key| key.kind), Some(kind));
        }
        assert_eq!(Kind::find("serving.knative.dev", "Service"), None);
    }
}
