use std::fs::File;
use std::path::PathBuf;
use std::time::Duration;

use serde_json::{Value, json};

use super::*;
use crate::records::access::{Downstream, Reporter, view_with};

/// A client's proxy with access logs in a temporary directory. `DIR` in the settings stands for that directory.
struct Proxy {
    directory: tempfile::TempDir,
    view: Arc<View>,
    stdout: AccessLog,
}

impl Proxy {
    fn with(logs: &Value) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let config = json!({"telemetry": {"client": {"access_logs": logs}}}).to_string();
        let view = Arc::new(view_with(&config.replace("DIR", directory.path().to_str().unwrap())));
        let file = File::create(directory.path().join("stdout")).unwrap();
        let stdout = AccessLog::to_writer(file, &telemetry::Registry::default()).unwrap();
        Self { directory, view, stdout }
    }

    fn log(&self, reporter: Reporter, protocol: &'static str, finish: impl FnOnce(&mut Record)) {
        let mut record = Record::begin(reporter, protocol, "books:80".to_owned());
        let ip = "10.0.0.1".parse().ok();
        record.set_telemetry(&self.view, || Downstream { ip, port: Some(80), ..Downstream::default() });
        finish(&mut record);
        let views = watch::channel(Arc::clone(&self.view)).1;
        AccessLogs::new(self.stdout.clone(), views, &telemetry::Registry::default()).record(&record);
    }

    fn request(&self, reporter: Reporter, status: u16) {
        self.log(reporter, "http", |record| {
            let request = http::Request::get("/books?key=1").header("x-team", "t".repeat(5000)).body(()).unwrap();
            record.set_request(&request);
            record.keep_request(&request);
            record.keep_response_headers(http::Response::builder().header("server", "a").headers_ref().unwrap());
            (record.status, record.flags) = (status, "UF,URX");
        });
    }

    fn path(&self, file: &str) -> PathBuf {
        self.directory.path().join(file)
    }

    async fn read(&self, file: &str) -> String {
        self.stdout.flush(Duration::from_secs(30)).await;
        std::fs::read_to_string(self.path(file)).unwrap()
    }
}

#[tokio::test]
async fn a_disabled_mode_logs_nothing_and_the_other_mode_keeps_the_default_log() {
    let proxy = Proxy::with(&json!([]));
    proxy.request(Reporter::Source, 200);
    proxy.request(Reporter::Destination, 204);
    let line: Value = serde_json::from_str(&proxy.read("stdout").await).unwrap();
    assert_eq!(json!([line["status"], line["path"]]), json!([204, "/books"]));
}

#[tokio::test]
async fn no_format_passes_on_characters_that_a_terminal_would_interpret() {
    let proxy = Proxy::with(&json!([]));
    let agent = "é\u{9b}2J\u{202e}";
    proxy.log(Reporter::Destination, "http", |record| agent.clone_into(&mut record.user_agent));
    proxy.stdout.record_with(|line| {
        line.extend(b"text \x9b \xc2\x9b");
        Ok(())
    });
    let log = proxy.read("stdout").await;
    let (json, text) = log.split_once('\n').unwrap();
    assert!(json.contains(r"é\u009b2J\u202e"), "{json}");
    assert_eq!(serde_json::from_str::<Value>(json).unwrap()["user_agent"], agent);
    assert_eq!(text, "text \u{fffd} \\u009b\n");
}

#[tokio::test]
async fn each_log_has_its_own_filter_format_and_file() {
    let text = "%RESPONSE_CODE% %PROTOCOL% %REQ(:PATH)% %RESP(SERVER)% %DOWNSTREAM_LOCAL_ADDRESS%";
    let labels =
        json!({"team": "%CEL(size(request.headers['x-team']))%", "flags": "%CEL(response.flags)%", "a": "%REQ(a)%"});
    let proxy = Proxy::with(&json!([
        {"output": "stdout", "format": {"text": text}},
        {"output": {"file": "DIR/errors"}, "format": {"json": labels}, "omit_empty_values": true, "filter": "response.code != 200"},
    ]));
    proxy.request(Reporter::Source, 200);
    proxy.request(Reporter::Source, 503);
    proxy.log(Reporter::Source, "tcp", |_| ());
    let rest = "HTTP/1.1 /books?key=1 a 10.0.0.1:80";
    assert_eq!(proxy.read("stdout").await, format!("200 {rest}\n503 {rest}\n0 - - - 10.0.0.1:80\n"));
    assert_eq!(proxy.read("errors").await, format!("{{\"flags\":{},\"team\":1024}}\n", 0x8020));
}

#[tokio::test]
async fn a_file_is_created_again_after_rotation_and_an_unwritable_file_only_drops_its_lines() {
    let log = |file: &str| json!({"output": {"file": file}, "format": {"text": "%RESPONSE_CODE%"}});
    let proxy = Proxy::with(&json!([log("DIR/missing/access"), log("DIR/access")]));
    proxy.request(Reporter::Source, 200);
    assert_eq!(proxy.read("access").await, "200\n");
    std::fs::rename(proxy.path("access"), proxy.path("rotated")).unwrap();
    proxy.request(Reporter::Source, 404);
    assert_eq!([proxy.read("rotated").await, proxy.read("access").await], ["200\n", "404\n"]);
    assert_eq!(proxy.stdout.dropped(), 2);
}

#[test]
fn a_server_has_the_cluster_name_and_the_variables_of_istio() {
    let mut view = view_with(r#"{"telemetry": {"server": {"access_logs": []}}}"#);
    view.mesh = Some(Arc::new(mesh::model::MeshInfo {
        mesh_id: "demo".parse().unwrap(),
        cluster: "east".parse().unwrap(),
        trust_domain: "east.demo".parse().unwrap(),
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    }));
    let mut record = Record::begin(Reporter::Destination, "http", String::new());
    record.destination = crate::records::access::WorkloadMetadata::of_pod("web-1", &Default::default()).into();
    record.set_telemetry(&view, || Downstream { port: Some(80), ..Downstream::default() });
    let variables =
        ["MESH_ID", "CLUSTER_ID", "WORKLOAD_NAME", "OTHER"].map(|it| format!("%ENVIRONMENT(ISTIO_META_{it})%"));
    let format = mesh::model::Template::new(format!("%UPSTREAM_CLUSTER% {}", variables.join(" ")));
    assert_eq!(format.render(&record, "-"), "inbound|80|| demo east web -");
}
