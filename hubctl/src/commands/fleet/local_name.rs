//! A hint for commands that call a service of another cluster by its short name. With capture the name does not resolve, so
//! no sidecar sees a request that it could answer with the hint.

use fleet::{Fleet, converge};
use mesh::model::{Host, Namespace, Reason, ServiceName};

/// The hint for a command that has failed in a workload, if it names a service that only other clusters have.
pub(super) fn hint(fleet: &Fleet, workload: &str, command: &[String]) -> Option<String> {
    let (cluster, pod) = fleet.pod(workload).ok()?;
    let imports = converge::imports(fleet.plan());
    let service = command.iter().filter_map(|word| local_name(word, &pod.namespace)).find(|name| {
        let is_it = |namespace: &Namespace, service: &str| namespace == name.namespace() && service == name.name();
        !cluster.services.iter().any(|own| is_it(&own.namespace, &own.name))
            && imports.iter().any(|it| it.to.name == cluster.name && is_it(&it.service.namespace, &it.service.name))
    })?;
    let reason = Reason::ExportedElsewhere { host: service.clusterset_host() };
    Some(format!("hint: the fleet file has no {service} in {}; {reason}", cluster.name))
}

/// The service of the own cluster that a URL or `host:port` names.
fn local_name(word: &str, namespace: &Namespace) -> Option<ServiceName> {
    let url = probe::call::parse_url(word).ok().filter(|_| word.contains(':'))?;
    match Host::parse(url.host()?, namespace) {
        Host::Cluster(name) => Some(name),
        _ => None,
    }
}
