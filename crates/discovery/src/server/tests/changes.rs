//! A session that is told what changed sends the same as one that looks at everything.

use super::*;
use crate::server::Changes;

#[derive(Debug, Clone)]
enum Step {
    Service(u8, Option<u64>),
    Share(u8, bool),
    Hold(bool),
    Owner(&'static str),
    Subscribe(u8),
    Unsubscribe(u8),
    /// Responses are sent; their replies wait for [`Step::Reply`].
    Send,
    Reply,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        3 => (0..3u8, proptest::option::of(1..4u64)).prop_map(|(number, serial)| Step::Service(number, serial)),
        1 => (0..3u8, any::<bool>()).prop_map(|(number, is_shared)| Step::Share(number, is_shared)),
        1 => any::<bool>().prop_map(Step::Hold),
        1 => prop_oneof![Just("web"), Just("db")].prop_map(Step::Owner),
        2 => (0..3u8).prop_map(Step::Subscribe),
        1 => (0..3u8).prop_map(Step::Unsubscribe),
        4 => Just(Step::Send),
        3 => Just(Step::Reply),
    ]
}

fn change(snapshot: &mut Snapshot, step: &Step) {
    let key = |number| format!("default/s{number}");
    match *step {
        Step::Service(number, Some(serial)) => {
            snapshot.insert(Kind::Service, key(number), &service(&format!("s{number}"), serial));
        }
        Step::Service(number, None) => snapshot.remove(Kind::Service, &key(number)),
        Step::Share(number, true) => drop(snapshot.shared_services.insert(key(number))),
        Step::Share(number, false) => drop(snapshot.shared_services.remove(&key(number))),
        Step::Hold(is_held) => snapshot.held = is_held.then(|| (Kind::Service, [key(0)].into())).into_iter().collect(),
        Step::Owner(account) => snapshot.set_owner("default/web-1", Some(spiffe("default", account))),
        Step::Subscribe(_) | Step::Unsubscribe(_) | Step::Send | Step::Reply => {}
    }
}

proptest! {
    #[test]
    fn knowing_the_changes_changes_no_response(
        id in prop_oneof![Just("sidecar~default/web-1"), Just("gateway~isthmus-system/gw-1")],
        steps in proptest::collection::vec(step(), 0..60),
    ) {
        let [mut told, mut looking] = [(); 2].map(|()| Session::new(peer(id)));
        let (mut client, mut current) = (ClientSession::new(node(id)), snapshot(1, &services(&[("s0", 1)])));
        told.handle_snapshot(Arc::clone(&current));
        let (mut requests, mut replies) = (client.handle_connected(), Vec::new());
        for step in &steps {
            let mut next = Snapshot { revision: current.revision + 1, ..Snapshot::clone(&current) };
            change(&mut next, step);
            let before = std::mem::replace(&mut current, Arc::new(next));
            told.handle_changes(Arc::clone(&current), &Changes::between(&before, &current));
            looking.handle_snapshot(Arc::clone(&current));
            match step {
                Step::Subscribe(number) => requests.extend(client.handle_subscribe(name(&format!("s{number}")))),
                Step::Unsubscribe(number) => requests.extend(client.handle_unsubscribe(vec![name(&format!("s{number}"))])),
                Step::Reply => requests.append(&mut replies),
                _ => {}
            }
            for request in requests.drain(..) {
                prop_assert_eq!(told.handle_request(&request), looking.handle_request(&request));
            }
            if matches!(step, Step::Send) {
                let sent: Vec<_> = std::iter::from_fn(|| told.poll_response()).collect();
                prop_assert_eq!(&sent, &std::iter::from_fn(|| looking.poll_response()).collect::<Vec<_>>());
                prop_assert_eq!(told.progress(), looking.progress());
                replies.extend(sent.iter().filter_map(|response| Some(client.handle_response(response)?.reply)));
            }
        }
    }
}

#[test]
fn a_change_concerns_only_those_who_want_its_name() {
    let changes = Changes::between(
        &snapshot(1, &services(&[("a", 1), ("b", 1)])),
        &snapshot(2, &services(&[("a", 1), ("b", 2)])),
    );
    assert_eq!(changes.names(Kind::Service).unwrap(), ["default/b"]);
    assert!(changes.names(Kind::Workload).unwrap().is_empty());
    assert!(!changes.affects_visibility_for(&"default/web-1".to_owned()));
}
