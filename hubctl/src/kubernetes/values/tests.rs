//! What files and flags do to installed values.

use clap::Parser as _;
use serde_json::json;

use super::*;
use crate::cli::{Cli, Command};
use crate::failure::describe;
use crate::kubernetes::manifests::{Gateways, Member, ServiceType};

/// A new member in a cloud.
fn new_member() -> Member {
    let gateways = Gateways { service_type: ServiceType::LoadBalancer, ..Gateways::default() };
    Member { gateways, ..Member::new("east".parse().unwrap(), "isthmus:1".to_owned()) }
}

/// The text of a file, or flags of `join-cluster`.
fn patch(text: &str) -> Result<Patch> {
    if !text.starts_with("--") {
        return Patch::of_file(&SourceText { source: "file".to_owned(), text: text.to_owned() });
    }

    let line = format!("hubctl join-cluster east --context c --hub a:1 --token t --ca-hash h {text}");
    let Command::JoinCluster(options) = Cli::parse_from(line.split(' ')).command else { panic!("{line}") };
    options.patch()
}

/// The member after one command for each text. It passes through its record in between.
pub(in crate::kubernetes) fn configured(commands: &[&str]) -> Result<Member> {
    let defaults = ClusterValues::of(&new_member());
    commands.iter().try_fold(new_member(), |member, text| {
        let values = ClusterValues::of(&member).patched(&defaults, &[patch(text)?], Installer::Hubctl)?;
        Ok(serde_json::from_str(&serde_json::to_string(&values.member(&member))?)?)
    })
}

fn values(commands: &[&str]) -> Value {
    without_nulls(&ClusterValues::of(&configured(commands).unwrap())).unwrap()
}

const PRIVATE: &str = "gatewayService: {annotations: {internal: 'true'}, loadBalancerSourceRanges: [10.0.0.0/8]}";
const FLAGS: &str =
    "--gateways 3 --gateway-port 443 --gateway-annotation a=1 --gateway-splice-with west --no-dns --relay-for b";

#[test]
fn host_ports_are_keyed_by_number() {
    let gateway = |key: &str| {
        let service = "{ports: [{name: https, port: 443, targetPort: 8443}]}";
        format!(
            "edgeGateways: [{{name: a, namespace: b, role: ingress, labels: {{a: b}}, service: {service}, hostPorts: {{{key}: 443}}}}]"
        )
    };
    assert_eq!(values(&[&gateway("8443"), "--gateways 3"])["edgeGateways"][0]["hostPorts"], json!({"8443": 443}));
    assert!(describe(&configured(&[&gateway("https")]).unwrap_err()).contains("hostPorts"));
}

#[test]
fn what_is_omitted_stays() {
    let installed = values(&[PRIVATE, FLAGS, "meshConfig: {outboundTrafficPolicy: {mode: REGISTRY_ONLY}}"]);
    assert_eq!(installed["gateways"]["replicas"], 3);

    for later in ["", "{}", "gatewayService: {annotations: {}}", "--gateways 3", FLAGS, PRIVATE] {
        assert_eq!(values(&[&installed.to_string(), later]), installed, "{later}");
    }

    let mut expected = installed.clone();
    expected["config"] = json!({"agent": {"acceptance": "manual"}});
    expected["gateways"]["annotations"]["b"] = json!("2");
    assert_eq!(
        values(&[&installed.to_string(), "config: {agent: {acceptance: manual}}", "--gateway-annotation b=2"]),
        expected
    );
}

#[test]
fn null_returns_a_key_to_the_default_of_its_platform() {
    let commands = [PRIVATE, "--gateways 3 --gateway-service-type node-port", "{gatewayService: null, gateways: null}"];
    assert_eq!(values(&commands), values(&[]));

    let without_one = values(&[PRIVATE, "gatewayService: {annotations: {internal: null, absent: null}}"]);
    assert_eq!(without_one, values(&["gatewayService: {loadBalancerSourceRanges: [10.0.0.0/8]}"]));
}

#[test]
fn a_flag_and_its_key_are_one_setting() {
    let file =
        "{gateways: {replicas: 3, port: 443, annotations: {a: '1'}, spliceWith: [west]}, noDns: true, relayFor: [b]}";
    assert_eq!(values(&[FLAGS]), values(&[file]));
}

#[test]
fn naming_one_alternative_removes_the_other() {
    for (installed, written, expected) in [
        ("managedGatewaysIn: [shop]", "managedGateways: false", ""),
        ("managedGateways: true", "managedGatewaysIn: [shop]", "managedGatewaysIn: [shop]"),
        ("hubProxySecret: proxy", "hubProxy: null", ""),
    ] {
        assert_eq!(values(&[installed, written]), values(&[expected]), "{written} over {installed}");
    }
}

#[test]
fn addresses_and_ports_do_not_outlast_their_type_of_service() {
    let installed = "--gateway-address a,b --gateway-port 443";
    assert_eq!(configured(&[installed]).unwrap().gateways.addresses, ["a:443", "b:443"]);

    let gateways = configured(&[installed, "--gateway-service-type node-port"]).unwrap().gateways;
    assert_eq!((gateways.addresses, gateways.port), (Vec::new(), None));
}

#[test]
fn a_cluster_that_was_outbound_only_for_a_while_is_still_internal() {
    let after = values(&[PRIVATE, "--gateway-annotation a=1", "--outbound-only", "--outbound-only=false"]);
    assert_eq!(after, values(&[PRIVATE, "--gateway-annotation a=1"]));
}

#[test]
fn the_values_for_helm_are_a_file_for_hubctl() {
    let member = configured(&[PRIVATE, FLAGS, "{cni: {enabled: true}, sidecarResources: {limits: {cpu: 2}}}"]).unwrap();
    let file = to_yaml(&ClusterValues::of(&member).for_helm(&member, None)).unwrap();

    assert_eq!(values(&[&file]), without_nulls(&ClusterValues::of(&member)).unwrap());
}

#[test]
fn a_mistake_is_rejected_with_its_file_and_key() {
    for (text, expected) in [
        (
            "gatewaySevrice: null",
            "file cannot be used: values.gatewaySevrice: unknown field\nhint: did you mean gatewayService?",
        ),
        ("gateways: {replica: 3}", "values.gateways.replica: unknown field"),
        ("gateways: {replicas: 0}", "gateways.replicas: out of range"),
        ("gateways: {replicas: three}", "values.gateways.replicas: "),
        ("cni: {enabled: 1}", "values.cni.enabled: "),
        ("cluster: west", "values.cluster: it cannot be changed"),
        ("podMonitor: {enabled: true}", "--helm-values"),
        ("[a]", "not a mapping"),
        ("--outbound-only --gateway-port 443", "outbound-only"),
        ("gateways: {serviceType: node-port, port: 443}", "no effect on node ports"),
    ] {
        let error = describe(&configured(&[text]).expect_err(text));
        assert!(error.contains(expected), "{text}: {error}");
    }
}
