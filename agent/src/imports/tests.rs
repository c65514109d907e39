//! What is accepted and what is not, with a hub that may be malicious.

mod rotations;

use api::hub::{Key, Kind, Resource};
use api::trust::Gateway;
use identity::{ClusterCa, root_hash};
use prost::Message;
use tempfile::TempDir;

use super::*;
use crate::exports::signed_exports::sign;

/// A cluster that signs facts, and the hub's view of them.
pub(crate) struct Signer {
    _directory: TempDir,
    name: &'static str,
    ca: ClusterCa,
}

impl Signer {
    pub(crate) fn new(name: &'static str) -> Self {
        Self::with_trust_domain(name, &format!("{name}.demo"))
    }

    fn with_trust_domain(name: &'static str, trust_domain: &str) -> Self {
        let directory = tempfile::tempdir().expect("directory");
        let trust_domain = TrustDomain::new(trust_domain).expect("valid");
        let ca = ClusterCa::create(&directory.path().join("ca"), &trust_domain).expect("a CA");
        Self { _directory: directory, name, ca }
    }

    pub(crate) fn ca(&self) -> &ClusterCa {
        &self.ca
    }

    fn root(&self) -> Vec<u8> {
        self.ca.root_der().as_ref().to_vec()
    }

    fn bundle_of(&self, serial: u64, roots: Vec<Vec<u8>>) -> Bundle {
        Bundle {
            cluster: self.name.into(),
            trust_domain: self.ca.trust_domain().to_string(),
            serial,
            roots,
            handovers: Vec::new(),
        }
    }

    pub(crate) fn bundle(&self, serial: u64) -> Resource {
        self.fact(FactKind::Bundle, "", &self.bundle_of(serial, vec![self.root()]))
    }

    /// The two bundles of a rotation.
    pub(crate) fn replacement(&self, serial: u64, successor: &Self) -> [Resource; 2] {
        let both = self.bundle_of(serial, vec![self.root(), successor.root()]);
        [self.fact(FactKind::Bundle, "", &both), successor.bundle(serial + 1)]
    }

    pub(crate) fn gateways(&self, serial: u64, address: &str) -> Resource {
        let gateway = Gateway { name: "gateway-1".into(), quic_address: address.into(), tcp_address: String::new() };
        let set = GatewaySet { cluster: self.name.into(), serial, gateways: vec![gateway], ..Default::default() };
        self.fact(FactKind::Gateways, "", &set)
    }

    fn export_of(&self, serial: u64, to_clusters: &[&str]) -> Export {
        Export {
            cluster: self.name.into(),
            serial,
            namespace: "default".into(),
            name: "reviews".into(),
            to_clusters: to_clusters.iter().map(|name| (*name).to_owned()).collect(),
            ..Export::default()
        }
    }

    pub(crate) fn export(&self, serial: u64) -> Resource {
        self.fact(FactKind::Export, "default/reviews", &self.export_of(serial, &[]))
    }

    /// The exports of as many services.
    pub(crate) fn exports(&self, count: usize) -> Vec<Resource> {
        let export = |number| {
            let name = format!("s-{number}");
            let value = Export { name: name.clone(), ..self.export_of(1, &[]) };
            self.fact(FactKind::Export, &format!("default/{name}"), &value)
        };
        (0..count).map(export).collect()
    }

    fn fact(&self, kind: FactKind, name: &str, value: &impl Message) -> Resource {
        let signed = sign(&self.ca, kind, value.encode_to_vec()).expect("signed");
        resource(kind, self.name, name, &signed)
    }
}

fn resource(kind: FactKind, cluster: &str, name: &str, signed: &Signed) -> Resource {
    let kind = match kind {
        FactKind::Bundle => Kind::Bundle,
        FactKind::Gateways => Kind::Gateways,
        FactKind::Export => Kind::Export,
        FactKind::Scope => Kind::Cluster,
    };
    let key = Key { kind: kind.into(), cluster: cluster.into(), name: name.into() };
    Resource { key: Some(key), revision: 1, value: signed.encode_to_vec() }
}

