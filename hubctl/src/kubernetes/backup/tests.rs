use mesh::CollectTree as _;
use mesh::model::TrustDomain;

use super::*;
use crate::failure::describe;

const PIECE: &str = "agent-state-imports-00000000000000ff";

fn secret(data: &[(&str, String)]) -> SavedSecret {
    let data = data.iter().map(|(key, text)| ((*key).to_owned(), ByteString(text.clone().into()))).collect_tree();
    SavedSecret { kind: None, labels: BTreeMap::new(), data }
}

fn new_ca() -> SavedSecret {
    let directory = tempfile::tempdir().unwrap();
    let ca = ClusterCa::load_or_create(&directory.path().join("ca"), &TrustDomain::new("west.demo").unwrap()).unwrap();
    secret(&[("ca.crt", identity::files::certs_to_pem([ca.root_der()])), ("ca.key", ca.to_private_pem())])
}

/// A backup of `west` in the mesh `demo`, whose hub has the root `sha256:aa`.
pub(crate) fn backup() -> Backup {
    let cluster = ClusterName::new("west").unwrap();
    let others = [ACCEPTED, IMPORTS, PIECE].map(|name| (name.to_owned(), secret(&[("key", name.to_owned())])));
    Backup {
        version: file::VERSION.to_owned(),
        created_at: "2027-01-05T00:00:00Z".to_owned(),
        record: Some(serde_json::to_string(&Member::new(cluster.clone(), "image".to_owned())).unwrap()),
        cluster,
        mesh_id: MeshId::new("demo").unwrap(),
        hub_roots: vec!["sha256:aa".to_owned()],
        cluster_uid: "1".to_owned(),
        secrets_in: Vec::new(),
        secrets: others.into_iter().chain([(CA.to_owned(), new_ca())]).collect_tree(),
    }
}

#[test]
fn a_file_survives_other_line_endings_and_encodings_but_no_other_change() {
    let file = backup().encode().unwrap();
    for copy in text_file::testing::saved_forms(&file).into_iter().chain([file.trim_end().into()]) {
        assert_eq!(Backup::decode(&copy).unwrap().encode().unwrap(), file);
    }

    for at in 0..file.trim_end().len() {
        let mut changed = file.clone().into_bytes();
        changed[at] ^= 0x40;
        assert!(Backup::decode(&changed).is_err(), "byte {at}");
        assert!(Backup::decode(&file.as_bytes()[..at]).is_err(), "{at} bytes");
    }
}

#[test]
fn a_file_that_cannot_be_restored_is_rejected_with_a_hint() {
    let file = backup().encode().unwrap();
    let encoded = |backup: Backup| backup.encode().unwrap();
    for (file, expected) in [
        (String::new(), "not a backup of a cluster"),
        ("apiVersion: v1\nkind: List\n".to_owned(), "kubectl create -f"),
        (file.replacen(" 1 ", " 2 ", 1), "it has format 2"),
        (file.replacen("west", "east", 1), "checksum does not match"),
        (encoded(Backup { version: "99.0.0".to_owned(), ..backup() }), "hubctl 99.0.0 wrote it"),
        (encoded(Backup { secrets: BTreeMap::new(), ..backup() }), "the Secret ca is missing"),
        (encoded(Backup { record: Some("{}".to_owned()), ..backup() }), "the settings cannot be read"),
    ] {
        let error = describe(&Backup::decode(file.as_bytes()).unwrap_err());
        assert!(error.contains(expected) && error.contains("\nhint: "), "{expected}: {error}");
    }
}

/// Checks that a file in format 1 stays readable. Never change the JSON below. The test creates the CA, because keys
/// are not committed.
#[test]
fn format_1_stays_readable() {
    let json = r#"{"version":"0.6.0","createdAt":"2027-01-05T00:00:00Z","cluster":"west","meshId":"demo","hubRoots":["sha256:aa"],"clusterUid":"1","record":"{\"cluster\":\"west\",\"image\":\"image\",\"gateways\":{\"replicas\":3},\"profile\":{}}","secretsIn":["shop"],"secrets":{"ca":{"type":"Opaque","labels":{},"data":DATA}}}"#
        .replace("DATA", &serde_json::to_string(&new_ca().data).unwrap());
    let file = format!("isthmus-cluster-backup 1 {}\n{json}\n", identity::root_hash(json.as_bytes()));

    let backup = Backup::decode(file.as_bytes()).unwrap();
    assert_eq!(backup.member().unwrap().unwrap().gateways.replicas, 3);
    assert_eq!(backup.secrets_in[0].as_str(), "shop");
}

#[test]
fn the_membership_and_the_instance_are_not_saved() {
    assert!([IMPORTS, PIECE].into_iter().chain(NAMED_SECRETS).all(is_irreplaceable));
    for name in ["join", "agent-state-data-hub", "agent-state-instance", "agent-state-exports-00000000000000ff"] {
        assert!(!is_irreplaceable(name), "{name}");
    }
}

#[test]
fn the_manual_lists_the_named_secrets() {
    let command = format!(" get secret {} --ignore-not-found", NAMED_SECRETS.join(" "));
    assert!(include_str!("../../../../docs/install/kubernetes.md").contains(&command), "{command}");
}

#[test]
fn a_restore_adds_what_is_missing_and_never_replaces_a_ca() {
    let backup = backup();
    let missing = |live: Vec<(&str, SavedSecret)>| {
        let live = live.into_iter().map(|(name, secret)| (name.to_owned(), secret)).collect_tree();
        backup.missing_among(&live).map(|objects| Vec::from_iter(objects.into_iter().map(|it| it.name)))
    };
    let same_ca = SavedSecret { data: backup.secrets[CA].data.clone(), ..secret(&[]) };

    assert_eq!(missing(Vec::new()).unwrap(), [CA, PIECE, IMPORTS, ACCEPTED]);
    assert_eq!(missing(vec![(CA, same_ca), (ACCEPTED, secret(&[]))]).unwrap(), [PIECE, IMPORTS]);
    for other in [new_ca(), secret(&[])] {
        assert!(missing(vec![(CA, other)]).unwrap_err().to_string().contains("another CA"));
    }
}
