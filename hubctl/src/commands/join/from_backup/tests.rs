use clap::Parser as _;

use super::*;
use crate::cli::{Cli, Command};
use crate::failure::describe;
use crate::kubernetes::backup::tests::backup;

fn options(line: &str) -> JoinCluster {
    let line = format!("hubctl join-cluster {line} --context c --hub hub:1 --token a.b --ca-hash sha256:aa");
    let Command::JoinCluster(options) = Cli::parse_from(line.split_whitespace()).command else { panic!("{line}") };
    options
}

#[test]
fn a_backup_must_fit_the_token() {
    let backup = backup();
    let now = SystemTime::now();
    let error = |line, now| describe(&check_options(&backup, &options(line), now).unwrap_err());

    check_options(&backup, &options("west"), now).unwrap();
    assert!(error("east", now).contains("a backup of west, not of east"));
    assert!(error("west --trust-domain example.org", now).contains("--trust-domain west.demo"));
    assert!(error("west", now + 2 * identity::ROOT_LIFETIME).contains("expired"));
}

#[test]
fn a_backup_must_be_from_this_mesh_and_have_the_registered_ca() {
    let [own, other] = [backup(), backup()];
    let bundle = |backup: &Backup| backup.ca().unwrap().bundle(1).unwrap();
    let error = |root, registered| check_mesh(&own, root, registered).unwrap_err().to_string();

    check_mesh(&own, "sha256:aa", None).unwrap();
    check_mesh(&own, "sha256:bb", Some(&bundle(&own))).expect("the hub's root was rotated");
    assert!(error("sha256:bb", None).contains("another root"));
    assert!(check_mesh(&own, "sha256:aa", Some(&bundle(&other))).unwrap_err().to_string().contains("another CA"));
}

fn completed(line: &str, saved: &Gateways, is_same_cluster: bool) -> Result<GatewayOptions> {
    let mut gateways = options(&format!("west {line}")).gateways;
    complete_gateways(&mut gateways, saved.clone(), is_same_cluster).map(|()| gateways)
}

#[test]
fn flags_override_the_saved_gateways() {
    let saved = Gateways {
        replicas: 3,
        service_type: ServiceType::LoadBalancer,
        port: Some(443),
        annotations: [("a".to_owned(), "1".to_owned())].into(),
        ..Gateways::default()
    };

    let kept = completed("", &saved, false).unwrap();
    assert_eq!((kept.replicas, kept.port, kept.service_type), (Some(3), Some(443), Some(ServiceType::LoadBalancer)));

    let changed =
        completed("--gateways 2 --gateway-service-type node-port --gateway-annotation a=2", &saved, false).unwrap();
    assert_eq!((changed.replicas, changed.port), (Some(2), None));
    assert_eq!(Vec::from_iter(changed.annotations.iter().map(|(_, value)| value)), ["1", "2"]);

    let closed = completed("--outbound-only", &saved, false).unwrap();
    assert_eq!((closed.service_type, closed.port, closed.annotations.len()), (None, None, 0));
    let outbound_only = Gateways { outbound_only: true, ..Gateways::default() };
    assert_eq!(completed("", &outbound_only, false).unwrap().outbound_only, Some(true));
}

#[test]
fn another_cluster_does_not_inherit_the_gateway_addresses() {
    let saved = Gateways { addresses: vec!["old:1".to_owned()], ..Gateways::default() };

    assert_eq!(completed("", &saved, true).unwrap().addresses, ["old:1"]);
    assert!(describe(&completed("", &saved, false).unwrap_err()).contains("--gateway-address"));
    assert_eq!(completed("--gateway-address new", &saved, false).unwrap().addresses, ["new"]);
    assert!(completed("--gateway-service-type node-port", &saved, false).unwrap().addresses.is_empty());
}
