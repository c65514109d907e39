//! Tracing during a measurement. All proxies export OTLP over HTTP to an echo server, which reads and discards it.

use multicluster_tests::Scenario;

/// The pod that receives spans.
pub(crate) const COLLECTOR: &str = "east/collector";
/// The collector's port.
pub(crate) const PORT: u16 = 4318;

const PROVIDER: &str = "
apiVersion: v1
kind: ConfigMap
metadata: {name: istio, namespace: istio-system}
data:
  mesh: |
    extensionProviders:
      - {name: otlp, opentelemetry: {service: collector.default.svc.cluster.local, port: 4318, http: {path: /v1/traces}}}
";

/// Runs `measure` while our sidecars sample this percentage of requests. Fails unless some proxy exported spans.
pub(crate) async fn sampling<T>(scenario: &Scenario, percent: Option<u8>, measure: impl Future<Output = T>) -> T {
    let Some(percent) = percent else { return measure.await };
    let manifests = format!(
        "{PROVIDER}---
apiVersion: telemetry.istio.io/v1
kind: Telemetry
metadata: {{name: mesh, namespace: istio-system}}
spec: {{tracing: [{{providers: [{{name: otlp}}], randomSamplingPercentage: {percent}}}]}}
"
    );
    scenario.apply("east", &manifests).await;
    let before = scenario.request_stats(COLLECTOR).await.requests;
    let measured = measure.await;
    assert!(scenario.request_stats(COLLECTOR).await.requests > before, "the collector received no spans");
    scenario.delete("east", &manifests).await;
    measured
}

/// How many spans our sidecars in these pods have dropped.
pub(crate) async fn dropped_spans(scenario: &Scenario, pods: &[&str]) -> f64 {
    let mut dropped = 0.0;
    for pod in pods {
        let admin = (scenario.fleet.pod(pod).expect("a pod").1.ip, fleet::plan::port::ADMIN).into();
        let (_, page) = fleet::http::get(admin, "/metrics", std::time::Duration::from_secs(30)).await.expect("metrics");
        let page = String::from_utf8_lossy(&page);
        let series = page.lines().filter(|line| line.starts_with("isthmus_spans_dropped_total{"));
        dropped += series.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).sum::<f64>();
    }
    dropped
}
