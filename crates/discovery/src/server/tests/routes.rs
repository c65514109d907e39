//! The routes of a gateway apart from the rest of its workload.

use std::sync::Arc;

use api::discovery as wire;
use api::xds::Resource;
use mesh::model::{GatewayConfig, Workload};
use proptest::collection::vec;
use proptest::prelude::*;
use prost::Message;

use super::{ClientSession, node, peer, services, settle, snapshot};
use crate::kind::Kind;
use crate::routes::is_only_changes;
use crate::server::{Session, Snapshot};

const NODE: &str = "edge~default/web-1";
const NAME: &str = "default/web-1";

/// The number of a host, and the content of its routes.
type Host = (u16, u8);

/// A gateway with a server for each list of hosts. Those of the first server keep their order.
fn gateway(locality: &str, servers: &[Vec<Host>]) -> Workload {
    let object = |name: u8| format!(r#"{{"kind":"K","namespace":"default","name":"n{name}"}}"#);
    let host = |(number, content): &Host| {
        let wildcard = if number % 3 == 0 { "*." } else { "" };
        format!(r#"{{"host":"{wildcard}h{number}.test","routes":{{"origin":{},"gateways":[]}}}}"#, object(*content))
    };
    let server = |(index, hosts): (usize, &Vec<Host>)| {
        let (object, routes) = (object(0), hosts.iter().map(host).collect::<Vec<_>>().join(","));
        let origin = format!(r#"{{"object":{object},"path":"{index}"}}"#);
        format!(r#"{{"origin":{origin},"gateway":"g","protocol":"http","hosts":[],"routes":[{routes}]}}"#)
    };
    let servers = servers.iter().enumerate().map(server).collect::<Vec<_>>().join(",");
    let config = format!(r#"{{"gateway":{{"listeners":[{{"port":80,"target_port":80,"servers":[{servers}]}}]}}}}"#);
    let (namespace, name, locality) = ("default".into(), "web-1".into(), locality.into());
    let message = wire::Workload { namespace, name, locality, config: config.into_bytes(), ..Default::default() };
    let mut workload = Workload::try_from(&message).unwrap();
    for server in Arc::make_mut(&mut workload.config).gateway.iter_mut().flat_map(GatewayConfig::servers_mut).skip(1) {
        Arc::make_mut(server).routes.sort_by(|one, other| one.host.sort_key().cmp(&other.host.sort_key()));
    }
    workload
}

/// A gateway with 100 hosts, of which the first has this content.
fn large(content: u8) -> Workload {
    gateway("", &[Vec::new(), (0..100).map(|number| (number, if number == 0 { content } else { 0 })).collect()])
}

fn with(previous: Option<&Arc<Snapshot>>, workload: &Workload) -> Arc<Snapshot> {
    let mut next = Arc::unwrap_or_clone(previous.cloned().unwrap_or_else(|| snapshot(1, &services(&[]))));
    next.insert_workload(NAME.to_owned(), workload);
    Arc::new(next)
}

/// Connects to a new agent that has this workload.
fn connect(client: &mut ClientSession, workload: &Workload) -> Session {
    let mut server = Session::new(peer(NODE));
    server.handle_snapshot(with(None, workload));
    client.handle_disconnected();
    let requests = client.handle_connected();
    settle(&mut server, client, requests);
    assert_eq!(client.state().view.workload.as_deref(), Some(workload));
    server
}

/// Publishes a workload, checks that the client has it after one response, and returns what was sent.
#[track_caller]
fn publish(server: &mut Session, client: &mut ClientSession, workload: &Workload) -> Option<Resource> {
    server.handle_snapshot(with(server.snapshot(), workload));
    let sent = server.poll_response().map(|mut response| {
        server.handle_request(&client.handle_response(&response).unwrap().reply).unwrap();
        response.resources.remove(0)
    });
    assert_eq!(client.state().view.workload.as_deref(), Some(workload));
    sent
}

fn routes(client: &ClientSession) -> Vec<Arc<mesh::model::HostRoutes>> {
    let gateway = client.state().view.workload.as_ref().unwrap().config.gateway.as_ref().unwrap();
    gateway.servers().flat_map(|server| &server.routes).map(|host| Arc::clone(&host.routes)).collect()
}

#[test]
fn a_change_sends_one_host_and_shares_the_others() {
    let mut client = ClientSession::new(node(NODE));
    let mut server = connect(&mut client, &large(0));
    let before = routes(&client);
    let sent = publish(&mut server, &mut client, &large(1)).unwrap();
    let changes = wire::RouteChanges::decode(&sent.resource.unwrap().value[..]).unwrap();
    assert_eq!((changes.workload, changes.hosts.len()), (None, 1));
    assert_eq!(before.iter().zip(routes(&client)).filter(|(old, new)| Arc::ptr_eq(old, new)).count(), 99);
}

#[test]
fn the_cache_has_the_whole_workload_and_another_agent_continues_from_it() {
    let mut client = ClientSession::new(node(NODE));
    let mut server = connect(&mut client, &large(0));
    publish(&mut server, &mut client, &large(1));
    let cached = client.export().responses();
    let workloads = cached.iter().find(|response| response.type_url == Kind::Workload.type_url()).unwrap();
    let body = workloads.resources[0].resource.as_ref().unwrap();
    assert_eq!(body.type_url, Kind::Workload.type_url());
    assert_eq!(body.value, wire::Workload::from(&large(1)).encode_to_vec());

    let mut restarted = ClientSession::new(node(NODE));
    assert_eq!(restarted.import(&cached), []);
    let before = routes(&restarted);
    let mut other = connect(&mut restarted, &large(1));
    assert!(Arc::ptr_eq(&before[0], &routes(&restarted)[0]), "nothing is sent again");
    assert!(is_only_changes(&publish(&mut other, &mut restarted, &large(2)).unwrap()));
}

#[test]
fn a_client_that_rejected_or_omitted_something_gets_the_whole_workload() {
    let damages: [fn(&mut wire::RouteChanges); 3] = [
        |changes| changes.base_version.clear(),
        |changes| changes.hosts[0].config = b"{".to_vec(),
        |changes| changes.hosts[0].config = br#"{"routes":[{"host":"not a host"}]}"#.to_vec(),
    ];
    for (damage, hosts) in damages.into_iter().zip([100, 100, 99]) {
        let mut client = ClientSession::new(node(NODE));
        let mut server = connect(&mut client, &large(0));
        server.handle_snapshot(with(server.snapshot(), &large(1)));
        let mut response = server.poll_response().unwrap();
        let body = &mut response.resources[0].resource.as_mut().unwrap().value;
        let mut changes = wire::RouteChanges::decode(&body[..]).unwrap();
        damage(&mut changes);
        *body = changes.encode_to_vec();
        server.handle_request(&client.handle_response(&response).unwrap().reply).unwrap();
        assert_eq!(routes(&client).len(), hosts);
        assert!(!is_only_changes(&publish(&mut server, &mut client, &large(2)).unwrap()));
        assert!(is_only_changes(&publish(&mut server, &mut client, &large(3)).unwrap()));
    }
}

proptest! {
    #[test]
    fn a_client_has_each_version_after_one_response(
        versions in vec(("[ab]", vec(vec((0..12_u16, 0..2_u8), 0..6), 0..4), proptest::bool::weighted(0.1)), 1..12),
    ) {
        let mut client = ClientSession::new(node(NODE));
        let mut server = connect(&mut client, &gateway("", &[]));
        for (locality, servers, moves) in versions {
            let workload = gateway(&locality, &servers);
            if moves {
                server = connect(&mut client, &workload);
            }
            publish(&mut server, &mut client, &workload);
            prop_assert_eq!(server.snapshot(), Some(&with(None, &workload)));
        }
    }
}
