//! How long the load balancer of a Service takes to notice that a pod was added or removed. The chart's `_shared.tpl`
//! implements the same rules.

use k8s_openapi::api::core::v1::Service;
use serde_json::Value;

/// The annotation of a Service that states how long its load balancer takes to register a pod, in seconds.
pub const REGISTRATION_ANNOTATION: &str = "rollout.isthmus.dev/registration-seconds";
/// The annotation's largest value.
const SECONDS_MAX: u16 = 300;
/// The registration time of an AWS load balancer whose targets are pods. The maintainers of the AWS Load Balancer
/// Controller expect 90 to 180 s.
const AWS_SECONDS: u16 = 180;
/// The registration time of a Google Cloud load balancer whose targets are pods. Google's article "502 503 errors on
/// external HTTP(s) Load Balancer" keeps a pod serving for 40 s; the rest is a margin.
const NEG_SECONDS: u16 = 60;
/// The registration time with `externalTrafficPolicy: Local`, where a node gets connections only after it has passed
/// several health checks.
const HEALTH_CHECK_SECONDS: u16 = 30;

const AWS_TYPE: &str = "service.beta.kubernetes.io/aws-load-balancer-type";
const AWS_TARGET_TYPE: &str = "service.beta.kubernetes.io/aws-load-balancer-nlb-target-type";
const AUTO_MODE_CLASS: &str = "eks.amazonaws.com/nlb";
const GKE_NEG: &str = "cloud.google.com/neg";

/// The seconds that a rollout must allow for each pod; 0 if the load balancer's targets do not change.
pub fn registration_seconds(service: &Service) -> Result<u16, String> {
    if let Some(text) = annotation(service, REGISTRATION_ANNOTATION) {
        let seconds = text.parse().ok().filter(|seconds| *seconds <= SECONDS_MAX);
        return seconds.ok_or_else(|| {
            format!(
                "the annotation {REGISTRATION_ANNOTATION} has the invalid value {text:?}\nhint: use a number from 0 to \
                 {SECONDS_MAX}"
            )
        });
    }

    let policy = service.spec.as_ref().and_then(|spec| spec.external_traffic_policy.as_deref());
    if readiness_gate_label(service).is_some() {
        Ok(AWS_SECONDS)
    } else if has_network_endpoint_groups(service) {
        Ok(NEG_SECONDS)
    } else if is_load_balancer(service) && policy == Some("Local") {
        Ok(HEALTH_CHECK_SECONDS)
    } else {
        Ok(0)
    }
}

/// The namespace label that makes the platform keep a pod unready until its load balancer has registered it. `None` unless the
/// targets are pods on AWS. GKE adds its readiness gate without a label.
pub fn readiness_gate_label(service: &Service) -> Option<&'static str> {
    let class = service.spec.as_ref().and_then(|spec| spec.load_balancer_class.as_deref());
    let target_type = annotation(service, AWS_TARGET_TYPE);

    if !is_load_balancer(service) {
        None
    } else if class == Some(AUTO_MODE_CLASS) {
        (target_type != Some("instance")).then_some("eks.amazonaws.com/pod-readiness-gate-inject")
    } else {
        let has_pod_targets = target_type == Some("ip") || annotation(service, AWS_TYPE) == Some("nlb-ip");
        has_pod_targets.then_some("elbv2.k8s.aws/pod-readiness-gate-inject")
    }
}

/// Whether GKE puts the pods into network endpoint groups, for an Ingress or for a load balancer of the user's own. It
/// does so for a Service of any type, and not for an annotation that it cannot read.
fn has_network_endpoint_groups(service: &Service) -> bool {
    let neg = annotation(service, GKE_NEG).and_then(|text| serde_json::from_str::<Value>(text).ok());
    neg.is_some_and(|neg| {
        neg["ingress"] == true || neg["exposed_ports"].as_object().is_some_and(|ports| !ports.is_empty())
    })
}

fn is_load_balancer(service: &Service) -> bool {
    service.spec.as_ref().is_some_and(|spec| spec.type_.as_deref() == Some("LoadBalancer"))
}

fn annotation<'a>(service: &'a Service, key: &str) -> Option<&'a str> {
    service.metadata.annotations.as_ref()?.get(key).map(String::as_str)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn service(annotations: &Value, spec: &Value) -> Service {
        serde_json::from_value(json!({"metadata": {"annotations": annotations}, "spec": spec})).unwrap()
    }

    #[test]
    fn the_time_and_the_gate_follow_the_targets_of_the_load_balancer() {
        let balanced = json!({"type": "LoadBalancer"});
        let auto_mode = json!({"type": "LoadBalancer", "loadBalancerClass": AUTO_MODE_CLASS});
        let local = json!({"type": "LoadBalancer", "externalTrafficPolicy": "Local"});
        let node_port = json!({"type": "NodePort", "externalTrafficPolicy": "Local"});
        let cases = [
            (json!({}), &balanced, 0, None),
            (json!({}), &local, 30, None),
            (json!({AWS_TARGET_TYPE: "ip"}), &balanced, 180, Some("elbv2.k8s.aws")),
            (json!({AWS_TYPE: "nlb-ip"}), &local, 180, Some("elbv2.k8s.aws")),
            (json!({}), &auto_mode, 180, Some("eks.amazonaws.com")),
            (json!({AWS_TARGET_TYPE: "instance"}), &auto_mode, 0, None),
            (json!({AWS_TARGET_TYPE: "ip"}), &node_port, 0, None),
            (json!({GKE_NEG: r#"{"ingress": true}"#}), &json!({"type": "ClusterIP"}), 60, None),
            (json!({GKE_NEG: r#"{"exposed_ports": {"80": {}}}"#}), &local, 60, None),
            (json!({GKE_NEG: r#"{"ingress": false, "exposed_ports": {}}"#}), &balanced, 0, None),
            (json!({GKE_NEG: "true"}), &local, 30, None),
            (json!({GKE_NEG: "{"}), &balanced, 0, None),
            (json!({GKE_NEG: r#"{"ingress": true}"#, REGISTRATION_ANNOTATION: "0"}), &balanced, 0, None),
            (json!({REGISTRATION_ANNOTATION: "90"}), &node_port, 90, None),
            (json!({REGISTRATION_ANNOTATION: "0"}), &auto_mode, 0, Some("eks.amazonaws.com")),
        ];

        for (annotations, spec, seconds, gate_domain) in cases {
            let service = service(&annotations, spec);
            let domain = readiness_gate_label(&service).and_then(|label| label.split('/').next());
            assert_eq!((registration_seconds(&service), domain), (Ok(seconds), gate_domain), "{annotations} {spec}");
        }
    }

    #[test]
    fn an_invalid_time_is_named() {
        for text in ["", "90s", "-1", "301"] {
            let error =
                registration_seconds(&service(&json!({REGISTRATION_ANNOTATION: text}), &json!({}))).unwrap_err();
            assert!(error.contains(REGISTRATION_ANNOTATION) && error.contains("hint:"), "{error}");
        }
    }
}
