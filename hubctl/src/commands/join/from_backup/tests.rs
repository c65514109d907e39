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

#[test]
fn another_cluster_does_not_inherit_the_gateway_addresses() {
    let left = |line: &str| {
        let mut saved = Gateways { addresses: vec!["old:1".to_owned()], ..Gateways::default() };
        leave_addresses_behind(&mut saved, &[options(&format!("west {line}")).patch()?]).map(|()| saved.addresses)
    };

    assert!(describe(&left("").unwrap_err()).contains("--gateway-address"));
    for line in ["--gateway-address new", "--gateway-service-type node-port", "--outbound-only"] {
        assert_eq!(left(line).unwrap(), Vec::<String>::new());
    }
}
