//! Pods with only Kubernetes' recommended labels, in selectors and in the standard metrics.

use fleet::plan::port;
use multicluster_tests::application::TEST_TIMEOUT;
use multicluster_tests::{Scenario, eventually};

const FLEET: &str = "
name: labels
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    workloads:
      - {name: web, labels: {app.kubernetes.io/name: storefront}}
  - name: west
    gateways: 1
    workloads:
      - name: cart
        labels: {app.kubernetes.io/name: basket, app.kubernetes.io/version: '1.2'}
        export: true
        ports: [{name: http, port: 9080, protocol: http}]
";

const DENY: &str = "
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: no-admin}
spec:
  selector: {matchLabels: {service.istio.io/canonical-name: basket, service.istio.io/canonical-revision: '1.2'}}
  action: DENY
  rules: [{to: [{operation: {paths: [/admin]}}]}]
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn recommended_labels_reach_selectors_and_metrics_whose_sizes_include_headers() {
    let scenario = Scenario::up(FLEET).await;
    scenario.apply("west", DENY).await;
    let padding = format!("x-padding: {}", "x".repeat(2000));
    for (path, status) in [("", 200), ("admin", 403)] {
        let url = format!("http://cart.default.svc.clusterset.local:9080/{path}");
        let outcome = scenario.get_from("east/web", &url, &[&padding]).await;
        assert_eq!(outcome.status, status, "{outcome:?}");
        for pod in ["east/web-1", "west/cart-1"] {
            let (labels, request) = sample(&scenario, pod, "istio_request_bytes_sum", status).await;
            for label in [
                r#"source_app="storefront",source_version="unknown""#,
                r#"destination_app="basket",destination_version="1.2""#,
                r#"destination_canonical_service="basket",destination_canonical_revision="1.2""#,
            ] {
                assert!(labels.contains(label), "{pod} lacks {label}: {labels}");
            }
            assert!((2050..3000).contains(&request), "{pod} counts {request} bytes for {url}");
            let (_, response) = sample(&scenario, pod, "istio_response_bytes_sum", status).await;
            let head = response.saturating_sub(outcome.body.len());
            assert!((20..1000).contains(&head), "{pod} counts {response} bytes for {outcome:?}");
        }
    }
}

/// The labels and the value of a sidecar's sample for an HTTP status.
async fn sample(scenario: &Scenario, pod: &str, name: &str, status: u16) -> (String, usize) {
    let admin = (scenario.fleet.pod(pod).unwrap().1.ip, port::ADMIN).into();
    let code = format!("response_code=\"{status}\"");
    eventually(&format!("{pod} has {name} with {code}"), TEST_TIMEOUT, async || {
        let (_, page) = fleet::http::get(admin, "/metrics", TEST_TIMEOUT).await.unwrap();
        let page = String::from_utf8_lossy(&page);
        let line = page.lines().find(|line| line.starts_with(name) && line.contains(&code) && !line.ends_with(" 0.0"));
        let (labels, value) = line.and_then(|line| line.rsplit_once(' ')).ok_or_else(|| page.to_string())?;
        Ok((labels.to_owned(), value.trim_end_matches(".0").parse().unwrap()))
    })
    .await
}
