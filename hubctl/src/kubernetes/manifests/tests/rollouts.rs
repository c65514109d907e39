//! What the manifests do for slow load balancers and for autoscalers.

use serde_json::{Value, json};

use super::*;

const EVICTABLE: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";

fn find<'a>(objects: &'a [Object], title: &str) -> &'a Value {
    &objects.iter().find(|object| object.title() == title).unwrap().content
}

fn container(workload: &Value) -> &Value {
    &workload["spec"]["template"]["spec"]["containers"][0]
}

#[test]
fn on_eks_new_gateways_and_hub_nodes_wait_for_their_load_balancers() {
    for (group, label) in [
        ("elbv2.k8s.aws", "elbv2.k8s.aws/pod-readiness-gate-inject"),
        ("eks.amazonaws.com", "eks.amazonaws.com/pod-readiness-gate-inject"),
    ] {
        let defaults = detect("v1.33.0-eks-1", &[group], "aws").defaults();
        let settings = crate::kubernetes::settings::HubSettings::default().with(&defaults, true);
        let of_hub = Hub { service_type: ServiceType::LoadBalancer, settings, ..hub(3) }.objects().unwrap();
        assert_eq!(find(&of_hub, "Namespace isthmus-hub")["metadata"]["labels"][label], "enabled");
        assert_eq!(container(find(&of_hub, "StatefulSet hub"))["readinessProbe"]["initialDelaySeconds"], 180);

        let mut member = Member { defaults, ..Member::new("east".parse().unwrap(), "isthmus:1".to_owned()) };
        member.gateways.service_type = ServiceType::LoadBalancer;
        let of_member = member.control_plane(None).unwrap();
        assert_eq!(find(&of_member, "Namespace isthmus-system")["metadata"]["labels"][label], "enabled");
    }
}

#[test]
fn on_eks_auto_mode_an_ingress_gateway_waits_without_any_annotation() {
    let defaults = detect("v1.33.0-eks-1", &["eks.amazonaws.com"], "aws").defaults();
    let profile = profile::tests::read_first(&[], &[("profile".into(), "default".into())]).unwrap().profile;
    let mut member = Member { defaults, profile, ..Member::new("east".parse().unwrap(), "isthmus:1".to_owned()) };
    member.gateways.service_type = ServiceType::LoadBalancer;

    let objects = member.profile_objects().unwrap();
    assert_eq!(find(&objects, "Deployment istio-ingressgateway")["spec"]["minReadySeconds"], 180);
}

#[test]
fn an_ingress_gateway_overlaps_with_its_replacement_for_the_registration_time() {
    let objects = |seconds: &str| {
        let mut profile = profile::tests::read_first(&[], &[("profile".into(), "default".into())]).unwrap().profile;
        let annotations = &mut profile.edge_gateways[0].service_annotations;
        annotations.insert(injection::REGISTRATION_ANNOTATION.to_owned(), seconds.to_owned());
        Member { profile, ..Member::new("east".parse().unwrap(), "isthmus:1".to_owned()) }.profile_objects()
    };

    let slow = objects("90").unwrap();
    let deployment = find(&slow, "Deployment istio-ingressgateway");
    assert_eq!(deployment["spec"]["minReadySeconds"], 90);
    assert_eq!(deployment["spec"]["strategy"]["rollingUpdate"], json!({"maxSurge": "100%", "maxUnavailable": 0}));
    assert_eq!(container(deployment)["lifecycle"]["preStop"]["exec"]["command"], json!(["sleep", "90"]));
    assert_eq!(deployment["spec"]["template"]["spec"]["terminationGracePeriodSeconds"], 120);

    let error = objects("2m").unwrap_err().to_string();
    assert!(error.contains("Service istio-ingressgateway") && error.contains("hint:"), "{error}");
}

/// Checks the pods against the rules of the Cluster Autoscaler and of Karpenter. Both ignore the pods of a DaemonSet.
#[test]
fn no_pod_keeps_an_autoscaler_from_removing_its_node() {
    let objects = [member(), hub(3).objects().unwrap()].concat();
    let of_kind =
        |kinds: &[&str]| Vec::from_iter(objects.iter().filter(|it| kinds.contains(&it.resource.kind.as_str())));
    let workloads = of_kind(&["Deployment", "StatefulSet"]);
    assert_eq!(workloads.len(), 5);

    for workload in workloads {
        let pod = &workload.content["spec"]["template"];
        let evictable = pod["metadata"]["annotations"][EVICTABLE].as_str().unwrap_or_default();
        for volume in pod["spec"]["volumes"].as_array().unwrap() {
            let is_local = !volume["emptyDir"].is_null() || !volume["hostPath"].is_null();
            assert!(!is_local || evictable.split(',').any(|name| volume["name"] == name), "{}", workload.title());
        }

        // The eviction API rejects a pod that two budgets select.
        let selects = |budget: &&Object| {
            let mut labels = budget.content["spec"]["selector"]["matchLabels"].as_object().unwrap().iter();
            budget.namespace == workload.namespace
                && labels.all(|(key, value)| pod["metadata"]["labels"][key] == *value)
        };
        let budgets = Vec::from_iter(of_kind(&["PodDisruptionBudget"]).into_iter().filter(selects));
        let [budget] = budgets[..] else { panic!("{} has {} budgets", workload.title(), budgets.len()) };
        assert_eq!(budget.content["spec"]["maxUnavailable"], 1);
        assert_eq!(budget.content["spec"]["unhealthyPodEvictionPolicy"], "AlwaysAllow");
    }
}
