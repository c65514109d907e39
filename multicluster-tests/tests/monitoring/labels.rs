//! Every standard label and total from both reporters, compared with what the clients sent.

use std::collections::BTreeMap;
use std::time::Duration;

use multicluster_tests::eventually;

use crate::mixed_traffic::{Exchange, MixedTraffic, Outcome, REVIEWS, Totals, Workload};

type Labels = BTreeMap<String, String>;
type Series = BTreeMap<Labels, usize>;

/// The labels of one end, each named `<end>_<label>`.
fn workload_labels(end: &str, workload: Option<Workload>) -> impl Iterator<Item = (String, String)> {
    let names = [
        "workload",
        "workload_namespace",
        "principal",
        "app",
        "version",
        "cluster",
        "canonical_service",
        "canonical_revision",
    ];
    let values = workload.map_or_else(Default::default, |it| {
        let revision = if it.version.is_empty() { "latest" } else { it.version };
        [it.name, it.namespace, &it.principal(), it.app, it.version, it.cluster, it.app, revision].map(str::to_owned)
    });
    let known = |value: String| if value.is_empty() { "unknown".to_owned() } else { value };
    names.map(|name| format!("{end}_{name}")).into_iter().zip(values.map(known))
}

fn host(server: Workload) -> String {
    format!("{}.{}.svc.cluster.local", server.service, server.namespace)
}

fn labels<const N: usize>(pairs: [(&str, &str); N]) -> Labels {
    pairs.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

fn connection_labels(Exchange { client, server, outcome }: Exchange, reporter: &str) -> Labels {
    let protocol = match outcome {
        Outcome::Http(_) => "http",
        Outcome::Grpc(_) => "grpc",
        Outcome::Tcp => "tcp",
    };
    let mut labels = labels([
        ("reporter", reporter),
        ("destination_service", &host(server)),
        ("destination_service_name", server.service),
        ("destination_service_namespace", server.namespace),
        ("request_protocol", protocol),
        ("response_flags", "-"),
        ("connection_security_policy", if client.is_some() { "mutual_tls" } else { "none" }),
    ]);
    labels.extend(workload_labels("source", client).chain(workload_labels("destination", Some(server))));
    labels
}

/// Prometheus drops labels with an empty value, such as `grpc_response_status` for HTTP.
fn all_labels(exchange: Exchange, reporter: &str) -> Labels {
    let mut all = connection_labels(exchange, reporter);
    all.extend(match exchange.outcome {
        Outcome::Http(status) => labels([("response_code", &status.to_string())]),
        Outcome::Grpc(status) => labels([("response_code", "200"), ("grpc_response_status", &status.to_string())]),
        Outcome::Tcp => Labels::new(),
    });
    all
}

/// The series that both reporters should have; `value` is `None` for exchanges that a metric does not count.
fn expected(
    traffic: &MixedTraffic,
    labels: fn(Exchange, &str) -> Labels,
    value: impl Fn(Outcome, &Totals) -> Option<usize>,
) -> Series {
    let mut series = Series::new();
    for (exchange, totals) in &traffic.sent {
        let Some(value) = value(exchange.outcome, totals) else { continue };
        for reporter in exchange.client.map(|_| "source").into_iter().chain(["destination"]) {
            *series.entry(labels(*exchange, reporter)).or_default() += value;
        }
    }
    series
}

/// Requires that `selector` has exactly these series, apart from the labels that Prometheus adds.
async fn assert_series(traffic: &MixedTraffic, selector: &str, expected: Series) {
    assert!(!expected.is_empty(), "{selector}");
    let query = format!("sum without (job, instance, pod, mesh_cluster) ({selector})");
    eventually(&format!("{selector} is what the clients sent"), Duration::from_secs(20), async || {
        let samples = traffic.prometheus.query(&query).await;
        let actual: Series = samples.into_iter().map(|sample| (sample.labels, sample.value as usize)).collect();
        let only = |one: &Series, other: &Series| -> String {
            let differing = one.iter().filter(|(labels, value)| other.get(*labels) != Some(value));
            differing.map(|(labels, value)| format!("{labels:?} {value}\n")).collect()
        };
        match actual == expected {
            true => Ok(()),
            false => Err(format!("missing:\n{}unexpected:\n{}", only(&expected, &actual), only(&actual, &expected))),
        }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_reporters_have_every_standard_label_of_what_the_clients_sent() {
    let traffic = &MixedTraffic::run().await;
    let is_http = |outcome| matches!(outcome, Outcome::Http(_));

    for metric in [
        "istio_requests_total",
        "istio_request_duration_milliseconds_count",
        "istio_request_bytes_count",
        "istio_response_bytes_count",
    ] {
        let counts = expected(traffic, all_labels, |outcome, totals| (outcome != Outcome::Tcp).then_some(totals.count));
        assert_series(traffic, metric, counts).await;
    }

    // A proxy does not read the whole body of a request that is denied.
    let forwarded = |outcome| is_http(outcome) && outcome != Outcome::Http(403);
    let sizes = expected(traffic, all_labels, |outcome, totals| forwarded(outcome).then_some(totals.request_bytes));
    assert_series(traffic, r#"istio_request_bytes_sum{request_protocol="http",response_code!="403"}"#, sizes).await;
    let sizes = expected(traffic, all_labels, |outcome, totals| is_http(outcome).then_some(totals.response_bytes));
    assert_series(traffic, r#"istio_response_bytes_sum{request_protocol="http"}"#, sizes).await;

    let is_grpc = |outcome| matches!(outcome, Outcome::Grpc(_));
    let messages = expected(traffic, connection_labels, |outcome, totals| is_grpc(outcome).then_some(totals.count));
    assert_series(traffic, "istio_request_messages_total", messages).await;
    let answered = |outcome, totals: &Totals| (outcome == Outcome::Grpc(0)).then_some(totals.count);
    assert_series(traffic, "istio_response_messages_total", expected(traffic, connection_labels, answered)).await;

    type Total = fn(&Totals) -> usize;
    let of_connections: [(&str, Total); 4] = [
        ("istio_tcp_connections_opened_total", |totals| totals.count),
        // One connection to each server is still open.
        ("istio_tcp_connections_closed_total", |totals| totals.count - 1),
        ("istio_tcp_received_bytes_total", |totals| totals.request_bytes),
        ("istio_tcp_sent_bytes_total", |totals| totals.response_bytes),
    ];
    for (metric, total) in of_connections {
        let totals = expected(traffic, all_labels, |outcome, totals| (outcome == Outcome::Tcp).then(|| total(totals)));
        assert_series(traffic, metric, totals).await;
    }

    let mut remote = Series::new();
    for (exchange, totals) in traffic.sent.iter().filter(|(exchange, _)| exchange.server == REVIEWS) {
        let Some(client) = exchange.client else { continue };
        let labels = labels([
            ("source_workload", client.name),
            ("source_workload_namespace", client.namespace),
            ("source_cluster", client.cluster),
            ("destination_service", &host(REVIEWS)),
            ("destination_cluster", REVIEWS.cluster),
            ("reason", "no-local-endpoint"),
        ]);
        *remote.entry(labels).or_default() += totals.count;
    }
    assert_series(traffic, "isthmus_remote_requests_total", remote).await;
    assert_eq!(traffic.prometheus.sum("isthmus_metrics_overflows_total").await, 0.0);
}
