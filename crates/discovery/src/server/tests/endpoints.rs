//! Endpoints apart from configuration.

use std::collections::VecDeque;
use std::sync::Arc;

use api::discovery as wire;
use mesh::model::Service;
use proptest::prelude::*;

use super::{ClientSession, name, peer, services, settle, sidecar, snapshot};
use crate::endpoints::is_only_endpoints;
use crate::kind::Kind;
use crate::server::{Session, Snapshot};

/// An endpoint that no proxy accepts.
const INVALID: u32 = 256;

/// Service `a` with a setting and the last byte of its endpoint's address.
fn service(setting: u32, endpoint: u32) -> wire::Service {
    wire::Service {
        config: format!(r#"{{"session_affinity":{setting}}}"#).into_bytes(),
        endpoints: vec![wire::Endpoint { address: format!("10.0.0.{endpoint}"), ..Default::default() }],
        ..super::service("a", endpoint.into())
    }
}

/// A snapshot that has it as a service and as an entry.
fn with(service: wire::Service) -> Arc<Snapshot> {
    let mut snapshot = Arc::unwrap_or_clone(snapshot(1, &services(&[])));
    snapshot.insert(Kind::Service, "default/a".into(), &service);
    snapshot.insert(Kind::Entry, "default/a".into(), &wire::Entry { service: Some(service) });
    Arc::new(snapshot)
}

fn connect(client: &mut ClientSession) -> Session {
    let mut server = Session::new(peer("sidecar~default/web-1"));
    client.handle_disconnected();
    client.handle_subscribe(name("a"));
    let requests = client.handle_connected();
    settle(&mut server, client, requests);
    server
}

/// Publishes a service, checks that the client has it, and returns of each resource whether it was only endpoints.
#[track_caller]
fn publish(server: &mut Session, client: &mut ClientSession, service: wire::Service) -> Vec<bool> {
    let expected = Arc::new(Service::try_from(&service).unwrap());
    server.handle_snapshot(with(service));
    let mut sent = Vec::new();
    while let Some(response) = server.poll_response() {
        for resource in response.resources.iter().filter(|resource| resource.name == "default/a") {
            let text = String::from_utf8_lossy(&resource.resource.as_ref().unwrap().value);
            assert_ne!(text.contains("session_affinity"), is_only_endpoints(resource));
            sent.push(is_only_endpoints(resource));
        }
        server.handle_request(&client.handle_response(&response).unwrap().reply).unwrap();
    }
    assert_eq!(held(client), [Arc::clone(&expected), expected]);
    sent
}

fn held(client: &ClientSession) -> Vec<Arc<Service>> {
    let view = &client.state().view;
    view.services.values().chain(view.service_entries.values()).cloned().collect()
}

#[test]
fn a_change_of_endpoints_sends_and_parses_no_document() {
    let mut client = sidecar();
    let mut server = connect(&mut client);
    assert_eq!(publish(&mut server, &mut client, service(1, 1)), [false; 2]);
    let before = held(&client);
    assert_eq!(publish(&mut server, &mut client, service(1, 2)), [true; 2]);
    let none = wire::Service { endpoints: Vec::new(), imports: Vec::new(), ..service(1, 2) };
    assert_eq!(publish(&mut server, &mut client, none), [true; 2]);
    assert!(before.iter().zip(held(&client)).all(|(before, now)| Arc::ptr_eq(&before.config, &now.config)));
    assert_eq!(publish(&mut server, &mut client, service(2, 3)), [false; 2]);
}

#[test]
fn the_cache_has_whole_services_and_another_agent_goes_on_from_it() {
    let mut client = sidecar();
    let mut server = connect(&mut client);
    publish(&mut server, &mut client, service(1, 1));
    publish(&mut server, &mut client, service(1, 2));
    let cached = client.export().responses();
    assert!(!cached.iter().flat_map(|response| &response.resources).any(is_only_endpoints));

    let mut restarted = sidecar();
    assert_eq!(restarted.import(&cached), []);
    assert_eq!(held(&restarted), held(&client));
    let mut other = connect(&mut restarted);
    assert_eq!(publish(&mut other, &mut restarted, service(1, 3)), [true; 2]);
}

#[test]
fn what_was_refused_is_sent_whole_when_its_endpoints_change() {
    let mut client = sidecar();
    let mut server = connect(&mut client);
    publish(&mut server, &mut client, service(1, 1));
    server.handle_snapshot(with(service(2, INVALID)));
    settle(&mut server, &mut client, Vec::new());
    assert_eq!(publish(&mut server, &mut client, service(2, 2)), [false; 2]);
    assert_eq!(publish(&mut server, &mut client, service(2, 3)), [true; 2]);
}

#[derive(Debug, Clone)]
enum Step {
    Publish(u32, u32),
    DeliverResponses,
    DeliverRequest,
    Unsubscribe,
    Subscribe,
    /// To an agent that is ahead or behind.
    Move(u32, u32),
}

fn step() -> impl Strategy<Value = Step> {
    let endpoint = || INVALID - 3..=INVALID;
    prop_oneof![
        4 => (0..2_u32, endpoint()).prop_map(|(setting, endpoint)| Step::Publish(setting, endpoint)),
        4 => Just(Step::DeliverResponses),
        12 => Just(Step::DeliverRequest),
        1 => Just(Step::Unsubscribe),
        2 => Just(Step::Subscribe),
        1 => (0..2_u32, endpoint()).prop_map(|(setting, endpoint)| Step::Move(setting, endpoint)),
    ]
}

proptest! {
    /// With messages under way in both directions, a client only ever has a service as it was published, never the
    /// endpoints of one version with the configuration of another, and in the end the newest.
    #[test]
    fn endpoints_and_configuration_always_belong_together(steps in prop::collection::vec(step(), 1..80)) {
        let mut client = sidecar();
        let mut server = connect(&mut client);
        let (mut requests, mut responses, mut published) = (VecDeque::new(), Vec::new(), Vec::new());
        for step in steps.into_iter().chain([Step::Subscribe, Step::DeliverResponses]) {
            responses.extend(std::iter::from_fn(|| server.poll_response()));
            if let Step::Move(..) = step {
                server = connect(&mut client);
                (requests, responses) = Default::default();
            }
            match step {
                Step::Publish(setting, endpoint) | Step::Move(setting, endpoint) => {
                    published.extend(Service::try_from(&service(setting, endpoint)));
                    server.handle_snapshot(with(service(setting, endpoint)));
                }
                Step::DeliverResponses => {
                    for response in responses.drain(..) {
                        requests.push_back(client.handle_response(&response).unwrap().reply);
                        prop_assert!(held(&client).iter().all(|service| published.contains(&**service)));
                    }
                }
                Step::DeliverRequest => {
                    if let Some(request) = requests.pop_front() {
                        server.handle_request(&request).unwrap();
                    }
                }
                Step::Unsubscribe => requests.extend(client.handle_unsubscribe(vec![name("a")])),
                Step::Subscribe => requests.extend(client.handle_subscribe(name("a"))),
            }
        }
        settle(&mut server, &mut client, requests.into());
        publish(&mut server, &mut client, service(1, 1));
    }
}
