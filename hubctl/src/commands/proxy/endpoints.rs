//! Endpoints of a view as text, with their load at the proxy.

use admin_api::proxy::EndpointRow as Load;
use admin_api::view::{Endpoint, Group, View};
use serde::Serialize;

use crate::kubernetes::hub_address::bracketed;

/// One endpoint or remote group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(super) struct EndpointRow {
    pub(super) service: String,
    pub(super) endpoint: String,
    pub(super) address: String,
    pub(super) ready: String,
    pub(super) active: u64,
    pub(super) state: String,
}

/// The endpoints and remote groups of the services that the proxy has requested; then the endpoints that it uses and
/// the view does not contain, such as hosts outside the mesh and the pods of other clusters.
pub(super) fn rows(view: &View, loads: &[Load]) -> Vec<EndpointRow> {
    let mut rows = Vec::new();
    for (name, service) in view.destinations() {
        rows.extend(service.endpoints.iter().map(|endpoint| local(name, endpoint, loads)));
        for (cluster, import) in &service.imports {
            rows.extend(import.groups.iter().map(|group| remote(name, cluster, group, loads)));
        }
    }
    let others = loads.iter().filter(|load| !rows.iter().any(|row| row.covers(&load.endpoint)));
    let others: Vec<EndpointRow> = others.map(outside_view).collect();
    rows.extend(others);
    rows
}

impl EndpointRow {
    fn covers(&self, endpoint: &str) -> bool {
        let ip = |text: &str| text.rsplit_once(':').map(|(ip, _)| ip.to_owned());
        (ip(&self.address).is_some() && ip(&self.address) == ip(endpoint))
            || self.endpoint.replace(['(', ')'], "").replace(',', " ") == endpoint
    }
}

fn local(service: &str, endpoint: &Endpoint, loads: &[Load]) -> EndpointRow {
    let ip = bracketed(&endpoint.address);
    let ports: Vec<String> = endpoint.ports.values().map(ToString::to_string).collect();
    let load: Vec<&Load> = ports.iter().flat_map(|port| load(loads, &format!("{ip}:{port}"))).collect();
    EndpointRow {
        service: service.to_owned(),
        endpoint: endpoint.name.clone(),
        address: format!("{ip}:{}", ports.join(",")),
        ready: if endpoint.ready { "yes" } else { "no" }.to_owned(),
        active: active(&load),
        state: state(&load),
    }
}

fn remote(service: &str, cluster: &str, group: &Group, loads: &[Load]) -> EndpointRow {
    let name = format!("{cluster}/{}", group.key.service_account);
    let labels: Vec<String> = group.key.labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
    let load = load(loads, format!("{name} {}", labels.join(" ")).trim_end());
    EndpointRow {
        service: service.to_owned(),
        endpoint: if labels.is_empty() { name } else { format!("{name} ({})", labels.join(",")) },
        address: "through the gateways".to_owned(),
        ready: format!("{} healthy", group.healthy),
        active: active(&load),
        state: state(&load),
    }
}

fn outside_view(load: &Load) -> EndpointRow {
    EndpointRow {
        service: load.service.clone(),
        endpoint: load.endpoint.clone(),
        address: String::new(),
        ready: String::new(),
        active: load.active.into(),
        state: state(&[load]),
    }
}

fn load<'a>(loads: &'a [Load], endpoint: &str) -> Vec<&'a Load> {
    loads.iter().filter(|row| row.endpoint == endpoint).collect()
}

fn active(load: &[&Load]) -> u64 {
    load.iter().map(|row| u64::from(row.active)).sum()
}

fn state(load: &[&Load]) -> String {
    let times = load.iter().map(|row| row.ejections).max().unwrap_or_default();
    let worst = load.iter().filter(|row| row.backing_off || row.condition.is_some()).max_by_key(|row| row.backing_off);
    match (load.iter().any(|row| row.ejected), worst, times) {
        (true, _, _) => format!("ejected, {times} times so far"),
        (false, Some(row), _) => row.condition.as_deref().unwrap_or("aside").to_owned(),
        (false, None, 1..) => format!("was ejected {times} times"),
        _ => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn endpoints_are_shown_with_their_load_and_so_are_hosts_outside_the_view() {
        let view = json!({"services": {"default/reviews": {
            "endpoints": [{"name": "reviews-1", "address": "10.0.0.1", "ports": {"80": 9080}, "ready": true}],
            "imports": {"west": {"groups": [{"key": {"service_account": "reviews", "labels": {"version": "v2"}}, "healthy": 2}]}},
        }}, "entries": {}});
        let loads = json!([
            {"service": "", "endpoint": "10.0.0.1:9080", "active": 3, "ejected": true, "ejections": 2, "aside": false},
            {"service": "", "endpoint": "west/reviews version=v2", "active": 1, "ejected": false, "ejections": 0, "aside": true,
                "condition": "aside: no gateway has a path to its cluster"},
            {"service": "x", "endpoint": "192.0.2.1:443", "active": 0, "ejected": false, "ejections": 0, "aside": false},
        ]);
        let rows = rows(&from_value(view).unwrap(), &from_value::<Vec<Load>>(loads).unwrap());
        assert_eq!(rows.len(), 3);
        assert_eq!(rows[0].state, "ejected, 2 times so far");
        assert_eq!((rows[0].active, rows[0].address.as_str()), (3, "10.0.0.1:9080"));
        assert_eq!(rows[1].endpoint, "west/reviews (version=v2)");
        assert_eq!(rows[1].state, "aside: no gateway has a path to its cluster");
        assert_eq!(rows[2].endpoint, "192.0.2.1:443");
    }
}
