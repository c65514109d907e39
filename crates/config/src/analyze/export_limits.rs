//! Exports that cannot describe their whole Service, so that some calls from other clusters fail.

use std::collections::BTreeSet;

use federation_crds::POD_ADDRESSES_ANNOTATION;
use mesh::CollectTree as _;
use mesh::model::{EXPORTED_GROUPS_MAX, EXPORTED_PODS_MAX, Endpoint, Labels, ObjectRef};

use super::findings::Findings;
use crate::LocalService;
use crate::finding::codes;

/// The labels that divide an export's endpoints into groups, unless the agent is configured with others.
const GROUP_LABELS: [&str; 2] = ["app", "version"];

/// What is wrong, and what to do about it.
struct Problem {
    message: String,
    hint: &'static str,
}

/// Reports the limits that an export exceeds, and a request for global addresses that has no effect. `subsets` are the
/// labels of the subsets that the export carries.
pub(super) fn check(export: &ObjectRef, service: &LocalService, subsets: &[Labels], found: &mut Findings) {
    let name = &format!("{}/{}", export.namespace, export.name);
    let problems = [of_ports(name, service), of_pods(name, service), of_groups(name, service, subsets)];
    for Problem { message, hint } in problems.into_iter().flatten() {
        found.add(export.clone(), codes::EXPORT_INCOMPLETE, "", message, hint);
    }

    if let Some(Problem { message, hint }) = of_global_addresses(name, service) {
        let path = format!("metadata.annotations[{POD_ADDRESSES_ANNOTATION:?}]");
        found.add(export.clone(), codes::WITHOUT_EFFECT, &path, message, hint);
    }
}

fn meshed(service: &LocalService) -> impl Iterator<Item = &Endpoint> {
    service.endpoints.iter().filter(|endpoint| endpoint.identity.is_some())
}

fn of_ports(name: &str, service: &LocalService) -> Option<Problem> {
    (service.headless && service.ports.is_empty() && meshed(service).next().is_some()).then(|| Problem {
        message: format!("other clusters cannot connect to the pods of {name}, because the Service has no ports"),
        hint: "list every port that other clusters use in the Service, including the ports between members",
    })
}

fn of_pods(name: &str, service: &LocalService) -> Option<Problem> {
    // The message has no count, which would change with every pod.
    (service.headless && meshed(service).filter(|it| it.ready).count() > EXPORTED_PODS_MAX).then(|| Problem {
        message: format!("other clusters reach only the first {EXPORTED_PODS_MAX} ready pods of {name}, by name"),
        hint: "divide the pods among several headless Services, or export a Service with a cluster IP",
    })
}

fn of_groups(name: &str, service: &LocalService, subsets: &[Labels]) -> Option<Problem> {
    let selecting: BTreeSet<&String> = subsets.iter().flat_map(Labels::keys).collect_tree();
    let groups: BTreeSet<_> =
        service.endpoints.iter().map(|it| (group_of(it, &selecting), &it.locality)).collect_tree();
    if groups.len() <= EXPORTED_GROUPS_MAX {
        return None;
    }

    let without_localities: BTreeSet<_> = groups.iter().map(|(group, _)| group).collect_tree();
    let (effect, hint) = match without_localities.len() > EXPORTED_GROUPS_MAX {
        true => ("cannot select all of its subsets", "run fewer versions behind one Service, or divide the Service"),
        false => ("do not know the localities of its pods", "run fewer versions, or run each version in fewer zones"),
    };
    let limit = format!("more than {EXPORTED_GROUPS_MAX} combinations of service account, labels and locality");
    Some(Problem { message: format!("{name} has {limit}, so other clusters {effect}"), hint })
}

/// Returns the key by which an export groups an endpoint, without the locality.
fn group_of<'a>(endpoint: &'a Endpoint, selecting: &BTreeSet<&String>) -> impl Ord + use<'a> {
    let label = |key: &str| endpoint.labels.get(key);
    let configured = GROUP_LABELS.map(|key| label(key).or_else(|| label(canonical_labels::recommended_for(key)?)));
    let selected = Vec::from_iter(selecting.iter().map(|key| label(key)));
    let account = endpoint.identity.as_ref().or(endpoint.unmeshed_identity.as_ref()).map(|it| it.account());
    (account, endpoint.identity.is_some(), configured, selected)
}

fn of_global_addresses(name: &str, service: &LocalService) -> Option<Problem> {
    service.export.as_ref().filter(|export| export.has_global_addresses)?;
    if !service.headless {
        let message = format!("has no effect: the Service {name} is not headless");
        return Some(Problem { message, hint: "annotate the export of a Service with clusterIP: None" });
    }

    let lacks_hostname = |it: &Endpoint| service.names.pods.get(&it.name).is_none_or(|names| names.hostname.is_none());
    meshed(service).any(lacks_hostname).then(|| Problem {
        message: format!("has no effect on the pods of {name} that have no hostname"),
        hint: "run the pods in a StatefulSet whose serviceName is this Service",
    })
}
