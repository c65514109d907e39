//! The fields of an object that name a cluster or a trust domain.

use federation_crds::cluster_traffic_policy::ClusterTrafficPolicySpec;
use federation_crds::istio::authorization_policy::{IdentityPart, IdentityValue};
use federation_crds::istio::virtual_service::VirtualServiceSpec;
use federation_crds::{EXPORT_TO_ANNOTATION, Kind, Manifest, export_to};
use mesh::model::{CLUSTER_LABEL, Labels};

/// The kinds that have such fields.
pub(super) const KINDS: [Kind; 5] = [
    Kind::AuthorizationPolicy,
    Kind::ClusterTrafficPolicy,
    Kind::ServiceExport,
    Kind::DestinationRule,
    Kind::VirtualService,
];

/// A name in an object.
pub(super) struct Reference {
    pub(super) path: String,
    pub(super) name: Name,
}

pub(super) enum Name {
    Cluster(String),
    /// It may have a `*` at one end.
    TrustDomain(String),
}

pub(super) fn of(manifest: &Manifest) -> Vec<Reference> {
    match manifest {
        Manifest::AuthorizationPolicy(it) => it.spec.identity_values().into_iter().filter_map(trust_domain).collect(),
        Manifest::ClusterTrafficPolicy(it) => of_cluster_policy(&it.spec),
        Manifest::ServiceExport(it) => {
            let path = format!("metadata.annotations[{EXPORT_TO_ANNOTATION:?}]");
            export_to(it).into_iter().flatten().map(|name| cluster(path.clone(), &name)).collect()
        }
        Manifest::DestinationRule(it) => {
            let subsets = it.spec.subsets.iter().enumerate();
            subsets.filter_map(|(index, it)| label(&it.labels, || format!("spec.subsets[{index}].labels"))).collect()
        }
        Manifest::VirtualService(it) => of_matches(&it.spec),
        _ => Vec::new(),
    }
}

fn trust_domain(IdentityValue { path, text, part, .. }: IdentityValue<'_>) -> Option<Reference> {
    let text = text.strip_prefix("spiffe://").unwrap_or(text);
    let domain = match (part, text.split_once('/')) {
        (IdentityPart::TrustDomain, _) => text,
        // A `*` at the start can also stand for a part of the path, as in `*shop/sa/web`.
        (IdentityPart::Principal, Some((domain, rest))) if !domain.starts_with('*') || rest.starts_with("ns/") => {
            domain
        }
        (IdentityPart::Principal, None) if text.ends_with('*') => text,
        (IdentityPart::Principal, _) => return None,
    };
    Some(Reference { path, name: Name::TrustDomain(domain.to_owned()) })
}

fn of_cluster_policy(spec: &ClusterTrafficPolicySpec) -> Vec<Reference> {
    let imports = spec.import_from.iter().flatten().enumerate();
    let mut all = Vec::from_iter(imports.map(|(index, name)| cluster(format!("spec.importFrom[{index}]"), name)));

    for (number, tier) in spec.tiers.iter().flatten().enumerate() {
        let path = |index| format!("spec.tiers[{number}].clusters[{index}].name");
        all.extend(tier.clusters.iter().enumerate().map(|(index, it)| cluster(path(index), &it.name)));
    }
    all
}

fn of_matches(spec: &VirtualServiceSpec) -> Vec<Reference> {
    let mut all = Vec::new();
    let mut add = |list: &str, number: usize, matches: Vec<&Labels>| {
        for (index, labels) in matches.into_iter().enumerate() {
            all.extend(label(labels, || format!("spec.{list}[{number}].match[{index}].sourceLabels")));
        }
    };

    for (number, rule) in spec.http.iter().enumerate() {
        add("http", number, rule.matches.iter().map(|it| &it.source_labels).collect());
    }
    for (number, rule) in spec.tls.iter().enumerate() {
        add("tls", number, rule.matches.iter().map(|it| &it.source_labels).collect());
    }
    for (number, rule) in spec.tcp.iter().enumerate() {
        add("tcp", number, rule.matches.iter().map(|it| &it.source_labels).collect());
    }
    all
}

fn label(labels: &Labels, path: impl FnOnce() -> String) -> Option<Reference> {
    labels.get(CLUSTER_LABEL).map(|name| cluster(path(), name))
}

fn cluster(path: String, name: &str) -> Reference {
    Reference { path, name: Name::Cluster(name.to_owned()) }
}