pub(crate) fn policy() -> AcceptancePolicy {
    let reserved = ["east.demo", "hub.demo"].map(|name| TrustDomain::new(name).expect("valid"));
    AcceptancePolicy {
        scope_digests: BTreeMap::new(),
        own: ClusterName::new("east").expect("valid"),
        reserved: reserved.into(),
        manual: false,
        fingerprints: BTreeMap::new(),
    }
}

/// The facts with one more, or why it is rejected; then nothing has changed.
fn accepted(
    previous: &AcceptedFacts,
    policy: &AcceptancePolicy,
    resource: &Resource,
) -> Result<AcceptedFacts, FactRefusal> {
    let mut facts = previous.clone();
    let done = accept(&mut facts, policy, resource);
    assert!(done.is_ok() || facts == *previous, "a refused fact changes something");
    done.map(|()| facts)
}

fn withdrawn(previous: &AcceptedFacts, resource: &Resource) -> AcceptedFacts {
    let mut facts = previous.clone();
    withdraw(&mut facts, resource.key.as_ref().unwrap());
    facts
}

fn accept_valid(previous: &AcceptedFacts, resource: &Resource) -> AcceptedFacts {
    accepted(previous, &policy(), resource).unwrap_or_else(|refusal| panic!("{refusal}"))
}

#[track_caller]
fn refused(previous: &AcceptedFacts, resource: &Resource) -> &'static str {
    accepted(previous, &policy(), resource).expect_err("it must be refused").reason.as_str()
}

/// West at bundle 1, gateways 5, export 6.
fn known(west: &Signer) -> AcceptedFacts {
    [west.bundle(1), west.gateways(5, "127.2.0.2:15443"), west.export(6)]
        .iter()
        .fold(AcceptedFacts::default(), |accepted, resource| accept_valid(&accepted, resource))
}

fn west(accepted: &AcceptedFacts) -> &AcceptedMember {
    &accepted.members[&ClusterName::new("west").expect("valid")]
}

#[test]
fn what_a_cluster_signs_is_accepted_and_updated() {
    let signer = Signer::new("west");
    let accepted = known(&signer);
    assert_eq!(west(&accepted).exports.len(), 1);
    let newer = accept_valid(&accepted, &signer.export(9));
    assert_eq!(west(&newer).exports.values().next().unwrap().value.serial, 9);
    assert_eq!(accept_valid(&newer, &signer.export(9)), newer, "the same again changes nothing");
}

#[test]
fn the_hub_cannot_roll_a_cluster_back() {
    let signer = Signer::new("west");
    let accepted = accept_valid(&known(&signer), &signer.bundle(2));
    assert_eq!(refused(&accepted, &signer.bundle(1)), "replayed");
    assert_eq!(refused(&accepted, &signer.gateways(4, "127.2.0.3:15443")), "replayed");
    assert_eq!(refused(&accepted, &signer.export(5)), "replayed");
    let other = signer.fact(FactKind::Export, "default/reviews", &signer.export_of(6, &["east"]));
    assert_eq!(refused(&accepted, &other), "equivocated");
}

#[test]
fn a_withdrawn_export_keeps_its_serial_also_after_a_restart() {
    let signer = Signer::new("west");
    let accepted = known(&signer);
    let mut gone = accepted.clone();
    for resource in [signer.export(6), signer.gateways(5, "127.2.0.2:15443")] {
        gone = withdrawn(&gone, &resource);
    }
    assert!(!west(&gone).exports.values().next().unwrap().present);
    let directory = tempfile::tempdir().expect("directory");
    let path = directory.path().join("imports.json");
    store::save(&path, &gone).expect("saved");
    let restarted = store::load(&path).expect("loaded");
    assert_eq!(restarted, gone);
    assert_eq!(refused(&restarted, &signer.export(5)), "replayed");
    assert_eq!(refused(&restarted, &signer.gateways(4, "127.2.0.9:15443")), "replayed");
    assert_eq!(accept_valid(&restarted, &signer.export(7)).members.len(), 1);
}

