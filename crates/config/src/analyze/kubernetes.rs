//! What fails only on Kubernetes, where a clusterset address is the cluster IP of a Service, and the cluster's own DNS
//! answers for the names of Services.

use std::collections::{BTreeMap, BTreeSet};

use federation_crds::{GLOBAL_LABEL, Kind, Manifest};
use mesh::CollectTree as _;
use mesh::model::{CLUSTERSET_ZONE, ServiceName};

use super::exported_routing::object;
use super::findings::Findings;
use crate::finding::codes;
use crate::inventory::Configuration;
use crate::resolve::host_names::host_names;
use crate::resolve::local::LocalCluster;

/// What is known of a Kubernetes cluster besides its objects.
#[derive(Debug, Clone, Default)]
pub struct Kubernetes {
    /// The [zones of aliases](super::ClusterManifests::zones_of_aliases) that the cluster's DNS does not forward to
    /// the DNS shim.
    pub unforwarded_zones: BTreeSet<String>,
}

/// Reports each missing namespace of these imports once, because a namespace can have hundreds of them.
pub(super) fn check_namespaces<'a>(
    manifests: &[Manifest],
    imports: impl IntoIterator<Item = &'a ServiceName>,
    found: &mut Findings,
) {
    let namespaces = manifests.iter().filter(|it| it.kind() == Kind::Namespace);
    let namespaces: BTreeSet<&str> = namespaces.filter_map(|it| it.metadata().name.as_deref()).collect_tree();

    let mut missing = BTreeMap::<_, BTreeSet<_>>::new();
    for import in imports.into_iter().filter(|it| !namespaces.contains(it.namespace().as_str())) {
        missing.entry(import.namespace()).or_default().insert(import);
    }

    for (namespace, imports) in missing {
        let Some(first) = imports.first() else { continue };
        let names = match imports.len() - 1 {
            0 => format!("{} does", first.clusterset_host()),
            others => format!("{} and {others} more of its clusterset names do", first.clusterset_host()),
        };
        let message = format!("this cluster has no namespace {namespace}, so {names} not resolve here");
        let hint = format!(
            "if pods of this cluster call such a name, run `kubectl create namespace {namespace}`; otherwise nothing \
             needs to change"
        );
        found.add(
            object("ServiceImport", first),
            codes::IMPORT_WITHOUT_NAMESPACE,
            "metadata.namespace",
            message,
            &hint,
        );
    }
}

/// Reports the global Services that are headless.
pub(super) fn check_headless(local: &LocalCluster, found: &mut Findings) {
    let path = format!("metadata.labels[{GLOBAL_LABEL:?}]");
    for (name, _) in local.services.iter().filter(|(_, service)| service.global && service.headless) {
        let message = "the Service is headless, so its name resolves only to the pods of this cluster".to_owned();
        let hint = format!(
            "call {} to reach the pods of other clusters, or give the Service a cluster IP",
            name.clusterset_host()
        );
        found.add(object("Service", name), codes::GLOBAL_HEADLESS, &path, message, &hint);
    }
}

/// Reports the aliases whose targets the cluster's DNS does not send to the DNS shim.
pub(super) fn check_aliases(manifests: &[Manifest], local: &LocalCluster, cluster: &Kubernetes, found: &mut Findings) {
    if cluster.unforwarded_zones.is_empty() {
        return;
    }

    for (name, zone) in aliases(manifests, local).filter(|(_, zone)| cluster.unforwarded_zones.contains(zone)) {
        let message = format!(
            "the cluster's DNS resolves this alias and does not forward {zone} to the DNS shim, so the alias does not \
             lead into the mesh, even for pods with a sidecar"
        );
        let hint = "run `hubctl install dns`, or replace the alias with a Service that has the name of the exported \
                    service and the label isthmus.dev/global: \"true\"";
        found.add(object("Service", name), codes::ALIAS_NOT_FORWARDED, "spec.externalName", message, hint);
    }
}

/// The Services of type ExternalName whose targets only the DNS shim resolves, each with the zone to forward to it.
pub(super) fn aliases<'a>(
    manifests: &[Manifest],
    local: &'a LocalCluster,
) -> impl Iterator<Item = (&'a ServiceName, String)> + use<'a> {
    let host_names = host_names(&Configuration::default().followed_by(manifests), local);

    local.services.iter().filter_map(move |(name, service)| {
        let target = service.names.external_name.as_ref()?.trim_end_matches('.').to_ascii_lowercase();
        match target.strip_suffix(CLUSTERSET_ZONE).is_some_and(|rest| rest.ends_with('.')) {
            true => Some((name, CLUSTERSET_ZONE.to_owned())),
            false => host_names.contains_key(&target).then_some((name, target)),
        }
    })
}
