//! Scrapes of a real admin listener, in front of an application that sends prepared responses.

use http::Request;
use http_body_util::Empty;
use serde_json::json;
use telemetry::{Readiness, Shutdown};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::*;

const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0";
const FAILURES: &str = "\nisthmus_metrics_merge_failures_total";

struct Pod {
    admin: SocketAddr,
    application: TcpListener,
}

impl Pod {
    /// The application listens on 127.0.0.1, whatever the pod's `address` is.
    async fn new(address: [u8; 4]) -> Self {
        let application = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let target = json!({"port": application.local_addr().unwrap().port(), "path": "/own?a=1"});
        let target = Target::parse(&target.to_string(), address.into(), &BTreeSet::new()).unwrap();
        let registry = Registry::new("sidecar");
        let admin =
            serve_on(Admin::new(registry.clone(), Readiness::new()), Some(target), &registry, Dialer::unmarked());
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let pod = Self { admin: listener.local_addr().unwrap(), application };
        telemetry::spawn(admin.serve(listener, Shutdown::manual()));
        pod
    }

    /// Returns the content type and the text.
    async fn scrape(&self, path: &str, headers: &[(&str, &str)]) -> (String, String) {
        let stream = Dialer::unmarked().connect(self.admin).await.unwrap();
        let request = headers.iter().fold(Request::get(path), |request, (name, value)| request.header(*name, *value));
        let (head, body) =
            http1_client::send(stream, request.body(Empty::<Bytes>::new()).unwrap()).await.unwrap().into_parts();
        assert_eq!(head.status, 200);
        let text = String::from_utf8(body.collect().await.unwrap().to_bytes().into()).unwrap();
        (str::from_utf8(head.headers["content-type"].as_bytes()).unwrap().to_owned(), text)
    }

    /// Answers one request. Returns its head and the connection.
    async fn answer(&self, response: &str) -> (String, TcpStream) {
        let (mut stream, mut head) = (self.application.accept().await.unwrap().0, Vec::new());
        while !head.ends_with(b"\r\n\r\n") {
            head.push(stream.read_u8().await.unwrap());
        }
        stream.write_all(response.as_bytes()).await.unwrap();
        (String::from_utf8(head).unwrap(), stream)
    }

    async fn failures(&self) -> u64 {
        let text = self.scrape("/metrics", &[]).await.1;
        text.split_once(FAILURES).unwrap().1.split_whitespace().next().unwrap().parse().unwrap()
    }
}

fn ok(content_type: &str, body: &str) -> String {
    format!("HTTP/1.1 200 OK\r\ncontent-type: {content_type}\r\ncontent-length: {}\r\n\r\n{body}", body.len())
}

#[tokio::test]
async fn both_parts_are_in_the_format_that_the_application_chose() {
    let pod = Pod::new([127, 0, 0, 1]).await;
    let text = "# TYPE process_open_fds gauge\nprocess_open_fds 4242\n";
    for (content_type, end) in [("text/plain; version=0.0.4", ""), (OPEN_METRICS, "# EOF\n")] {
        let response = ok(content_type, &format!("{text}{end}"));
        let ((merged_type, merged), (head, _)) =
            tokio::join!(pod.scrape("/stats/prometheus", &[("accept", OPEN_METRICS)]), pod.answer(&response));
        assert!(head.contains("accept: application/openmetrics-text"), "{head}");
        assert!(merged_type.starts_with(content_type) && merged.ends_with(&format!("{text}{end}")), "{merged}");
        assert_eq!(merged.matches("# EOF").count(), usize::from(!end.is_empty()));
        assert_eq!(merged.contains("# TYPE isthmus_build info"), !end.is_empty(), "{merged}");
        for name in ["\nprocess_open_fds ", "# TYPE process_open_fds ", "\nisthmus_sidecar_process_open_fds "] {
            assert_eq!(merged.matches(name).count(), 1, "{name} in {merged}");
        }
    }
    assert_eq!(pod.failures().await, 0);
}

