//! What users of the latest release wrote against it keeps working: command lines, fleet files, manifests, CRDs, the keys of
//! JSON output and of access logs, admin routes, metrics and their labels, the keys of configuration files.
//!
//! `surface.json`, `configuration.json` and `flags.json` in `data/released/<commit>` hold the keys of that build.
//! `ISTHMUS_WRITE_SURFACE=<commit>` writes them. Use it only to record a new release.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use fleet::http::{get, get_json};
use fleet::plan::{ProcessKind, port};
use fleet::{Fleet, FleetFile};
use multicluster_tests::{Released, binaries, eventually, step};
use serde_json::Value;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;

/// Name of a document (a command line, `access log`, `metrics of hub`, …) and the keys in it.
type Surface = BTreeMap<String, BTreeSet<String>>;

/// The release whose interfaces are supported.
const RELEASE: Released = Released::LATEST;

/// The files in one directory of a release.
fn files(release: Released, directory: &str) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(release.file(directory)).expect("the directory is there");
    let mut paths: Vec<_> = entries.map(|entry| entry.expect("an entry").path()).collect();
    paths.sort();
    assert!(!paths.is_empty(), "{directory} is empty");
    paths
}

/// Every path to a key: `clusters[].exports`. Addresses differ from fleet to fleet and are skipped.
fn keys(value: &Value, at: &str, found: &mut BTreeSet<String>) {
    match value {
        Value::Object(fields) => {
            for (key, value) in fields.iter().filter(|(key, _)| !key.contains("127.")) {
                let path = if at.is_empty() { key.clone() } else { format!("{at}.{key}") };
                keys(value, &path, found);
                found.insert(path);
            }
        }
        Value::Array(items) => items.iter().for_each(|item| keys(item, &format!("{at}[]"), found)),
        _ => {}
    }
}

fn keys_of(value: &Value) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    keys(value, "", &mut found);
    found
}

/// `name` and `name{label,label}` of everything in an exposition.
fn metrics(text: &str) -> BTreeSet<String> {
    let samples = text.lines().filter(|line| !line.starts_with('#') && !line.is_empty());
    let described = text.lines().filter_map(|line| line.strip_prefix("# TYPE ")).map(str::to_owned);
    let shape = |line: &str| match line.split_once('{') {
        Some((name, rest)) => {
            let labels = rest.rsplit_once('}').map_or(rest, |(labels, _)| labels);
            let names = labels.split("\",").filter_map(|pair| pair.split_once('=')).map(|(name, _)| name);
            format!("{name}{{{}}}", names.collect::<Vec<_>>().join(","))
        }
        None => line.split(' ').next().unwrap_or_default().to_owned(),
    };
    described.chain(samples.map(shape)).collect()
}

/// The fleet, brought up and taken down by the released command lines.
struct CommandLine {
    directory: tempfile::TempDir,
}

impl CommandLine {
    fn fill(&self, line: &str) -> Vec<String> {
        let manifests = RELEASE.file("manifests");
        let [manifests, dir] = [&manifests, self.directory.path()].map(|path| path.to_str().expect("UTF-8"));
        let fill = |word: &str| word.replace("{manifests}", manifests).replace("{dir}", dir);
        line.split_whitespace().map(fill).collect()
    }

    fn fleet(&self) -> PathBuf {
        self.directory.path().join("fleet")
    }

    /// Runs one line, which must succeed.
    async fn run(&self, line: &str) -> String {
        let mut command = tokio::process::Command::new(binaries().join("hubctl"));
        command.args(self.fill(line)).env("ISTHMUS_FLEET", self.fleet()).kill_on_drop(true);
        let output =
            tokio::time::timeout(Duration::from_secs(180), command.stdin(std::process::Stdio::null()).output());
        let output = output.await.unwrap_or_else(|_| panic!("hubctl {line} does not end")).expect("hubctl runs");
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        // A dry run of a drain reports with its exit code that a service would fail; see the changelog.
        let has_finding =
            line.starts_with("drain") && line.contains("--dry-run") && text(&output.stdout).contains("fails");
        assert!(
            output.status.code() == Some(has_finding.into()),
            "hubctl {line}: {}\n{}{}",
            output.status,
            text(&output.stdout),
            text(&output.stderr)
        );
        text(&output.stdout)
    }
}

