//! Whether a client's own gateway accepts a connection from a client without a sidecar (ADR 48).

use crate::model::{ClientLookup, Reason, Service, ServiceName, View, changed_shared_keys};

/// Whether access to a service depends on the pod of an unmeshed client. If so, a gateway holds a connection until it
/// has identified the pod. Calls to other services must not depend on the agent.
pub fn needs_client_pod(service: &Service) -> bool {
    service.unmeshed_clients_from().is_some() || service.config.identifies_clients
}

/// Decides whether a gateway forwards a connection of an unmeshed client to a service port, or keeps it open. The error
/// is the reason for the denial.
pub fn admit_unmeshed_client(view: &View, name: &ServiceName, port: u16, client: &ClientLookup) -> Result<(), Reason> {
    let Some(service) = view.services.get(name).filter(|service| service.listeners.contains_key(&port)) else {
        return Err(Reason::Note { text: "no ClusterTrafficPolicy allows clients without a sidecar".to_owned() });
    };

    let identity = client.as_ref().ok().map(|pod| &pod.identity);
    if identity.zip(view.revocations.as_ref()).is_some_and(|(identity, revoked)| revoked.covers(identity)) {
        return Err(Reason::RevokedClient);
    }

    match (service.unmeshed_clients_from(), client) {
        (Some(_), Err(why)) => Err(Reason::UnidentifiedClient { why: why.to_string() }),
        (Some(list), Ok(pod)) if !list.has_account(&pod.identity) => Err(Reason::UnlistedClient),
        _ => Ok(()),
    }
}

/// Whether [`admit_unmeshed_client`] may decide differently on two views. Changes of endpoints do not count.
pub fn unmeshed_access_differs(before: &View, after: &View) -> bool {
    let differs = |name: &ServiceName| {
        let [old, new] = [before, after].map(|view| {
            let open = view.services.get(name).filter(|service| !service.listeners.is_empty());
            open.map(|service| (&service.listeners, service.unmeshed_clients_from()))
        });
        old != new
    };

    before.revocations != after.revocations
        || changed_shared_keys(&before.services, &after.services).into_iter().any(differs)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::fixture::{Mesh, identity, service};
    use crate::model::{ClientPod, ClusterTraffic, Labels, Revocations, Unidentified};

    fn view(list: Option<&str>) -> View {
        let mut view = Mesh::east().import("db", "west", 1).view();
        let db = Arc::make_mut(view.services.get_mut(&service("db")).unwrap());
        db.listeners.insert(9080, 20_000);
        let unmeshed_clients_from = list.map(|list| list.parse().unwrap());
        Arc::make_mut(&mut db.config).clusters =
            Some(Arc::new(ClusterTraffic { unmeshed_clients_from, ..ClusterTraffic::default() }));
        view
    }

    fn pod(account: &str) -> ClientPod {
        ClientPod { name: "pod".to_owned(), identity: identity("east.demo", account), labels: Labels::new() }
    }

    fn admit(view: &View, client: &ClientLookup) -> Result<(), Reason> {
        admit_unmeshed_client(view, &service("db"), 9080, client)
    }

    #[test]
    fn a_list_admits_only_its_namespaces_and_accounts() {
        for (list, is_admitted) in [
            (None, true),
            (Some("*"), true),
            (Some("default"), true),
            (Some("shop,default/web"), true),
            (Some("default/worker,web"), false),
            (Some(""), false),
        ] {
            assert_eq!(admit(&view(list), &Ok(pod("web"))).is_ok(), is_admitted, "{list:?}");
        }
    }

    #[test]
    fn an_unidentified_client_is_in_no_list() {
        for why in Unidentified::ALL {
            assert_eq!(admit(&view(Some("*")), &Err(why)), Err(Reason::UnidentifiedClient { why: why.to_string() }));
            assert_eq!(admit(&view(None), &Err(why)), Ok(()));
        }
    }

    #[test]
    fn a_revoked_account_and_a_port_without_a_listener_are_denied() {
        let revocations = Revocations { ids: [pod("web").identity].into(), ..Revocations::default() };
        let revoked = View { revocations: Some(Arc::new(revocations)), ..view(None) };

        assert_eq!(admit(&revoked, &Ok(pod("web"))), Err(Reason::RevokedClient));
        assert_eq!(admit(&revoked, &Ok(pod("worker"))), Ok(()));
        assert!(unmeshed_access_differs(&view(None), &revoked));
        assert!(admit_unmeshed_client(&view(None), &service("db"), 22, &Ok(pod("web"))).is_err());
    }

    #[test]
    fn only_listeners_and_lists_make_open_connections_be_checked_again() {
        let mut scaled = view(Some("shop"));
        Arc::make_mut(scaled.services.get_mut(&service("db")).unwrap()).imports.clear();

        assert!(!unmeshed_access_differs(&view(Some("shop")), &scaled));
        assert!(unmeshed_access_differs(&view(Some("shop")), &view(Some("billing"))));
        assert!(unmeshed_access_differs(&view(None), &View::default()));
    }
}
