//! `docs/reference/metrics.md`.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use syn::visit::{self, Visit};
use syn::{Expr, ExprMethodCall, FieldValue, ItemImpl, ItemMod, ItemStruct, Local, Member, Pat, Type};

use crate::docs_reference::source::{doc, items, name_of, structs, text};
use crate::sources::root;

const INTRODUCTION: &str = "\
# Metrics

Every process serves metrics on its admin port (15020 in a fleet), at `/metrics` and at Istio's path
`/stats/prometheus`. The response is in OpenMetrics format if the `Accept` header prefers it, or if a request for
`/metrics` has no `Accept` header. Otherwise it is in the Prometheus text format 0.0.4. It is compressed with gzip
if the `Accept-Encoding` header allows that.

Metric names and labels are [stable](../operations/compatibility.md). Histograms have the suffixes `_bucket`, `_sum` and
`_count`. A metric with labels appears only after its first value is recorded.

";

/// The labels of Istio's metrics. The page lists them once.
const CONNECTION: &str = "ConnectionLabels";

/// Metrics of the same processes.
struct Section {
    title: &'static str,
    introduction: &'static str,
    files: &'static [&'static str],
}

const SECTIONS: [Section; 10] = [
    Section {
        title: "All processes",
        introduction: "",
        files: &["crates/telemetry/src/registry.rs", "crates/telemetry/src/shed.rs"],
    },
    Section {
        title: "Requests and connections",
        introduction: "Sidecars and gateways export Istio's standard metrics, so Istio's dashboards and alerts work. \
                       East-west gateways\nreport these metrics only for connections of \
                       [unmeshed workloads](../concepts/unmeshed.md).\n\n\
                       [Metric labels and limits](../observability/metric-labels.md) explains where the labels come \
                       from, and what happens\nwhen a metric has too many series.",
        files: &[
            "crates/proxy/src/records/metrics.rs",
            "crates/proxy/src/records/metrics/labels.rs",
            "crates/proxy/src/records/metrics/policy.rs",
            "crates/proxy/src/records/metrics/moves.rs",
            "crates/proxy/src/records/trace/tracer.rs",
            "crates/proxy/src/records/access/logs.rs",
            "crates/proxy/src/records/export.rs",
            "crates/rate-limit/src/limiter.rs",
            "crates/telemetry/src/access_log.rs",
        ],
    },
    Section {
        title: "Overload",
        introduction: "Sidecars and gateways report their [limits and shares](../concepts/overload.md).",
        files: &["crates/proxy/src/overload/memory_guard.rs", "crates/proxy/src/overload/report.rs"],
    },
    Section {
        title: "Configuration and certificates",
        introduction: "Sidecars, gateways and DNS shims get their configuration and certificates from the agent.",
        files: &["crates/discovery/src/client/metrics.rs"],
    },
    Section {
        title: "East-west gateways",
        introduction: "Flows between clusters, and the [paths](../concepts/tunnels.md) that they take.\n\n\
                       Path metrics describe the connections that this gateway opened. Lost packets and the \
                       congestion window\ntherefore refer to the direction of requests; packets lost in the \
                       direction of responses are not counted.\nThe series of a path are removed when its remote \
                       gateway leaves the mesh.",
        files: &[
            "gateway/src/records/metrics.rs",
            "gateway/src/tunnel/quic/socket.rs",
            "gateway/src/paths/cluster_states.rs",
        ],
    },
    Section {
        title: "Ingress and egress gateways",
        introduction: "",
        files: &["gateway/src/edge.rs", "gateway/src/edge/responses.rs"],
    },
    Section {
        title: "Sidecars",
        introduction: "See [how the application's metrics are merged](../observability/metrics.md#merge-your-applications-metrics).",
        files: &["sidecar/src/app_metrics.rs"],
    },
    Section { title: "DNS shims", introduction: "", files: &["dns/src/metrics.rs"] },
    Section {
        title: "Agents",
        introduction: "",
        files: &[
            "agent/src/metrics.rs",
            "agent/src/trust/rotation/status.rs",
            "crates/discovery/src/server/rate_limits.rs",
        ],
    },
    Section {
        title: "Hub",
        introduction: "Each node counts the [summaries](../operations/clusters.md#member-summaries) of all members, so \
                       use `max` over the nodes. No label\nnames a member.",
        files: &["hub/src/metrics.rs", "hub/src/trust/metrics.rs", "hub/src/trust/member_metrics.rs"],
    },
];

struct Metric {
    /// As it is exposed.
    name: String,
    kind: &'static str,
    labels: Vec<Label>,
    help: String,
}

#[derive(Clone, PartialEq, Eq)]
struct Label {
    name: String,
    meaning: String,
    /// Whether it is one of [`CONNECTION`].
    of_connection: bool,
}

