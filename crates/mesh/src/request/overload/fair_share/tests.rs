use std::time::Duration;

use proptest::prelude::*;

use super::*;

const CAPACITY: u64 = 10_000;
/// Large, so that rounding plays no part.
const COST: u64 = 1 << 20;

fn workload(namespace: &str, account: &str, client: Option<[u8; 4]>) -> Source {
    let id = format!("spiffe://east.demo/ns/{namespace}/sa/{account}").parse().unwrap();
    Source::Workload(id, client.map(IpAddr::from))
}

fn address(address: &str) -> Source {
    Source::Address(address.parse().unwrap())
}

/// A proxy with room for [`CAPACITY`] flows.
#[derive(Default)]
struct Proxy {
    holdings: Holdings,
    open: BTreeMap<RankedFlow, Source>,
    opened: usize,
}

impl Proxy {
    fn open(&mut self, source: &Source) -> bool {
        match fair_share(&self.holdings, CAPACITY * COST, source, COST) {
            ShareVerdict::Refuse => return false,
            ShareVerdict::Displace(flow) => self.holdings.remove(&self.open.remove(&flow).unwrap(), flow, COST),
            ShareVerdict::Admit => {}
        }
        self.opened += 1;
        let flow = RankedFlow { rank: self.opened as u64, index: self.opened };
        self.holdings.add(source, flow, COST);
        self.open.insert(flow, source.clone());
        true
    }

    /// Opens flows until one is refused, and returns how many the source then has.
    fn flood(&mut self, source: &Source) -> usize {
        while self.open(source) {}
        self.count(source)
    }

    fn count(&self, source: &Source) -> usize {
        self.open.values().filter(|of| *of == source).count()
    }
}

#[test]
fn one_source_gets_most_and_leaves_room_at_every_level() {
    assert_eq!(Proxy::default().flood(&Source::Own), 9375);
    let mut proxy = Proxy::default();
    let visitor = workload("edge", "ingress", Some([192, 0, 2, 1]));
    assert_eq!(proxy.flood(&visitor), 8239);
    let others = [
        workload("edge", "ingress", Some([192, 0, 2, 2])),
        workload("edge", "job", None),
        workload("bank", "web", None),
    ];
    assert_eq!(others.map(|other| proxy.flood(&other)), [515, 547, 581]);
    assert!(proxy.count(&visitor) >= 8230, "sources of this size displace next to nothing");
}

#[test]
fn many_small_clients_get_nearly_everything() {
    let mut proxy = Proxy::default();
    let clients = (0..CAPACITY as u32).map(|number| Source::Address(Ipv4Addr::from_bits((number + 1) << 12).into()));
    assert_eq!(clients.filter(|client| proxy.open(client)).count(), 9374);
}

#[test]
fn a_newcomer_displaces_the_newest_flow_of_the_largest_source() {
    let mut proxy = Proxy::default();
    let floods = [1, 2, 3, 4, 5, 6].map(|network| address(&format!("192.0.{network}.1")));
    let counts = floods.each_ref().map(|source| proxy.flood(source));
    assert!(counts[5] > 100, "{counts:?}");
    let (before, newest) = (proxy.count(&floods[0]), proxy.open.iter().rfind(|(_, of)| **of == floods[0]).unwrap());
    let newcomer = address("198.51.100.7");
    assert_eq!(fair_share(&proxy.holdings, CAPACITY * COST, &newcomer, COST), ShareVerdict::Displace(*newest.0));
    assert!(proxy.open(&newcomer));
    assert_eq!(proxy.count(&floods[0]), before - 1);
}

#[test]
fn the_clients_of_a_full_workload_do_not_displace_its_shared_connections() {
    let mut proxy = Proxy::default();
    let connections = Source::ProxyOf("spiffe://east.demo/ns/edge/sa/ingress".parse().unwrap());
    (0..500).for_each(|_| assert!(proxy.open(&connections)));
    let clients = (0..CAPACITY as u32).map(|number| workload("edge", "ingress", Some(number.to_be_bytes())));
    assert!(clients.filter(|client| !proxy.open(client)).count() > 1000);
    assert_eq!(proxy.count(&connections), 500);
}