#[test]
fn a_bundle_must_be_signed_by_the_one_before_it() {
    let (signer, attacker) = (Signer::new("west"), Signer::new("west"));
    let before = known(&signer);
    assert_eq!(refused(&before, &attacker.bundle(2)), "signature");
    assert_eq!(refused(&before, &attacker.gateways(9, "127.6.6.6:15443")), "signature");
    assert_eq!(refused(&before, &attacker.export(9)), "signature");

    let both = signer.bundle_of(2, vec![signer.root(), attacker.root()]);
    let rotated = accept_valid(&before, &signer.fact(FactKind::Bundle, "", &both));
    assert_eq!(west(&rotated).gateways, west(&before).gateways, "a rotation takes nothing away");
    assert!(accepted(&rotated, &policy(), &attacker.export(9)).is_ok(), "a root of the new bundle may sign");
}

#[test]
fn a_withdrawn_bundle_is_not_replaced_by_an_attacker() {
    let (signer, attacker) = (Signer::new("west"), Signer::new("west"));
    let gone = withdrawn(&known(&signer), &signer.bundle(1));
    assert!(!west(&gone).bundle.present);
    assert_eq!(west(&gone).offered_to(&policy().own).count(), 0);
    assert_eq!(refused(&gone, &attacker.bundle(2)), "signature");
    assert!(west(&accept_valid(&gone, &signer.bundle(1))).bundle.present);
}

#[test]
fn nobody_takes_a_trust_domain_that_belongs_to_another() {
    let accepted = known(&Signer::new("west"));
    for trust_domain in ["east.demo", "hub.demo", "west.demo"] {
        let north = Signer::with_trust_domain("north", trust_domain);
        assert_eq!(refused(&accepted, &north.bundle(1)), "trust-domain", "{trust_domain}");
    }
    let signer = Signer::new("west");
    let moved = Bundle { trust_domain: "elsewhere.demo".into(), ..signer.bundle_of(2, vec![signer.root()]) };
    let reason = refused(&known(&signer), &signer.fact(FactKind::Bundle, "", &moved));
    assert!(["moved", "malformed"].contains(&reason), "{reason}");
}

#[test]
fn a_fact_under_another_name_is_refused() {
    let (signer, north) = (Signer::new("west"), Signer::new("north"));
    let accepted = accept_valid(&known(&signer), &north.bundle(1));
    let signed = |kind, value: &Export| sign(&signer.ca, kind, value.encode_to_vec()).expect("signed");
    let export = signed(FactKind::Export, &signer.export_of(9, &[]));
    let elsewhere = resource(FactKind::Export, "west", "default/ratings", &export);
    assert_eq!(refused(&accepted, &elsewhere), "misfiled");
    let as_gateways = resource(FactKind::Gateways, "west", "", &export);
    assert_eq!(refused(&accepted, &as_gateways), "misfiled");
    let as_north = resource(FactKind::Export, "north", "default/reviews", &export);
    assert_eq!(refused(&accepted, &as_north), "signature");
}

#[test]
fn nothing_is_accepted_from_an_unknown_cluster() {
    let signer = Signer::new("west");
    assert_eq!(refused(&AcceptedFacts::default(), &signer.export(1)), "unknown-cluster");
    assert_eq!(refused(&AcceptedFacts::default(), &signer.gateways(1, "127.2.0.2:1")), "unknown-cluster");
    let garbage = Resource { value: b"\xff\xff".to_vec(), ..signer.bundle(1) };
    assert_eq!(refused(&AcceptedFacts::default(), &garbage), "malformed");
    assert_eq!(refused(&known(&signer), &signer.gateways(9, "nowhere")), "malformed");
}

