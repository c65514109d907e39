//! Agent and proxy against each other, without I/O.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::discovery as wire;
use api::standby::Update;
use proptest::prelude::*;
use prost::Message;

use super::{Generation, Lookup, StandbyCopy, shard_of};
use crate::client::resource_name::ResourceName;
use crate::kind::Kind;
use crate::server::Snapshot;

fn service(name: &str, addresses: &[&str]) -> wire::Service {
    let cluster_addresses = addresses.iter().map(ToString::to_string).collect();
    wire::Service { namespace: "shop".into(), name: name.into(), cluster_addresses, ..Default::default() }
}

fn snapshot(services: impl IntoIterator<Item = wire::Service>) -> Arc<Snapshot> {
    let mut snapshot = Snapshot { revision: 7, ..Snapshot::default() };
    for service in services {
        let name = format!("shop/{}", service.name);
        for address in &service.cluster_addresses {
            let owner = wire::Address { address: address.clone(), services: vec![name.clone()], ..Default::default() };
            snapshot.insert(Kind::Address, address.clone(), &owner);
        }
        snapshot.insert(Kind::Service, name, &service);
    }
    Arc::new(snapshot)
}

/// Brings a copy up to date and returns the number of bytes sent.
fn sync(generation: &Generation, copy: &mut StandbyCopy) -> usize {
    let (mut versions, mut bytes) = (copy.versions(), 0);
    loop {
        let update = generation.update_for(&mut versions);
        bytes += update.encoded_len();
        let is_last = update.revision != 0;
        copy.apply(update).unwrap();
        if is_last {
            return bytes;
        }
    }
}

fn lookup(copy: &StandbyCopy, name: &str) -> Lookup {
    let kind = if name.contains('/') { Kind::Service } else { Kind::Address };
    copy.lookup(&ResourceName::parse(kind, name).unwrap())
}

fn many(count: usize) -> impl Iterator<Item = wire::Service> {
    (0..count).map(|number| service(&format!("s{number}"), &[&format!("10.96.{}.{}", number / 250, number % 250)]))
}

#[test]
fn shards_are_stable_across_builds() {
    assert_eq!([shard_of(""), shard_of("a")], [0xc9, 0x55]);
}

#[test]
fn a_missing_name_is_outside_the_mesh_unless_a_new_service_could_have_it() {
    let services = [service("a", &["10.96.0.1", "fd00::1"]), service("b", &["10.96.7.9", "fd00::1:9", "172.20.0.5"])];
    let mut copy = StandbyCopy::default();
    sync(&Generation::new(snapshot(services.clone())), &mut copy);
    assert_eq!(lookup(&copy, "shop/a"), Lookup::Found(services[0].encode_to_vec()));
    assert!(matches!(lookup(&copy, "fd00::1:9"), Lookup::Found(_)));
    for name in ["shop/new", "10.96.3.3", "fd00::77"] {
        assert_eq!(lookup(&copy, name), Lookup::Unknown, "{name}");
    }
    for name in ["com/example", "shop/localhost", "10.96.8.1", "10.97.0.1", "172.20.0.6", "2001:db8::1"] {
        assert_eq!(lookup(&copy, name), Lookup::Absent, "{name}");
    }
}

#[test]
fn an_incomplete_or_damaged_copy_knows_nothing_to_be_absent() {
    let (generation, mut copy) = (Generation::new(snapshot(many(2000))), StandbyCopy::default());
    assert_eq!(lookup(&copy, "192.0.2.1"), Lookup::Unknown);
    copy.apply(generation.update_for(&mut Vec::new())).unwrap();
    assert!(!copy.status().complete);
    assert!((0..=255).all(|last| lookup(&copy, &format!("192.0.2.{last}")) == Lookup::Unknown));

    sync(&generation, &mut copy);
    assert_eq!(lookup(&copy, "192.0.2.1"), Lookup::Absent);
    let mut damaged = copy.export().layers.remove(0);
    damaged.resources.truncate(damaged.resources.len() / 2);
    copy.apply(Update { layers: vec![damaged], revision: 0 }).unwrap();
    assert_eq!(lookup(&copy, "192.0.2.1"), Lookup::Unknown);
}

#[test]
fn a_change_or_another_agent_costs_only_the_difference() {
    let (first, mut copy) = (Generation::new(snapshot(many(2000))), StandbyCopy::default());
    let whole = sync(&first, &mut copy);
    assert!(first.next(snapshot(many(2000))).is_none());
    assert!(sync(&first.next(snapshot(many(2001))).unwrap(), &mut copy) < 250);
    assert!(sync(&Generation::new(snapshot(many(2001))), &mut copy) < 10, "versions depend only on content");
    assert!(sync(&Generation::new(snapshot(many(2002))), &mut copy) < whole / 50);
}

#[test]
fn changes_do_not_accumulate() {
    let (mut generation, mut copy) = (Generation::new(snapshot(many(1))), StandbyCopy::default());
    sync(&generation, &mut copy);
    let before = copy.status().bytes;
    for round in 1..500 {
        let changed = wire::Service { config: format!("{round}").into(), ..many(1).next().unwrap() };
        generation = generation.next(snapshot([changed])).unwrap();
        sync(&generation, &mut copy);
    }
    assert!(copy.status().bytes < before + 400, "{} bytes, {before} at first", copy.status().bytes);
}

#[test]
fn changes_to_another_version_discard_the_shard() {
    let with = |config: &str| snapshot([wire::Service { config: config.into(), ..service("a", &[]) }]);
    let (first, mut ahead, mut behind) = (Generation::new(with("1")), StandbyCopy::default(), StandbyCopy::default());
    sync(&first, &mut ahead);
    sync(&Generation::new(with("0")), &mut behind);
    assert!(behind.apply(first.next(with("2")).unwrap().update_for(&mut ahead.versions())).is_err());
    assert_eq!(lookup(&behind, "shop/a"), Lookup::Unknown);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    /// Each step changes or removes a Service. The proxy may skip generations, and may restart from its cache.
    #[test]
    fn a_synchronized_copy_equals_the_snapshot(
        steps in prop::collection::vec((0..4_usize, prop::option::of(0..3_u8), any::<bool>(), any::<bool>()), 1..30)
    ) {
        // All in one shard, so that its layers are exercised.
        let names = (0..).map(|number| format!("s{number}")).filter(|name| shard_of(&format!("shop/{name}")) == 0);
        let names: Vec<String> = names.take(4).collect();
        let (mut generation, mut copy) = (Generation::new(snapshot([])), StandbyCopy::default());
        let mut services = BTreeMap::new();
        for (index, config, skips, restarts) in steps {
            let name = &names[index];
            match config {
                Some(config) => services.insert(name, wire::Service { config: vec![config], ..service(name, &[]) }),
                None => services.remove(name),
            };
            generation = generation.next(snapshot(services.values().cloned())).unwrap_or(generation);
            if skips {
                continue;
            }
            sync(&generation, &mut copy);
            if restarts {
                let saved = std::mem::take(&mut copy).export();
                copy.apply(saved).unwrap();
            }
            for name in &names {
                let found = match lookup(&copy, &format!("shop/{name}")) {
                    Lookup::Found(bytes) => Some(bytes),
                    _ => None,
                };
                prop_assert_eq!(found, services.get(name).map(Message::encode_to_vec));
            }
        }
    }
}

#[test]
fn layers_of_all_small_sizes_can_be_read() {
    for size in 0..300 {
        let layer = super::ByName::from([("a".to_owned(), vec![7; size])]);
        assert_eq!(super::decompress(&super::compress(layer.clone())), Some(layer));
    }
}