#[test]
fn invented_clients_and_neighbouring_addresses_win_nothing_from_others() {
    let of_workload = |number: u32| workload("shop", "cart", Some(number.to_be_bytes()));
    let of_network = |number: u32| address(&format!("2001:db8:1:{number:x}::1"));
    let cases: [(&dyn Fn(u32) -> Source, Source); 2] =
        [(&of_workload, workload("shop", "pay", None)), (&of_network, address("2001:db8:2::1"))];
    for (alias, neighbour) in cases {
        let mut proxy = Proxy::default();
        (0..100).for_each(|_| assert!(proxy.open(&neighbour)));
        (0..2 * CAPACITY as u32).for_each(|number| _ = proxy.open(&alias(number)));
        assert_eq!(proxy.count(&neighbour), 100);
        assert!(proxy.flood(&neighbour) > 500);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(8))]

    #[test]
    fn no_floods_exceed_the_capacity_or_keep_a_new_namespace_out(floods in prop::collection::vec((0..4, 0..3, 0..3_u8), 1..12)) {
        let mut proxy = Proxy::default();
        for (namespace, account, client) in floods {
            proxy.flood(&workload(&format!("n{namespace}"), &format!("a{account}"), Some([10, 0, 0, client])));
            prop_assert!(proxy.open.len() as u64 <= CAPACITY);
        }
        prop_assert!(proxy.flood(&workload("bank", "web", None)) >= 100);
        for (flow, source) in std::mem::take(&mut proxy.open) {
            proxy.holdings.remove(&source, flow, COST);
        }
        let Holdings { held, by_amount, flows } = proxy.holdings;
        prop_assert!(held.is_empty() && by_amount.is_empty() && flows.is_empty());
    }
}

const MIB: u64 = 1 << 20;
const LIMIT: u64 = 1000 * MIB;

/// Flows of 10 KiB that each have `buffered` MiB unread. The first has waited longest.
fn flows(source: &Source, count: u64, buffered: u64) -> Vec<FlowMemory> {
    let flow = |sequence| FlowMemory {
        source: source.clone(),
        fixed: 10 << 10,
        buffered: buffered * MIB,
        blocked_for: Duration::from_secs(count - sequence),
        sequence,
    };
    (0..count).map(flow).collect()
}

#[test]
fn unread_data_is_shed_from_its_largest_source_and_oldest_first() {
    let (visitor, slow, chat) = (address("192.0.2.1"), address("192.0.2.2"), workload("chat", "web", None));
    let all = [flows(&visitor, 400, 1), flows(&slow, 20, 1), flows(&chat, 40_000, 0)].concat();
    assert_eq!(flows_to_shed(LIMIT, 740 * MIB, &all), [0; 0]);
    assert_eq!(flows_to_shed(LIMIT, 760 * MIB, &all), Vec::from_iter(0..110));
    assert_eq!(flows_to_shed(LIMIT, 990 * MIB, &all), Vec::from_iter(0..210), "half in one round");
}

#[test]
fn idle_flows_are_shed_only_when_memory_is_critical_and_they_are_many() {
    let (chat, bank) = (workload("chat", "web", None), workload("bank", "web", None));
    let all = [flows(&bank, 20, 1), flows(&chat, 60_000, 0)].concat();
    assert_eq!(flows_to_shed(LIMIT, 840 * MIB, &all), [0; 0]);
    assert_eq!(flows_to_shed(LIMIT, 850 * MIB, &all), Vec::from_iter((60_020 - 5120..60_020).rev()));
    assert_eq!(flows_to_shed(LIMIT, 999 * MIB, &flows(&chat, 100, 0)), [0; 0], "something else takes the memory");
}

#[test]
fn a_window_follows_its_readers() {
    const KIB: u32 = 1024;
    for (current, read, next) in
        [(0, 0, 64), (64, 10, 64), (64, 43, 256), (256, 50, 256), (256, 9000, 4096), (4096, 0, 2048), (4096, 600, 4096)]
    {
        assert_eq!(next_window(4096 * KIB, current * KIB, u64::from(read * KIB)), next * KIB, "{current} {read}");
    }
    assert_eq!(next_window(4096 * KIB, 0, u64::MAX), 4096 * KIB);
}