impl Drop for CommandLine {
    fn drop(&mut self) {
        let fleet = self.fleet();
        let down = std::process::Command::new(binaries().join("hubctl"))
            .arg("--fleet")
            .arg(fleet)
            .args(["fleet", "down"])
            .status();
        assert!(std::thread::panicking() || down.is_ok_and(|status| status.success()), "the fleet is not taken down");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_command_lines_work() {
    let shell = CommandLine { directory: tempfile::tempdir().expect("a directory") };
    let mut surface = Surface::new();
    let file = RELEASE.file("fleets/two-clusters.yaml");
    step("fleet up");
    shell.run(&format!("fleet up -f {} --dir {} --ground loopback", file.display(), shell.fleet().display())).await;
    let lines = std::fs::read_to_string(RELEASE.file("commands.txt")).expect("the command lines");
    let fleet = Fleet::open(&shell.fleet()).expect("the fleet is there");
    let last_call = lines.lines().rfind(|line| line.starts_with("fleet call"));
    for line in lines.lines().filter(|line| !line.starts_with('#')) {
        step(line);
        let printed = shell.run(line).await;
        // On a slow machine, pooled connections expire before the remaining commands have run.
        if Some(line) == last_call {
            add_processes(&fleet, &mut surface).await;
        }
        if line.ends_with("-o json") {
            let value: Value =
                serde_json::from_str(&printed).unwrap_or_else(|error| panic!("{line}: {error}: {printed}"));
            surface.insert(format!("hubctl {line}"), keys_of(&value));
        }
    }
    step("admin routes, metrics, access logs");
    // A gateway logs an inner connection when it ends, and an agent's history has its first step after some seconds.
    eventually("the released surface is there", Duration::from_secs(60), async || {
        add_processes(&fleet, &mut surface).await;
        compare("surface.json", &surface)
    })
    .await;
}

/// Adds what the processes show on their admin routes and in their access logs.
async fn add_processes(fleet: &Fleet, surface: &mut Surface) {
    for process in fleet.plan().processes() {
        if matches!(process.kind, ProcessKind::App) {
            continue;
        }
        let kind = format!("{:?}", process.kind).to_lowercase();
        let admin = SocketAddr::new(process.address.ip(), port::ADMIN);
        let within = Duration::from_secs(5);
        if matches!(process.kind, ProcessKind::Gateway) {
            fail_a_handshake(admin).await;
        }
        let index = get_json(admin, "/debug", within).await.unwrap_or_else(|error| panic!("{}: {error}", process.name));
        for path in index["paths"].as_array().expect("a list").iter().filter_map(Value::as_str) {
            surface.entry(format!("admin routes of {kind}")).or_default().insert(path.to_owned());
            let document =
                get_json(admin, path, within).await.unwrap_or_else(|error| panic!("{}{path}: {error}", process.name));
            surface.entry(format!("{path} of {kind}")).or_default().extend(keys_of(&document));
        }
        let (_, text) =
            get(admin, "/metrics", within).await.unwrap_or_else(|error| panic!("{}: {error}", process.name));
        let found = metrics(&String::from_utf8_lossy(&text));
        surface.entry(format!("metrics of {kind}")).or_default().extend(found);
        let log = std::fs::read_to_string(fleet.layout.log(&process.name)).unwrap_or_default();
        let records = log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        for record in records.filter(|record| record["duration_ms"].is_u64()) {
            surface.entry(format!("access log of {kind}")).or_default().extend(keys_of(&record));
        }
    }
}

/// The counters of rejected connections have no series until a gateway has rejected one.
async fn fail_a_handshake(admin: SocketAddr) {
    let mut client = TcpStream::connect((admin.ip(), port::HBONE)).await.expect("the gateway listens");
    client.write_all(b"not a ClientHello\r\n").await.expect("written");
    eventually("the gateway counts the failed handshake", Duration::from_secs(20), async || {
        let (_, text) = get(admin, "/metrics", Duration::from_secs(5)).await.map_err(|error| error.to_string())?;
        let text = String::from_utf8_lossy(&text);
        let series = ["isthmus_gateway_refused_connections_total{", "isthmus_listener_shed_total{"];
        series.iter().find(|series| !text.contains(**series)).map_or(Ok(()), |series| Err(format!("no {series}")))
    })
    .await;
}

#[test]
fn released_configuration_keys_are_accepted() {
    let files = [
        ("hub", hub::Config::reference()),
        ("agent", agent::Config::reference()),
        ("gateway", gateway::Config::reference()),
        ("sidecar", sidecar::Config::reference()),
        ("dns", dns::Config::reference()),
    ];
    let paths = |keys: Vec<settings::Key>| keys.into_iter().map(|key| key.path).collect();
    let today = files.map(|(process, keys)| (process.to_owned(), paths(keys))).into();
    compare("configuration.json", &today).unwrap();
}

/// Also covers the commands that need Kubernetes. The test `command_line` of `hubctl` keeps the reference page current.
#[test]
fn released_commands_keep_their_flags() {
    let page = include_str!("../../../docs/reference/hubctl.md");
    let flags = |help: &str| {
        let options = help.lines().map(str::trim_start).filter(|line| line.starts_with('-'));
        let words = options.flat_map(|line| line.split([' ', ',']).filter(|it| !it.is_empty()).take(2));
        // `--flag[=<VALUE>]` also accepts `--flag`.
        let words = words.flat_map(|word| [word, word.split_once('[').map_or(word, |(flag, _)| flag)]);
        words.filter(|word| word.starts_with('-') && word.len() > 1).chain(["exists"]).map(str::to_owned).collect()
    };
    let sections = page.split("\n## ").skip(1).filter_map(|section| section.split_once('\n'));
    let today = sections.map(|(command, help)| (command.to_owned(), flags(help))).collect();
    compare("flags.json", &today).unwrap();
}

fn compare(file: &str, surface: &Surface) -> Result<(), String> {
    let path = RELEASE.file(file);
    if std::env::var_os("ISTHMUS_WRITE_SURFACE").is_some_and(|commit| commit == RELEASE.commit) {
        std::fs::write(&path, serde_json::to_string_pretty(surface).expect("JSON") + "\n").expect("written");
    }
    let released: Surface = serde_json::from_slice(&std::fs::read(&path).expect("the released surface")).expect("JSON");
    let mut lost = Vec::new();
    for (document, keys) in &released {
        let today = surface.get(document);
        lost.extend(
            keys.iter()
                .filter(|key| !today.is_some_and(|today| today.contains(*key)))
                .map(|key| format!("{document}: {key}")),
        );
    }
    if lost.is_empty() { Ok(()) } else { Err(format!("no longer there:\n{}", lost.join("\n"))) }
}

#[test]
fn released_fleet_files_are_read() {
    for path in files(RELEASE, "fleets") {
        let text = std::fs::read_to_string(&path).expect("read");
        FleetFile::parse(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    }
}

/// Manifests are stored data, so those of every release count.
#[tokio::test]
async fn released_manifests_are_read() {
    for path in Released::ALL.into_iter().flat_map(|release| files(release, "manifests")) {
        let output = std::process::Command::new(binaries().join("hubctl"))
            .args(["analyze", "-o", "json"])
            .arg(&path)
            .output()
            .expect("hubctl runs");
        // Findings are fine: an example alone names services that are not in its file.
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(!stderr.contains("error: refused"), "{stderr}");
        assert!(
            serde_json::from_slice::<Value>(&output.stdout).is_ok_and(|found| found.is_array()),
            "{}: {stderr}",
            path.display()
        );
    }
}

/// Every field of a schema, with its type, and every version with its name.
fn fields(value: &Value, at: &str, found: &mut BTreeSet<String>) {
    for (name, schema) in value["properties"].as_object().into_iter().flatten() {
        let path = format!("{at}.{name}");
        found.insert(format!("{path}: {}", schema["type"]));
        fields(schema, &path, found);
        fields(&schema["items"], &format!("{path}[]"), found);
        fields(&schema["additionalProperties"], &format!("{path}{{}}"), found);
    }
}

#[test]
fn released_crds_keep_their_fields() {
    let surface = |crd: &Value| {
        let mut found = BTreeSet::new();
        for version in crd["spec"]["versions"].as_array().expect("versions") {
            let name = version["name"].as_str().expect("a name");
            found.insert(format!("{name}: served {}", version["served"]));
            // The chart's template gives a version without a schema that of the first.
            let schema = version.get("schema").unwrap_or(&crd["spec"]["versions"][0]["schema"]);
            fields(&schema["openAPIV3Schema"], name, &mut found);
        }
        found
    };
    let today = read_crds(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy/charts/isthmus/files/crds.yaml"));
    for path in files(RELEASE, "crds") {
        for released in read_crds(&path) {
            let name = &released["metadata"]["name"];
            let now = today.iter().find(|crd| crd["metadata"]["name"] == *name);
            let now = surface(now.unwrap_or_else(|| panic!("{}: {name} is not installed", path.display())));
            let lost: Vec<_> = surface(&released).difference(&now).cloned().collect();
            assert!(lost.is_empty(), "{}: {name}: no longer there: {lost:#?}", path.display());
        }
    }
}

/// The CRDs in the lists of the chart's file.
fn read_crds(path: &Path) -> Vec<Value> {
    let file = read_yaml(path);
    let crds: Vec<_> = ["istio", "others"].iter().filter_map(|it| file[it].as_array()).flatten().cloned().collect();
    assert!(!crds.is_empty(), "{} has no CRDs", path.display());
    crds
}

fn read_yaml(path: &Path) -> Value {
    let text = std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    serde_saphyr::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

#[test]
fn released_chart_values_keep_their_keys_and_types() {
    for chart in ["isthmus", "isthmus-hub"] {
        let released = RELEASE.file("charts").join(chart);
        let today = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy/charts").join(chart);
        let [old, new] = [&released, &today].map(|directory| {
            let schema = read_yaml(&directory.join("values.schema.json"));
            // An omitted switch is off, so it needs no default. The schema must still have its key and type.
            let mut defaults = read_yaml(&directory.join("values.yaml"));
            defaults.as_object_mut().expect("a map").retain(|_, value| *value != false);
            let mut found = keys_of(&defaults);
            fields(&schema, "", &mut found);
            let definitions = ["definitions", "$defs"].iter().filter_map(|it| schema[it].as_object()).flatten();
            definitions.for_each(|(name, schema)| fields(schema, name, &mut found));
            (found, schema["required"].clone())
        });
        let lost: Vec<_> = old.0.difference(&new.0).collect();
        assert!(old.0.len() > 5 && lost.is_empty(), "{chart}: no longer there: {lost:#?}");
        assert_eq!(old.1, new.1, "{chart}: required values");
    }
}

/// `message.field: type = number` of everything in a protobuf file, and `service.rpc(request) returns (response)`.
fn protobuf(text: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut within: Vec<String> = Vec::new();
    for line in text.lines().map(|line| line.split("//").next().unwrap_or_default().trim()) {
        let words: Vec<&str> = line.split_whitespace().collect();
        if line.ends_with('{') {
            let name = words.get(1).copied().unwrap_or_default();
            // The fields of a `oneof` are those of its message.
            within.push(if words.first() == Some(&"oneof") { String::new() } else { format!("{name}.") });
        } else if line.starts_with('}') {
            within.pop();
        } else if line.ends_with(';') && !within.is_empty() {
            found.insert(format!("{}{}", within.concat(), words.join(" ")));
        }
    }
    found
}

/// A field may go only if the release neither sends nor reads it, and its number must then never get another meaning.
#[test]
fn released_protobufs_keep_their_fields() {
    let today = Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/api/proto/isthmus");
    let unused = std::fs::read_to_string(RELEASE.file("unused-fields.txt")).expect("the list of unused fields");

    for path in files(RELEASE, "proto") {
        let read = |path: &Path| protobuf(&std::fs::read_to_string(path).expect("a protobuf file"));
        let released = read(&path);
        assert!(released.len() > 1, "{}: {released:?}", path.display());

        let now = read(&today.join(path.file_name().expect("a file")));
        let may_go = |field: &str| unused.lines().any(|line| line == field) && is_reserved(field, &now);
        let lost: Vec<_> = released.difference(&now).filter(|field| !may_go(field)).collect();
        assert!(lost.is_empty(), "{}: no longer there: {lost:#?}", path.display());
    }
}

/// Whether the number of a field, such as `Report.uint64 process = 3;`, is in a `reserved` statement of its message.
fn is_reserved(field: &str, statements: &BTreeSet<String>) -> bool {
    let (message, _) = field.split_once('.').expect("a message");
    let number = field.trim_end_matches(';').rsplit(' ').next().expect("a number");

    let prefix = format!("{message}.reserved ");
    let lists = statements.iter().filter_map(|statement| statement.strip_prefix(&prefix));
    lists.flat_map(|list| list.trim_end_matches(';').split(", ")).any(|reserved| reserved == number)
}