#[tokio::test]
async fn a_scraper_cannot_choose_what_is_fetched() {
    let pod = Pod::new([127, 0, 0, 1]).await;
    let headers = [("host", "other.example"), ("x-original-url", "/other"), ("authorization", "Bearer a")];
    let response = ok("text/plain", "a 1\n");
    let (_, (head, _)) = tokio::join!(pod.scrape("/stats/prometheus?path=/other", &headers), pod.answer(&response));
    assert!(head.starts_with("GET /own?a=1 HTTP/1.1\r\n") && !head.contains("other"), "{head}");
    assert!(head.contains("authorization: Bearer a") && !head.contains("openmetrics"), "{head}");
}

#[tokio::test]
async fn an_application_on_localhost_may_redirect_within_its_own_port() {
    let pod = Pod::new([127, 0, 0, 2]).await;
    let redirect = |to: &str| format!("HTTP/1.1 307 Temporary Redirect\r\nlocation: {to}\r\ncontent-length: 0\r\n\r\n");
    let application = async {
        pod.answer(&redirect("/own/")).await;
        pod.answer(&ok("text/plain", "a 1")).await.0
    };
    let ((_, merged), head) = tokio::join!(pod.scrape("/stats/prometheus", &[]), application);
    assert!(head.starts_with("GET /own/ ") && merged.ends_with("\na 1\n"), "{head}{merged}");

    let to_sidecar = redirect(&format!("http://{}/metrics", pod.admin));
    let ((_, merged), _) = tokio::join!(pod.scrape("/stats/prometheus", &[]), pod.answer(&to_sidecar));
    assert!(merged.contains(&format!("{FAILURES} 1\n")) && !merged.contains("\nprocess_"), "{merged}");
}

#[tokio::test]
async fn the_metrics_of_the_sidecar_survive_an_application_that_fails_or_stalls() {
    let pod = Pod::new([127, 0, 0, 1]).await;
    let cut_off =
        format!("HTTP/1.1 200 OK\r\ncontent-type: {OPEN_METRICS}\r\ncontent-length: 99\r\n\r\nwhole 1\nsecret 12");
    let responses = [
        String::new(),
        "not HTTP\r\n\r\n".to_owned(),
        "HTTP/1.1 500 Oops\r\ncontent-length: 9\r\n\r\nsecret 1\n".to_owned(),
        ok(OPEN_METRICS, "<html>secret</html>"),
        cut_off,
    ];
    for (failures, response) in (1..).zip(&responses) {
        let headers = [(TIMEOUT_HEADER, "1.5"), ("accept", OPEN_METRICS)];
        let ((_, merged), (_, mut stream)) =
            tokio::join!(pod.scrape("/stats/prometheus", &headers), pod.answer(response));
        assert!(merged.contains("isthmus_build_info") && merged.ends_with("\n# EOF\n"), "{response}: {merged}");
        assert!(!merged.contains("secret") && merged.contains("\nwhole 1\n") == response.contains("whole"), "{merged}");
        assert_eq!(pod.failures().await, failures, "{response}");
        assert!(stream.read_u8().await.is_err(), "the sidecar closes the connection");
    }
}

#[test]
fn the_time_limit_follows_the_scraper_within_bounds() {
    for (header, millis) in [("5", 4000), ("1e300", 96_000), ("inf", 96_000), ("NaN", 8000), ("-1", 8000), ("", 8000)] {
        let headers = HeaderMap::from_iter([(TIMEOUT_HEADER.parse().unwrap(), header.parse().unwrap())]);
        assert_eq!(time_limit(&headers).as_millis(), millis, "{header}");
    }
}

#[test]
fn a_target_is_always_the_application_of_this_pod() {
    let parse = |port: u16, path: &str| {
        Target::parse(&json!({"port": port, "path": path}).to_string(), [10, 0, 0, 1].into(), &[15020].into())
    };
    assert!(parse(15020, "/stats/prometheus").unwrap_err().contains("reserved for the sidecar"));
    assert!(parse(81, "@other.example/").unwrap_err().contains("does not start with /"));
    assert_eq!(parse(81, "//other.example/").unwrap().0.authority(), "10.0.0.1:81");
}
