//! A real Prometheus that scrapes every process of a fleet.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, SystemTime};

use fleet::plan::{ProcessKind, ProcessPlan, ReadyCheck};
use multicluster_tests::{ExternalServer, Scenario, eventually};
use serde_json::{Value, json};

use crate::program;

/// How long a scrape of all targets, or a query, may take on a busy machine.
const TEST_TIMEOUT: Duration = Duration::from_secs(90);

/// A running Prometheus. Dropping it ends it.
pub(crate) struct Prometheus {
    address: SocketAddr,
    targets: usize,
    _server: ExternalServer,
}

/// One series of a query's result.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Sample {
    pub(crate) labels: BTreeMap<String, String>,
    pub(crate) value: f64,
}

impl Prometheus {
    /// Starts Prometheus and waits for its first scrape of every process.
    ///
    /// Each series gets the labels `pod` and, except at the hub, `mesh_cluster`.
    pub(crate) async fn start(scenario: &Scenario) -> Self {
        let targets: Vec<_> = scenario.fleet.plan().processes().iter().filter_map(target).collect();
        let config = json!({
            "global": {"scrape_interval": "2s"},
            "scrape_configs": [{"job_name": "fleet", "metrics_path": "/stats/prometheus", "static_configs": targets}],
        });
        Self::start_with(scenario, 90, &config, targets.len()).await
    }

    /// Starts Prometheus with this configuration and waits for its first scrape of `targets` targets.
    ///
    /// `number` selects one of the scenario's unused addresses.
    pub(crate) async fn start_with(scenario: &Scenario, number: u8, config: &Value, targets: usize) -> Self {
        let (name, address) = (format!("prometheus-{number}"), scenario.unused_address(number, 9090));
        let command = [
            program("prometheus"),
            format!("--config.file={}", scenario.write_test_file(&format!("{name}.yml"), &config.to_string())),
            format!("--storage.tsdb.path={}", scenario.test_file(&name).display()),
            format!("--web.listen-address={address}"),
        ];
        let command = command.each_ref().map(String::as_str);
        let server = ExternalServer::start(scenario, &name, &command, address).await;
        let prometheus = Self { address, targets, _server: server };
        prometheus.scrape().await;
        prometheus
    }

    /// Waits until every process has been scraped after this call.
    pub(crate) async fn scrape(&self) {
        let now = SystemTime::UNIX_EPOCH.elapsed().expect("a time after 1970").as_secs_f64();
        let scraped = format!("up == 1 and timestamp(up) > {now}");
        eventually("Prometheus has scraped every process", TEST_TIMEOUT, async || {
            if self.try_query(&scraped).await?.len() == self.targets {
                return Ok(());
            }
            let targets = self.api("targets", &[]).await?;
            let targets = targets["activeTargets"].as_array().into_iter().flatten();
            let down = targets.filter(|target| target["health"] != "up");
            Err(down.map(|target| format!("{}: {}\n", target["scrapeUrl"], target["lastError"])).collect())
        })
        .await;
    }

    /// The current result of a query. An invalid query fails the test.
    pub(crate) async fn query(&self, query: &str) -> Vec<Sample> {
        self.try_query(query).await.unwrap_or_else(|error| panic!("{query}: {error}"))
    }

    /// The sum of all series of a query; 0 if there are none.
    pub(crate) async fn sum(&self, query: &str) -> f64 {
        self.query(query).await.iter().map(|sample| sample.value).sum()
    }

    /// The current result of a query that returns an instant vector.
    pub(crate) async fn try_query(&self, query: &str) -> Result<Vec<Sample>, String> {
        let data = self.api("query", &[("query", query)]).await?;
        let sample = |series: &Value| {
            let labels = serde_json::from_value(series["metric"].clone()).ok()?;
            Some(Sample { labels, value: series["value"][1].as_str()?.parse().ok()? })
        };
        let samples = data["result"].as_array().and_then(|result| result.iter().map(sample).collect());
        samples.ok_or_else(|| format!("not an instant vector: {data}"))
    }

    /// The `data` of a response of Prometheus's HTTP API, such as `query` or `rules`.
    pub(crate) async fn api(&self, route: &str, parameters: &[(&str, &str)]) -> Result<Value, String> {
        let parameters = url::form_urlencoded::Serializer::new(String::new()).extend_pairs(parameters).finish();
        let response =
            fleet::http::get_json(self.address, &format!("/api/v1/{route}?{parameters}"), TEST_TIMEOUT).await;
        Ok(response.map_err(|error| error.to_string())?["data"].take())
    }
}

/// The scrape target of a process that has an admin listener.
fn target(process: &ProcessPlan) -> Option<Value> {
    let ReadyCheck::Admin(admin) = process.ready else { return None };
    let pod = if process.kind == ProcessKind::Hub { &process.name } else { process.name.split('/').nth(1)? };
    let cluster = process.cluster.as_deref().unwrap_or_default();
    Some(json!({"targets": [admin.to_string()], "labels": {"pod": pod, "mesh_cluster": cluster}}))
}