pub(crate) fn page() -> String {
    let mut page = INTRODUCTION.to_owned();
    for section in SECTIONS {
        write!(page, "## {}\n\n", section.title).expect("written");
        if !section.introduction.is_empty() {
            write!(page, "{}\n\n", section.introduction).expect("written");
        }
        let mut metrics: Vec<Metric> = section.files.iter().flat_map(|file| read(file, section.files)).collect();
        if section.title == "All processes" {
            metrics.extend(of_process());
        }
        page.push_str("| metric | type | labels | meaning |\n|---|---|---|---|\n");
        for Metric { name, kind, labels, help } in &metrics {
            let mut names: Vec<_> =
                labels.iter().filter(|label| !label.of_connection).map(|label| format!("`{}`", label.name)).collect();
            if labels.iter().any(|label| label.of_connection) {
                names.insert(0, "[connection labels](#connection-labels)".to_owned());
            }
            writeln!(page, "| `{name}` | {kind} | {} | {help} |", names.join(", ")).expect("written");
        }
        page.push('\n');
        add_labels(&metrics, &mut page);
    }
    writeln!(page, "This page is generated from the code; {}.", crate::docs_reference::COMMAND).expect("written");
    page
}

/// Adds what the labels of a section mean, each once.
fn add_labels(metrics: &[Metric], page: &mut String) {
    let mut known: Vec<(&Label, Vec<&str>)> = Vec::new();
    for metric in metrics {
        for label in &metric.labels {
            match known.iter_mut().find(|(other, _)| *other == label) {
                Some((_, metrics)) => metrics.push(&metric.name),
                None => known.push((label, vec![&metric.name])),
            }
        }
    }
    let (of_connection, others): (Vec<_>, Vec<_>) = known.iter().partition(|(label, _)| label.of_connection);
    for (heading, labels) in [("", others), ("### Connection labels\n\n", of_connection)] {
        if labels.is_empty() {
            continue;
        }
        write!(page, "{heading}| label | meaning |\n|---|---|\n").expect("written");
        for (label, metrics) in &labels {
            // Where a label has several meanings, the one that most metrics have needs no names.
            let mut others = labels.iter().filter(|(other, _)| other.name == label.name && other != label);
            let is_usual = others.all(|(_, others)| others.len() < metrics.len());
            let of = if is_usual { String::new() } else { format!(" of `{}`", metrics.join("`, `")) };
            writeln!(page, "| `{}`{of} | {} |", label.name, label.meaning).expect("written");
        }
        page.push('\n');
    }
}

/// What a collector reads from the system is not in the source as the other metrics are, but in every registry.
fn of_process() -> Vec<Metric> {
    let text = telemetry::Registry::new("test").encode();
    let described = |keyword: &str| -> Vec<(String, String)> {
        let lines = text.lines().filter_map(|line| line.strip_prefix(keyword)?.trim().split_once(' '));
        lines.map(|(name, rest)| (name.to_owned(), rest.to_owned())).collect()
    };
    let types: BTreeMap<String, String> = described("# TYPE").into_iter().collect();
    let own = described("# HELP").into_iter().filter(|(name, _)| name.starts_with("process_"));
    let metrics = own.map(|(name, help)| {
        let kind = if types[&name] == "counter" { "counter" } else { "gauge" };
        Metric { name: exposed(&name, kind), kind, labels: Vec::new(), help: help.trim_end_matches('.').to_owned() }
    });
    metrics.collect()
}

/// The encoder adds a suffix to some names.
fn exposed(name: &str, kind: &str) -> String {
    match kind {
        "counter" => format!("{name}_total"),
        "info" => format!("{name}_info"),
        _ => name.to_owned(),
    }
}

