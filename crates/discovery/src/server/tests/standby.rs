//! A session that is answered from the standby copy, and then by its agent again.

use super::*;
use crate::standby::{Generation, StandbyCopy};

#[test]
fn an_evicted_service_comes_from_the_standby_copy_until_the_agent_returns() {
    const NODE: &str = "sidecar~default/web-1";
    let before = snapshot(1, &services(&[("evicted", 1), ("deleted", 1)]));
    let mut copy = StandbyCopy::default();
    copy.apply(Generation::new(Arc::clone(&before)).update_for(&mut Vec::new())).expect("it applies");
    let connect = |client: &mut ClientSession, snapshot| {
        let mut server = Session::new(peer(NODE));
        server.handle_snapshot(snapshot);
        let requests = client.handle_connected();
        settle(&mut server, client, requests);
    };
    let mut client = ClientSession::new(node(NODE));
    client.handle_subscribe(name("evicted"));
    connect(&mut client, before);
    client.handle_unsubscribe(vec![name("evicted")]);
    client.handle_disconnected();
    assert!(client.state().view.services.is_empty());

    for service in ["evicted", "deleted", "created"] {
        client.handle_subscribe(name(service));
    }
    assert_eq!([client.handle_agent_unavailable(&copy), client.handle_agent_unavailable(&copy)], [3, 0]);
    assert_eq!(serials(&client.state().view), services(&[("evicted", 1), ("deleted", 1)]));
    assert!(client.state().unknown.contains(&name("created")) && client.state().absent.is_empty());

    let after = services(&[("evicted", 2), ("created", 1)]);
    connect(&mut client, snapshot(2, &after));
    assert_eq!(serials(&client.state().view), after);
    assert!(client.state().unknown.is_empty() && client.state().absent.contains(&name("deleted")));
}