#[test]
fn with_manual_acceptance_a_cluster_begins_with_the_accepted_root() {
    let (signer, attacker) = (Signer::new("west"), Signer::new("west"));
    let cluster = ClusterName::new("west").expect("valid");
    let nobody = AcceptancePolicy { manual: true, ..policy() };
    let refusal = accepted(&AcceptedFacts::default(), &nobody, &signer.bundle(1)).expect_err("not accepted");
    assert_eq!(refusal.reason, Reason::NotAccepted(root_hash(&signer.root())));
    let west_only = AcceptancePolicy { fingerprints: BTreeMap::from([(cluster, root_hash(&signer.root()))]), ..nobody };
    assert!(accepted(&AcceptedFacts::default(), &west_only, &signer.bundle(1)).is_ok());
    assert!(accepted(&AcceptedFacts::default(), &west_only, &attacker.bundle(1)).is_err());
    let smuggled = signer.fact(FactKind::Bundle, "", &signer.bundle_of(1, vec![signer.root(), attacker.root()]));
    assert!(accepted(&AcceptedFacts::default(), &west_only, &smuggled).is_err(), "a second root next to it");
}

#[test]
fn an_export_to_others_is_not_offered_whatever_the_hub_shows() {
    let signer = Signer::new("west");
    let export = |serial, to: &[&str]| signer.fact(FactKind::Export, "default/reviews", &signer.export_of(serial, to));
    let own = policy().own;
    let to_others = accept_valid(&known(&signer), &export(7, &["north"]));
    assert_eq!(west(&to_others).offered_to(&own).count(), 0);
    assert_eq!(west(&accept_valid(&to_others, &export(8, &["north", "east"]))).offered_to(&own).count(), 1);
}

#[test]
fn own_facts_are_no_imports() {
    let east = Signer::new("east");
    assert_eq!(accept_valid(&AcceptedFacts::default(), &east.bundle(1)), AcceptedFacts::default());
}

#[test]
fn a_damaged_store_is_an_error_and_not_an_empty_one() {
    let directory = tempfile::tempdir().expect("directory");
    let path = directory.path().join("imports.json");
    assert_eq!(store::load(&path).expect("none is fine"), AcceptedFacts::default());
    std::fs::write(&path, "{").expect("written");
    assert!(store::load(&path).is_err());
}

fn accepting(signer: &Signer) -> AcceptancePolicy {
    let fingerprints = [(signer.name.parse().expect("valid"), root_hash(&signer.root()))].into();
    AcceptancePolicy { fingerprints, ..policy() }
}

#[test]
fn a_cluster_with_a_new_ca_replaces_the_old_one_when_an_operator_accepts_it() {
    let (old, new, other) = (Signer::new("west"), Signer::new("west"), Signer::new("west"));
    let (before, policy) = (known(&old), accepting(&new));
    assert_eq!(refused(&before, &new.bundle(1)), "not-accepted");
    assert!(accepted(&before, &policy, &other.bundle(1)).is_err());
    let forged = other.fact(FactKind::Bundle, "", &new.bundle_of(1, vec![new.root()]));
    assert!(accepted(&before, &policy, &forged).is_err());

    let replaced = accepted(&before, &policy, &new.bundle(1)).expect("accepted");
    assert!(west(&replaced).exports.is_empty() && west(&replaced).gateways.is_none());
    let exporting = accept_valid(&replaced, &new.export(1));
    assert_eq!(accepted(&exporting, &policy, &new.bundle(1)).as_ref(), Ok(&exporting), "it is replaced once");
    assert!(accepted(&exporting, &policy, &old.bundle(1)).is_err());
    assert_eq!(refused(&exporting, &old.export(9)), "signature");
}

#[test]
fn an_accepted_root_does_not_return_after_its_cluster_retired_it() {
    let (first, second) = (Signer::new("west"), Signer::new("west"));
    let rotation = first.fact(FactKind::Bundle, "", &first.bundle_of(2, vec![second.root()]));
    let directory = tempfile::tempdir().expect("directory");
    let path = directory.path().join("imports.json");
    store::save(&path, &accept_valid(&known(&first), &rotation)).expect("saved");
    let refusal = accepted(&store::load(&path).expect("loaded"), &accepting(&first), &first.bundle(1));
    assert_eq!(refusal.expect_err("refused").reason.as_str(), "replayed");
}