/// Names in calls of `make` and `register`, found without parsing the code, to check that no file is missing above.
pub(crate) fn registered_names() -> Vec<String> {
    let call =
        regex::Regex::new(r#"\.(?:make|register|register_streamed)\(\s*"(is(?:thmus|tio)_[a-z_]+)""#).expect("valid");
    let mut names = Vec::new();
    let mut next = vec![root()];
    while let Some(directory) = next.pop() {
        for entry in std::fs::read_dir(&directory).expect("a directory").flatten() {
            let path = entry.path();
            let name = entry.file_name();
            let is_code = name != "target" && name != "tests" && !name.to_string_lossy().starts_with('.');
            if path.is_dir() && is_code {
                next.push(path);
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                let text = std::fs::read_to_string(&path).expect("UTF-8");
                let code = text.split("#[cfg(test)]").next().unwrap_or_default();
                names.extend(call.captures_iter(code).map(|found| found[1].to_owned()));
            }
        }
    }
    assert!(names.len() > 50, "only {names:?}");
    names
}

/// The metrics that a file registers. Their labels are in the same file, or in another one of the section.
fn read(file: &str, section: &[&str]) -> Vec<Metric> {
    let items_of_file = items(file);
    let mut all: BTreeMap<_, _> = section.iter().flat_map(|other| structs(&items(other))).collect();
    all.extend(structs(&items_of_file));
    let mut finder = Finder { structs: all, ..Finder::default() };
    items_of_file.iter().for_each(|item| finder.visit_item(item));
    finder.found
}

/// Finds `registry.make("name", "help")` and `registry.register("name", "help", metric)`. The type of the metric is that of
/// the field or variable that it is stored in or comes from.
#[derive(Default)]
struct Finder {
    structs: BTreeMap<String, ItemStruct>,
    /// The type whose `impl` is visited.
    own: String,
    /// The type that the visited expression has to have.
    expected: Option<Type>,
    variables: BTreeMap<String, Type>,
    texts: BTreeMap<String, String>,
    found: Vec<Metric>,
}

impl<'ast> Visit<'ast> for Finder {
    fn visit_item_mod(&mut self, module: &'ast ItemMod) {
        if module.ident != "tests" {
            visit::visit_item_mod(self, module);
        }
    }

    fn visit_item_impl(&mut self, block: &'ast ItemImpl) {
        self.own = name_of(&block.self_ty).0;
        visit::visit_item_impl(self, block);
    }

    fn visit_local(&mut self, local: &'ast Local) {
        let (pattern, declared) = match &local.pat {
            Pat::Type(typed) => (&*typed.pat, Some((*typed.ty).clone())),
            pattern => (pattern, None),
        };
        if let Pat::Ident(name) = pattern {
            let name = name.ident.to_string();
            let text = local.init.as_ref().and_then(|init| text(&init.expr));
            self.texts.extend(text.map(|text| (name.clone(), text)));
            self.variables.extend(declared.clone().map(|declared| (name, declared)));
        }
        self.expected = declared;
        visit::visit_local(self, local);
        self.expected = None;
    }

    fn visit_field_value(&mut self, field: &'ast FieldValue) {
        self.expected = self.field(&field.member);
        visit::visit_field_value(self, field);
        self.expected = None;
    }

    fn visit_expr_method_call(&mut self, call: &'ast ExprMethodCall) {
        let registers = ["make", "register", "register_streamed"].iter().any(|method| call.method == method);
        let name = call.args.first().and_then(text).filter(|_| registers);
        let Some(name) = name else { return visit::visit_expr_method_call(self, call) };
        let help = match &call.args[1] {
            Expr::Path(path) => {
                path.path.get_ident().and_then(|variable| self.texts.get(&variable.to_string())).cloned()
            }
            literal => text(literal),
        };
        let metric = call.args.get(2).and_then(|metric| self.type_of(metric)).or_else(|| self.expected.clone());
        let metric = metric.unwrap_or_else(|| panic!("the type of {name} is not known"));
        let (kind, labels) = self.kind(&metric);
        let help = help.unwrap_or_else(|| panic!("the help of {name} is not known"));
        self.found.push(Metric { name: exposed(&name, kind), kind, labels, help });
    }
}

impl Finder {
    fn field(&self, member: &Member) -> Option<Type> {
        let fields = &self.structs.get(&self.own)?.fields;
        let Member::Named(name) = member else { return None };
        fields.iter().find(|field| field.ident.as_ref() == Some(name)).map(|field| field.ty.clone())
    }

    /// The type of `self.field`, of a variable, or of a clone of either.
    fn type_of(&self, expression: &Expr) -> Option<Type> {
        match expression {
            Expr::MethodCall(call) if call.method == "clone" => self.type_of(&call.receiver),
            Expr::Field(field) => self.field(&field.member),
            Expr::Path(path) => self.variables.get(&path.path.get_ident()?.to_string()).cloned(),
            _ => None,
        }
    }

    fn kind(&self, metric: &Type) -> (&'static str, Vec<Label>) {
        let (name, arguments) = name_of(metric);
        match name.as_str() {
            "Counter" => ("counter", Vec::new()),
            "Gauge" => ("gauge", Vec::new()),
            "Histogram" => ("histogram", Vec::new()),
            "FlowSeries" => ("counter", self.labels(arguments[0])),
            "Info" => ("info", self.labels(arguments[0])),
            "Family" | "Table" => (self.kind(arguments[1]).0, self.labels(arguments[0])),
            other => panic!("{other} is not a metric"),
        }
    }

    fn labels(&self, set: &Type) -> Vec<Label> {
        let (name, _) = name_of(set);
        let set = self.structs.get(&name).unwrap_or_else(|| panic!("the labels {name} are in no file of the section"));
        let labels = set.fields.iter().flat_map(|field| {
            if name_of(&field.ty).0 == CONNECTION
                || field.attrs.iter().any(|attribute| attribute.path().is_ident("prometheus"))
            {
                return self.labels(&field.ty);
            }
            let label = field.ident.as_ref().expect("a name").to_string();
            let meaning = doc(&field.attrs);
            assert!(!meaning.is_empty(), "{name}.{label} has no doc comment");
            vec![Label { name: label, meaning, of_connection: name == CONNECTION }]
        });
        labels.collect()
    }
}
