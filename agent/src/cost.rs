//! Tests that a change costs two agents the same among 1,000 exported services as among 100.
//!
//! Allocations stand for computations: whatever visits all objects to clone, decode or collect them allocates. No delay of
//! a main file ends here, because those writes follow the time, and not the changes.

mod agent;
mod kubernetes;
mod manifests;
mod measure;
mod pair;

use manifests::{POLICY, ROUTE, export, service};
use pair::Pair;

#[test]
fn a_change_costs_the_same_among_1000_exports_as_among_100() {
    let exported = |pods| service("team-0", 0, pods) + &export(0, 0);
    let another = service("team-0", 2000, 2) + &export(0, 2000);
    let changes = [
        ("a pod comes", exported(3), 1),
        ("a pod goes", exported(2), 1),
        ("a policy comes", exported(2) + POLICY, 0),
        ("a route replaces it", exported(2) + ROUTE, 0),
        ("the last pod goes", exported(0), 1),
        ("an export goes", service("team-0", 0, 2), 1),
        ("an export comes", exported(2), 1),
        ("a new service is exported", exported(2) + &another, 1),
        ("that service goes", exported(2), 1),
    ];
    let mut pairs = [100, 1000].map(Pair::new);
    let mut growing = Vec::new();

    for (name, text, hub_operations) in changes {
        let [small, large] = pairs.each_mut().map(|pair| pair.change(&text));
        println!("{name}:\n  among 100: {small:?}\n  among 1,000: {large:?}");
        assert_eq!([small.hub_operations, large.hub_operations], [hub_operations; 2], "{name}");

        growing.extend(large.has_grown_from(&small).then_some(name));
    }

    assert_eq!(growing, [] as [&str; 0]);
    pairs.iter_mut().for_each(Pair::assert_in_sync);
}
