use serde_json::{Value, from_value, json};

use super::*;
use crate::kubernetes::cluster_dns::Forwarders;
use crate::kubernetes::platform::tests::detect;

fn facts() -> Facts {
    Facts {
        platform: detect("v1.34.3", &[], "kind"),
        nodes: vec![from_value(json!({"spec": {}})).unwrap()],
        forbidden: Vec::new(),
        dns: Default::default(),
        cilium: [].into(),
        calico: Value::Null,
        node_ports: [(31443, "isthmus-system/gateway-0".to_owned())].into(),
        storage: None,
        secrets: [].into(),
    }
}

fn member() -> Member {
    Member { no_dns: true, ..Member::new("east".parse().unwrap(), "isthmus:1".to_owned()) }
}

/// There must be one obstacle, of this severity and with this in its text or hint.
#[track_caller]
fn assert_only(found: &[Obstacle], severity: Severity, part: &str) {
    assert!(
        matches!(found, [it] if it.severity == severity && format!("{} {}", it.what, it.hint).contains(part)),
        "{found:#?}"
    );
}

#[test]
fn a_zone_that_other_software_serves_does_not_stop_an_installation() {
    let member = Member { no_dns: false, ..member() };
    let obstacles = |corefile| of_member(&Facts { dns: Forwarders::of_corefile(corefile), ..facts() }, &member);

    assert_eq!(obstacles(".:53 {\n}\n"), []);
    assert_only(&obstacles("clusterset.local:53 {\n  forward . 10.128.0.5\n}\n"), Severity::Warning, "line 1");
    assert_only(&obstacles("# BEGIN isthmus: `hubctl uninstall` removes these lines"), Severity::Error, "# END");
}

#[test]
fn each_obstacle_of_a_member_is_named_with_its_remedy() {
    assert_eq!(of_member(&facts(), &member()), []);
    let cilium = |pairs: Value| Facts { cilium: from_value(pairs).unwrap(), ..facts() };
    let windows = from_value(json!({"metadata": {"labels": {"kubernetes.io/os": "windows"}}})).unwrap();
    for (facts, severity, part) in [
        (Facts { forbidden: vec!["clusterroles"], ..facts() }, Severity::Error, "clusterroles"),
        (Facts { node_ports: [(31444, "shop/web".to_owned())].into(), ..facts() }, Severity::Error, "shop/web"),
        (Facts { nodes: vec![windows], ..facts() }, Severity::Warning, "no Linux node"),
        (cilium(json!({"kube-proxy-replacement": "true"})), Severity::Warning, "socketLB.hostNamespaceOnly=true"),
        (Facts { calico: json!({"bpfEnabled": true}), ..facts() }, Severity::Warning, "bpfConnectTimeLoadBalancing"),
        (Facts { platform: detect("v1.28.0", &[], "kind"), ..facts() }, Severity::Warning, "older than 1.29"),
        (
            Facts { platform: detect("v1.33.0", &["security.openshift.io"], "a"), ..facts() },
            Severity::Warning,
            "openshift.md",
        ),
    ] {
        assert_only(&of_member(&facts, &member()), severity, part);
    }
    assert_only(
        &of_member(&facts(), &Member { no_dns: false, ..member() }),
        Severity::Warning,
        "only pods with a sidecar",
    );
    for remedied in [
        cilium(json!({"kube-proxy-replacement": "true", "bpf-lb-sock-hostns-only": "true"})),
        Facts { calico: json!({"bpfEnabled": true, "bpfConnectTimeLoadBalancing": "Disabled"}), ..facts() },
    ] {
        assert_eq!(of_member(&remedied, &member()), []);
    }
}

#[test]
fn tainted_nodes_need_a_toleration() {
    let node = json!({"spec": {"taints": [{"key": "pool", "value": "infra", "effect": "NoSchedule"}]}});
    let (facts, mut member) = (Facts { nodes: vec![from_value(node).unwrap()], ..facts() }, member());
    assert_only(&of_member(&facts, &member), Severity::Warning, "pods.tolerations");
    member.settings.workloads.pods.tolerations = from_value(json!([{"key": "pool", "value": "infra"}])).unwrap();
    assert_eq!(of_member(&facts, &member), []);
}

#[test]
fn the_defaults_of_a_cloud_remove_the_obstacle_of_its_load_balancers() {
    for (version, groups, provider) in [
        ("v1.33.0-eks-1", [].as_slice(), "aws"),
        ("v1.33.0-eks-1", &["elbv2.k8s.aws"], "aws"),
        ("v1.34.1-gke.1", &[], "gce"),
    ] {
        let (facts, mut member) = (Facts { platform: detect(version, groups, provider), ..facts() }, member());
        member.gateways.service_type = ServiceType::LoadBalancer;
        assert_only(&of_member(&facts, &member), Severity::Warning, "separateTcpService");
        member.defaults = facts.platform.defaults();
        assert_eq!(of_member(&facts, &member), []);
    }
}

#[test]
fn the_hub_needs_a_storage_class_or_volumes() {
    let with = |classes: Value, volumes: Value| Facts {
        storage: Some((from_value(classes).unwrap(), from_value(volumes).unwrap())),
        ..facts()
    };
    let plain = with(json!([{"metadata": {"name": "gp2"}, "provisioner": "a"}]), json!([]));
    assert_only(&Vec::from_iter(storage(&plain, None)), Severity::Error, "--storage-class with one of gp2");
    assert_only(&Vec::from_iter(storage(&plain, Some("gp3"))), Severity::Error, "no StorageClass gp3");
    assert_eq!(storage(&plain, Some("gp2")), None);
    assert_eq!(storage(&with(json!([]), json!([{"spec": {}}])), None), None);
}
