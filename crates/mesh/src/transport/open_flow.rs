//! Whether a flow that a gateway admitted may stay open. Endpoints come and go without ending it.

use super::admit::{TunnelMode, TunnelRequest};
use crate::model::{ClusterName, Denial, Service, ServiceName, View, changed_shared_keys};

/// Why the destination gateway must end a flow from the cluster `peer`; `None` while its export allows it.
pub fn withdrawn_export(view: &View, peer: &ClusterName, request: &TunnelRequest) -> Option<Denial> {
    let is_exported = |service: &&Service| service.export.as_ref().is_some_and(|export| export.allows(peer));
    let Some(service) = view.services.get(&request.service).map(AsRef::as_ref).filter(is_exported) else {
        return Some(Denial::NotExported);
    };
    if let Some(cluster) = view.clusters.get(peer)
        && let Err(denial) = cluster.check_scope(&request.source, [&request.service].into_iter(), &mut Vec::new())
    {
        return Some(denial);
    }
    if service.port_over(request.port, request.udp).is_none() {
        return Some(Denial::UnknownPort);
    }
    (request.mode == TunnelMode::Unmeshed && denies_unmeshed(service)).then_some(Denial::Policy)
}

/// Why the source gateway must end a flow. A member that loses the right to a name cannot be trusted to end it.
pub fn withdrawn_import(view: &View, cluster: &ClusterName, service: &ServiceName) -> Option<Denial> {
    let scope = view.clusters.get(cluster)?.scope.as_ref()?;
    (!scope.allows_export(service)).then_some(Denial::NotExported)
}

/// Whether [`withdrawn_export`] or [`withdrawn_import`] may differ between two views for any flow.
pub fn exports_differ(before: &View, after: &View) -> bool {
    if before.scopes_differ(after) {
        return true;
    }
    changed_shared_keys(&before.services, &after.services).into_iter().any(|name| {
        let [before, after] = [before, after].map(|view| {
            view.services.get(name).map(|service| (&service.export, &service.ports, denies_unmeshed(service)))
        });
        before != after
    })
}

/// The permission shows only in the endpoints, so a service without unmeshed endpoints denies nothing.
fn denies_unmeshed(service: &Service) -> bool {
    let mut unmeshed = service.endpoints.iter().filter(|endpoint| endpoint.identity.is_none()).peekable();
    unmeshed.peek().is_some() && unmeshed.all(|endpoint| endpoint.unmeshed_identity.is_none())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::fixture::{Mesh, cluster, identity, service};
    use crate::model::ExportPolicy;

    fn view(change: fn(&mut Service)) -> View {
        let mut view = Mesh::east().local("db", 2).view();
        let db = Arc::make_mut(view.services.get_mut(&service("db")).unwrap());
        db.export = Some(ExportPolicy::Everyone);
        db.endpoints[0].unmeshed_identity = db.endpoints[0].identity.take();
        change(db);
        view
    }

    #[test]
    fn a_change_of_the_export_ends_a_flow_and_a_change_of_endpoints_does_not() {
        use TunnelMode::{Mesh, Unmeshed};
        let only_north = |db: &mut Service| db.export = Some(ExportPolicy::Only([cluster("north")].into()));
        let cases = [
            ("no endpoint is left", view(|db| db.endpoints.clear()), Unmeshed, None),
            ("withdrawn", view(|db| db.export = None), Mesh, Some(Denial::NotExported)),
            ("exported to others", view(only_north), Mesh, Some(Denial::NotExported)),
            ("deleted", View::default(), Mesh, Some(Denial::NotExported)),
            ("the port is removed", view(|db| db.ports.clear()), Mesh, Some(Denial::UnknownPort)),
            ("meshed only", view(|db| db.endpoints[0].unmeshed_identity = None), Unmeshed, Some(Denial::Policy)),
        ];
        for (name, after, mode, expected) in cases {
            let (source, group, pod) = (identity("west.demo", "web"), None, None);
            let request = TunnelRequest {
                service: service("db"),
                port: 9080,
                cluster: cluster("east"),
                group,
                pod,
                udp: false,
                mode,
                source,
                is_move: false,
            };
            assert_eq!(withdrawn_export(&view(|_| ()), &cluster("west"), &request), None, "{name}");
            assert_eq!(withdrawn_export(&after, &cluster("west"), &request), expected, "{name}");
            assert_eq!(exports_differ(&view(|_| ()), &after), expected.is_some(), "{name}");
        }
    }
}
