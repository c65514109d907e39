//! Which services the clusters should see of each other, from what their agents export and import. Pure.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::agent::{Condition, Export, ImportedCluster};
use mesh::model::Protocol;

use crate::installation::model::Import;

/// `/debug/exports` and `/debug/imports` of the agent of one cluster.
pub(crate) struct Agent<'a> {
    pub(crate) cluster: &'a str,
    /// Services are imported only where their namespace exists.
    pub(crate) namespaces: &'a BTreeSet<String>,
    pub(crate) exports: &'a [Export],
    pub(crate) imports: &'a [ImportedCluster],
}

/// Imports by exporter, importer, namespace and name.
#[derive(Default)]
struct Expected<'a>(BTreeMap<[&'a str; 4], Import>);

/// Every valid export in each other cluster that it is for, and what is imported from clusters that are not among these.
pub(crate) fn imports(agents: &[Agent<'_>]) -> Vec<Import> {
    let mut expected = Expected::default();
    for from in agents {
        for export in from.exports {
            let valid = !export.conditions.first().is_some_and(Condition::is_false);
            let Some(content) = export.content.as_ref().filter(|_| valid) else { continue };
            let offered = |to: &&Agent<'_>| {
                let only = &content.to_clusters;
                to.cluster != from.cluster && (only.is_empty() || only.iter().any(|it| it == to.cluster))
            };
            for to in agents.iter().filter(offered) {
                expected.add(&export.service, &content.protocols, from.cluster, to);
            }
        }
    }

    expected.add_imported(agents, |_| true);
    expected.0.into_values().collect()
}

/// Only what is imported from members that are not among these clusters.
pub(crate) fn of_other_members(agents: &[Agent<'_>]) -> Vec<Import> {
    let mut expected = Expected::default();
    expected.add_imported(agents, |from| agents.iter().all(|it| it.cluster != from));
    expected.0.into_values().collect()
}

impl<'a> Expected<'a> {
    fn add_imported(&mut self, agents: &[Agent<'a>], is_wanted: impl Fn(&str) -> bool) {
        for to in agents {
            for from in to.imports.iter().filter(|from| is_wanted(&from.cluster)) {
                let present = from.exports.iter().filter(|export| export.present);
                present.for_each(|export| self.add(&export.service, &export.protocols, &from.cluster, to));
            }
        }
    }

    fn add(&mut self, service: &'a str, protocols: &[String], from: &'a str, to: &Agent<'a>) {
        let Some((namespace, name)) = service.split_once('/') else { return };
        if to.namespaces.contains(namespace) {
            self.0.entry([from, to.cluster, namespace, name]).or_insert_with(|| Import {
                namespace: namespace.to_owned(),
                name: name.to_owned(),
                from: from.to_owned(),
                to: to.cluster.to_owned(),
                ports: ports(protocols),
            });
        }
    }
}

/// The ports of an export, each `<port>/<protocol>`. One of an unknown protocol is only connected to.
pub(crate) fn ports(protocols: &[String]) -> Vec<(u16, Protocol)> {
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
            exports: &from_value::<Vec<_>>(json!([
                export("default/reviews", &[], "True"),
                export("default/private", &["north"], "True"),
                export("shop/cart", &[], "True"),
                export("default/broken", &[], "False"),
            ]))
            .unwrap(),
            imports: &[],
            namespaces: &["default", "shop"].map(str::to_owned).into(),
        };
        let east = Agent {
            cluster: "east",
            exports: &[],
            imports: &from_value::<Vec<_>>(json!([
                {"cluster": "west", "exports": [{"service": "default/reviews", "present": true}]},
                {"cluster": "south", "exports": [
                    {"service": "default/ratings", "present": true, "protocols": ["80/http2"]},
                    {"service": "default/gone", "present": false},
                ]},
            ]))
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
