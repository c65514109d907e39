//! Names of clusters and trust domains that no known member has. They are misspelled, or their member joins later.

mod checked;
mod references;

use std::collections::{BTreeMap, BTreeSet};

use federation_crds::{Manifest, nearest};
use mesh::model::{CLUSTER_ZONE, ClusterName, MeshInfo, StringMatch, TrustDomain};

use self::references::{Name, Reference};
use crate::finding::{Finding, codes};
use crate::mesh_config::MeshConfig;
use crate::object::{finding, reference_of};

pub(super) use checked::CheckedNames;

/// What is known about the members of a mesh.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Members {
    /// The trust domain of each known member.
    pub trust_domains: BTreeMap<ClusterName, TrustDomain>,
    /// Whether every unknown name is reported. An agent or a set of files knows too few members for that, and reports
    /// only the names that resemble a known name.
    pub is_complete: bool,
}

/// The names that the objects of one cluster can use.
pub(super) struct KnownNames<'a> {
    /// The trust domains by cluster name, including the local cluster.
    members: BTreeMap<&'a str, &'a str>,
    /// The trust domains that are no member's own: `cluster.local`, and those in MeshConfig.
    other_domains: Vec<&'a str>,
    /// The trust domains that the policies of gateways name. A client certificate can have any of them.
    pub(super) partners: BTreeSet<&'a str>,
    /// The end of the default trust domains of all clusters.
    mesh_suffix: String,
    is_complete: bool,
}

impl<'a> KnownNames<'a> {
    pub(super) fn new(members: &'a Members, mesh: &'a MeshInfo, config: &'a MeshConfig) -> Self {
        let mut by_name = BTreeMap::from([(mesh.cluster.as_str(), mesh.trust_domain.as_str())]);
        by_name.extend(members.trust_domains.iter().map(|(name, domain)| (name.as_str(), domain.as_str())));

        let aliases = config.istio_trust_domain.iter().chain(&config.trust_domain_aliases).map(String::as_str);
        let federated = config.federation.trust_domains.keys().map(TrustDomain::as_str);
        Self {
            members: by_name,
            other_domains: [CLUSTER_ZONE].into_iter().chain(aliases).chain(federated).collect(),
            partners: BTreeSet::new(),
            mesh_suffix: format!(".{}", mesh.mesh_id),
            is_complete: members.is_complete,
        }
    }

    /// The findings about the unknown names in an object.
    pub(super) fn check(&self, manifest: &Manifest) -> Vec<Finding> {
        let note = |Reference { path, name }| {
            let (message, suggestion) = self.unknown(&name)?;
            let advice = suggestion.map_or_else(
                || "`hubctl clusters` lists the members and their trust domains;".to_owned(),
                |known| format!("did you mean {known}?"),
            );
            let hint = format!("{advice} if it is a member that joins later, ignore this finding");
            Some(finding(&reference_of(manifest.key()), path, codes::UNKNOWN_MEMBER, message).hint(hint))
        };
        references::of(manifest).into_iter().filter_map(note).collect()
    }

    /// The message about a name that is to be reported, and the name that was probably meant.
    fn unknown(&self, name: &Name) -> Option<(String, Option<&'a str>)> {
        match name {
            Name::Cluster(name) if !self.members.contains_key(name.as_str()) => {
                let suggestion = self.nearest_cluster(name);
                (self.is_complete || suggestion.is_some())
                    .then(|| (format!("no known member has the name {name:?}"), suggestion))
            }
            Name::TrustDomain(domain) if !self.has_domain(domain) => {
                let suggestion = self.nearest_domain(domain.trim_matches('*'));
                let is_reported = self.is_complete && !self.partners.contains(domain.trim_end_matches('*'));
                (is_reported || suggestion.is_some())
                    .then(|| (format!("no known member has the trust domain {domain:?}"), suggestion))
            }
            Name::Cluster(_) | Name::TrustDomain(_) => None,
        }
    }

    fn has_domain(&self, written: &str) -> bool {
        let written = StringMatch::of_policy_value(written);
        self.members.values().chain(&self.other_domains).any(|domain| written.matches(domain))
    }

    fn nearest_cluster(&self, name: &str) -> Option<&'a str> {
        nearest(name, self.members.keys().copied())
    }

    /// The default trust domains all end alike, so a typo is judged by the cluster's name: `west.demo` is no typo of
    /// `east.demo`.
    fn nearest_domain(&self, domain: &str) -> Option<&'a str> {
        let first_label = domain.split('.').next().unwrap_or_default();
        let custom = self.members.values().copied().filter(|it| !it.ends_with(&self.mesh_suffix));
        let domain_of = |cluster: &str| self.members.get(cluster).copied();

        domain_of(first_label)
            .or_else(|| nearest(domain, self.other_domains.iter().copied().chain(custom)))
            .or_else(|| domain_of(self.nearest_cluster(first_label)?))
    }
}
