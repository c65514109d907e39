//! Whether a gateway may connect to an address that DNS returned for a backend of `kind: Hostname`.

use std::net::IpAddr;

use crate::model::{BackendScope, Namespace, ServiceName, View, is_node_local};

/// Whoever writes the route can choose the answer of DNS too, so it must not lead into another namespace. The view must
/// have the owner of the address, if there is one.
pub fn is_in_backend_scope(view: &View, scope: &BackendScope, address: IpAddr) -> bool {
    let is_allowed = |namespace: &Namespace| {
        scope.entry.as_ref().is_some_and(|it| it.namespace() == namespace) || scope.granted.contains(namespace)
    };
    let is_permitted = view.addresses.get(&address.to_canonical()).is_none_or(|owner| match &owner.pod {
        // Any namespace can list any address as an unmeshed endpoint, which must not block the backends of others.
        Some(pod) => pod.identity.as_ref().is_none_or(|identity| is_allowed(identity.namespace())),
        None => owner.services.iter().map(ServiceName::namespace).all(is_allowed),
    });
    is_permitted && !is_node_local(address)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{AddressEntry, PlainPorts, Pod};

    #[test]
    fn an_answer_of_dns_does_not_lead_into_another_namespace() {
        let pod = |namespace: Option<&str>| Pod {
            name: "a".to_owned(),
            identity: namespace.map(|it| format!("spiffe://east.demo/ns/{it}/sa/a").parse().unwrap()),
            plain_ports: PlainPorts::default(),
        };
        let scope = BackendScope { entry: "blog/api.example".parse().ok(), granted: ["bank".parse().unwrap()].into() };
        let owners = [
            (Some(pod(Some("shop"))), false),
            (Some(pod(Some("blog"))), true),
            (Some(pod(Some("bank"))), true),
            (Some(pod(None)), true),
            (None, false),
        ];
        for (pod, expected) in owners {
            let address = "10.0.0.1".parse().unwrap();
            let mut view = View::default();
            let owner = AddressEntry { address, services: ["shop/a".parse().unwrap()].into(), pod };
            view.addresses.insert(address, owner.into());
            let answers = ["10.0.0.1", "::ffff:10.0.0.1", "192.0.2.1", "169.254.0.1"];
            let allowed = answers.map(|it| is_in_backend_scope(&view, &scope, it.parse().unwrap()));
            assert_eq!(allowed, [expected, expected, true, false]);
        }
    }
}
