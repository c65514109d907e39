//! Clients and agents of different versions.

use std::sync::Arc;

use super::{gateway, peer, serials, services, settle, snapshot};
use crate::kind::Kind;
use crate::server::{Session, Snapshot};

/// Service `a` has a setting that this version does not know.
fn newer_snapshot(revision: u64, others: &[(&str, u64)]) -> Arc<Snapshot> {
    let mut snapshot = Arc::unwrap_or_clone(snapshot(revision, &services(others)));
    let config = br#"{"shape":"round"}"#.to_vec();
    let service = api::discovery::Service { config, ..super::service("a", 1) };
    snapshot.insert(Kind::Service, "default/a".into(), &service);
    snapshot.shared_services.insert("default/a".into());
    Arc::new(snapshot)
}

#[test]
fn a_resource_that_is_partly_understood_is_used_and_reported_while_it_is_held() {
    let (mut server, mut client) = (Session::new(peer("gateway~isthmus-system/gw-1")), gateway());
    server.handle_snapshot(newer_snapshot(1, &[("b", 1)]));
    let requests = client.handle_connected();
    settle(&mut server, &mut client, requests);
    assert_eq!(serials(&client.state().view), services(&[("a", 1), ("b", 1)]));
    let reported = |server: &Session| {
        let progress = &server.progress()[&Kind::Service];
        assert_eq!(progress.refused, None);
        progress.not_understood.clone()
    };
    assert_eq!(reported(&server).as_deref(), Some(r#"Service "default/a": shape"#));

    server.handle_snapshot(newer_snapshot(2, &[("b", 2)]));
    settle(&mut server, &mut client, Vec::new());
    assert_eq!(serials(&client.state().view), services(&[("a", 1), ("b", 2)]));
    assert!(reported(&server).is_some(), "also with the next response, which does not contain it");

    server.handle_snapshot(snapshot(3, &services(&[("a", 2), ("b", 2)])));
    settle(&mut server, &mut client, Vec::new());
    assert_eq!(reported(&server), None);
}
