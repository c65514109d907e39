//! Which services the clusters should see of each other, from what their agents export and import. Pure.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::agent::{Condition, Exports, Imports};
use mesh::model::Protocol;

use crate::installation::model::Import;

/// `/debug/exports` and `/debug/imports` of the agent of one cluster.
pub(super) struct Agent<'a> {
    pub(super) cluster: &'a str,
    /// Services are imported only where their namespace exists.
    pub(super) namespaces: &'a BTreeSet<String>,
    pub(super) exports: Exports,
    pub(super) imports: Imports,
}

/// Every valid export in each other cluster that it is for, and what is imported from clusters that are not among these.
pub(super) fn imports(agents: &[Agent<'_>]) -> Vec<Import> {
    let mut imports = BTreeMap::new();
    let mut add = |service: &str, protocols: &[String], from: &str, to: &Agent<'_>| {
        let Some((namespace, name)) = service.split_once('/') else { return };
        if to.namespaces.contains(namespace) {
            let import = Import {
                namespace: namespace.to_owned(),
                name: name.to_owned(),
                from: from.to_owned(),
                to: to.cluster.to_owned(),
                ports: ports(protocols),
            };
            imports.entry([from, to.cluster, namespace, name].map(str::to_owned)).or_insert(import);
        }
    };
    for from in agents {
        for export in &from.exports.exports {
            let valid = !export.conditions.first().is_some_and(Condition::is_false);
            let Some(content) = export.content.as_ref().filter(|_| valid) else { continue };
            let offered = |to: &&Agent<'_>| {
                let only = &content.to_clusters;
                to.cluster != from.cluster && (only.is_empty() || only.iter().any(|it| it == to.cluster))
            };
            agents.iter().filter(offered).for_each(|to| add(&export.service, &content.protocols, from.cluster, to));
        }
    }
    for to in agents {
        for from in &to.imports.clusters {
            let present = from.exports.iter().filter(|export| export.present);
            present.for_each(|export| add(&export.service, &export.protocols, &from.cluster, to));
        }
    }
    imports.into_values().collect()
}

/// The ports of an export, each `<port>/<protocol>`. One of an unknown protocol is only connected to.
fn ports(protocols: &[String]) -> Vec<(u16, Protocol)> {
    let port = |port: &String| {
        let (number, protocol) = port.split_once('/')?;
        let known = [Protocol::Http, Protocol::Http2, Protocol::Grpc, Protocol::TcpServerFirst, Protocol::Udp];
        Some((number.parse().ok()?, known.into_iter().find(|it| it.as_str() == protocol).unwrap_or(Protocol::Tcp)))
    };
    protocols.iter().filter_map(port).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn exports_are_expected_where_they_are_offered_and_their_namespace_exists() {
        let export = |service: &str, to: &[&str], valid: &str| {
            json!({"service": service, "serial": 1, "to_clusters": to, "protocols": ["9080/http", "53/udp", "53/auto"],
                   "conditions": [{"type": "Valid", "status": valid}]})
        };
        let west = Agent {
            cluster: "west",
            exports: from_value(json!({"exports": [
                export("default/reviews", &[], "True"),
                export("default/private", &["north"], "True"),
                export("shop/cart", &[], "True"),
                export("default/broken", &[], "False"),
            ]}))
            .unwrap(),
            imports: from_value(json!({"clusters": []})).unwrap(),
            namespaces: &["default", "shop"].map(str::to_owned).into(),
        };
        let east = Agent {
            cluster: "east",
            exports: from_value(json!({"exports": []})).unwrap(),
            imports: from_value(json!({"clusters": [
                {"cluster": "west", "exports": [{"service": "default/reviews", "present": true}]},
                {"cluster": "south", "exports": [
                    {"service": "default/ratings", "present": true, "protocols": ["80/http2"]},
                    {"service": "default/gone", "present": false},
                ]},
            ]}))
            .unwrap(),
            namespaces: &["default".to_owned()].into(),
        };
        let imports = imports(&[east, west]);
        let seen: Vec<_> = imports.iter().map(|it| (it.from.as_str(), it.to.as_str(), it.name.as_str())).collect();
        assert_eq!(seen, [("south", "east", "ratings"), ("west", "east", "reviews")]);
        assert_eq!(imports[0].ports, [(80, Protocol::Http2)]);
        let expected = [(9080, Protocol::Http), (53, Protocol::Udp), (53, Protocol::Tcp)];
        assert_eq!(imports[1].ports, expected);
    }
}
