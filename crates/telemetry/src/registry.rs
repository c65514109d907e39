//! The metrics of a process.

use std::sync::Arc;

use parking_lot::Mutex;
use prometheus_client::encoding::{EncodeLabelSet, text};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::{self, Metric};

use crate::exposition::Format;
use crate::process::ProcessCollector;
use crate::shed::{self, ShedLabels};

/// The last line in OpenMetrics.
const EOF: &str = "# EOF\n";
/// Bytes of samples after which a chunk ends.
const CHUNK: usize = 32 * 1024;

/// A metric whose text may be too large to hold in memory at once.
pub trait StreamedFamily: Send + Sync + 'static {
    /// The type of the metric.
    fn metric_type(&self) -> MetricType;

    /// The sample lines of each series. The iterator must hold no lock, because a scraper may stall.
    fn samples(&self, name: &'static str) -> Box<dyn Iterator<Item = String> + Send>;
}

#[derive(Clone)]
struct Streamed {
    name: &'static str,
    help: &'static str,
    family: Arc<dyn StreamedFamily>,
}

impl std::fmt::Debug for Streamed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.name)
    }
}

impl Streamed {
    /// A family without series is left out, as the library does.
    fn chunks(self, format: Format) -> impl Iterator<Item = String> + Send {
        let Self { name, help, family } = self;
        let kind = family.metric_type();
        let mut header = format.render(format!("# HELP {name} {help}.\n# TYPE {name} {}\n", kind.as_str()));
        let mut samples = family.samples(name).peekable();
        std::iter::from_fn(move || {
            samples.peek()?;
            let mut chunk = std::mem::take(&mut header);
            while let Some(lines) = samples.next_if(|_| chunk.len() < CHUNK) {
                chunk.push_str(&lines);
            }
            Some(chunk)
        })
    }
}

/// Labels of the build.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct BuildLabels {
    /// `hub`, `agent`, `gateway`, `sidecar` or `dns`.
    component: String,
    /// Version of the binary.
    version: &'static str,
}

/// All metrics of a process (or of one component in a test). Clones are the same registry. Metrics are kept by whoever
/// updates them; the registry holds a clone and reads it when asked.
#[derive(Debug, Clone)]
pub struct Registry {
    // Held only while registering and encoding, never across an await and never on the data path.
    inner: Arc<Mutex<registry::Registry>>,
    streamed: Arc<Mutex<Vec<Streamed>>>,
}

impl Registry {
    /// A registry with the metrics of the process and `isthmus_build_info` in it.
    pub fn new(component: &str) -> Self {
        let mut inner = registry::Registry::default();
        let labels = BuildLabels { component: component.to_owned(), version: env!("CARGO_PKG_VERSION") };
        let build: Info<BuildLabels> = Info::new(labels);
        inner.register("isthmus_build", "Always 1; the labels give the component and its version", build);
        inner.register_collector(Box::new(ProcessCollector));
        let shed: Family<ShedLabels, Counter> = shed::family().clone();
        let help = "Connections that a listener closed or rejected to protect the process";
        inner.register("isthmus_listener_shed", help, shed);
        Self { inner: Arc::new(Mutex::new(inner)), streamed: Arc::default() }
    }

    /// Registers a metric and gives it back for whoever updates it. The encoder adds `_total` to the names of counters and a
    /// full stop to the help. A name must be registered once only.
    pub fn register<M: Metric + Clone>(&self, name: &str, help: &str, metric: M) -> M {
        self.with(|registry| registry.register(name, help, metric.clone()));
        metric
    }

    /// Like `register`, but for a metric that begins as its default.
    pub fn make<M: Metric + Clone + Default>(&self, name: &str, help: &str) -> M {
        self.register(name, help, M::default())
    }

    /// Registers a metric that is encoded while a scraper reads it.
    pub fn register_streamed(&self, name: &'static str, help: &'static str, family: impl StreamedFamily) {
        let streamed = Streamed { name, help, family: Arc::new(family) };
        self.streamed.lock().push(streamed);
    }

    /// Anything else that the library's registry can do, such as collectors.
    pub fn with<T>(&self, register: impl FnOnce(&mut registry::Registry) -> T) -> T {
        register(&mut self.inner.lock())
    }

    /// All metrics in the OpenMetrics text format, which Prometheus reads.
    pub fn encode(&self) -> String {
        self.chunks(Format::OpenMetrics).collect()
    }

    /// All metrics, in chunks of whole lines. In OpenMetrics the last chunk is the line `# EOF`.
    pub fn chunks(&self, format: Format) -> impl Iterator<Item = String> + Send + use<> {
        let streamed = self.streamed.lock().clone();
        std::iter::once(format.render(self.encode_unstreamed()))
            .chain(streamed.into_iter().flat_map(move |family| family.chunks(format)))
            .chain((format == Format::OpenMetrics).then(|| EOF.to_owned()))
    }

    fn encode_unstreamed(&self) -> String {
        let mut out = String::new();
        let inner = self.inner.lock();
        if text::encode_registry(&mut out, &inner).is_err() {
            tracing::error!("a metric could not be encoded; the metrics after it are missing");
        }
        out
    }
}

/// For tests: a registry of the component `test`.
impl Default for Registry {
    fn default() -> Self {
        Self::new("test")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_registered_is_encoded_with_the_metrics_of_the_process() {
        let registry = Registry::new("gateway");
        let streams: Counter = registry.make("isthmus_streams", "Streams carried");
        streams.inc_by(3);
        let text = registry.encode();
        assert!(text.contains("isthmus_streams_total 3\n"), "{text}");
        assert!(text.contains("isthmus_build_info{component=\"gateway\",version=\""), "{text}");
        for name in [
            "process_resident_memory_bytes",
            "process_start_time_seconds",
            "process_open_fds",
            "process_cpu_seconds_total",
        ] {
            let line =
                text.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_else(|| panic!("{name}: {text}"));
            let value: f64 = line.trim().parse().unwrap();
            assert!(value >= 0.0, "{name} {value}");
        }
        assert!(text.ends_with("# EOF\n"));
    }

    struct Numbers(usize);

    impl StreamedFamily for Numbers {
        fn metric_type(&self) -> MetricType {
            MetricType::Counter
        }

        fn samples(&self, name: &'static str) -> Box<dyn Iterator<Item = String> + Send> {
            Box::new((0..self.0).map(move |number| format!("{name}_total{{n=\"{number}\"}} 1\n")))
        }
    }

    #[test]
    fn a_streamed_family_comes_in_small_chunks_of_whole_lines() {
        let registry = Registry::default();
        registry.register_streamed("empty", "Nothing", Numbers(0));
        registry.register_streamed("many", "Numbers", Numbers(10_000));
        for (format, name, ends) in [(Format::OpenMetrics, "many", 1), (Format::Prometheus, "many_total", 0)] {
            assert!(registry.chunks(format).all(|chunk| chunk.len() < CHUNK + 100 && chunk.ends_with('\n')));
            let text: String = registry.chunks(format).collect();
            assert_eq!(text.matches(&format!("# TYPE {name} counter\n")).count(), 1);
            assert_eq!((text.matches("\nmany_total{").count(), text.matches(EOF).count()), (10_000, ends));
            assert!(!text.contains("empty"));
        }
    }
}
