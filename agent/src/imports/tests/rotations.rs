//! An importer that missed rotations.

use std::time::SystemTime;

use super::*;

fn successor(of: &Signer) -> Signer {
    let next = Signer::new(of.name);
    Signer { ca: of.ca.hand_over(next.ca.clone(), SystemTime::now()).unwrap(), ..next }
}

fn after(rotations: usize, first: &Signer) -> Signer {
    (1..rotations).fold(successor(first), |last, _| successor(&last))
}

fn bundle(signer: &Signer, serial: u64) -> Resource {
    let signed = hub_client::sign_bundle(&signer.ca, &"west".parse().unwrap(), serial, vec![signer.root()]).unwrap();
    resource(FactKind::Bundle, "west", "", &signed)
}

#[test]
fn an_importer_follows_up_to_eight_rotations_that_it_missed_and_more_when_an_operator_accepts() {
    let first = Signer::new("west");
    for rotations in [1, 8] {
        let last = after(rotations, &first);
        let followed = accept_valid(&known(&first), &bundle(&last, 50));
        assert_eq!(west(&followed).exports.len(), 1);
        accept_valid(&followed, &last.export(7));
        assert_eq!(refused(&followed, &first.export(7)), "signature");
    }
    let far = after(9, &first);
    assert_eq!(refused(&known(&first), &bundle(&far, 50)), "signature");
    accepted(&known(&first), &accepting(&far), &bundle(&far, 50)).unwrap();
}

#[test]
fn a_handover_holds_only_for_the_root_that_it_names() {
    let (first, stranger) = (Signer::new("west"), Signer::new("west"));
    let second = successor(&first);
    let signed = Signed::decode(bundle(&second, 50).value.as_slice()).unwrap();
    let copied = Bundle { roots: vec![second.root(), stranger.root()], ..Bundle::decode(&*signed.payload).unwrap() };
    let forged = stranger.fact(FactKind::Bundle, "", &copied);
    assert_eq!(refused(&known(&first), &forged), "signature");
    assert!(accepted(&known(&first), &accepting(&second), &forged).is_err());
}

#[test]
fn an_accepted_fingerprint_admits_its_successors_and_a_retired_key_names_no_other() {
    let first = Signer::new("west");
    let manual = AcceptancePolicy { manual: true, ..accepting(&first) };
    let admitted = accepted(&AcceptedFacts::default(), &manual, &bundle(&after(2, &first), 50)).unwrap();
    for offered in [first.bundle(1), first.bundle(99), bundle(&successor(&first), 1), bundle(&successor(&first), 99)] {
        assert!(accepted(&admitted, &manual, &offered).is_err());
    }
}
