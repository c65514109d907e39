//! The server of `hubctl dashboard`. The tests in `hubctl/console` cover the page.

use std::time::Duration;

use http_body_util::BodyExt as _;
use multicluster_tests::{REVIEWS, SMALL, Scenario, eventually, step};
use serde_json::{Value, json};

const WAIT: Duration = Duration::from_secs(60);
const CONFIGURATION: &str = "
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: reviews, namespace: default}
spec:
  hosts: [reviews.default.svc.clusterset.local]
  http: [{timeout: 20s, route: [{destination: {host: reviews.default.svc.clusterset.local}}]}]
---
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: nobody, namespace: default}
spec:
  selector: {matchLabels: {app: misspelt}}
  mtls: {mode: STRICT}
";

/// One field of each row.
fn column(rows: &Value, field: &str) -> Value {
    rows.as_array().expect("rows").iter().map(|row| row[field].clone()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_console_shows_what_the_commands_show_also_without_the_hub() {
    let scenario = Scenario::up(SMALL).await;
    scenario.apply("east", CONFIGURATION).await;
    let console = scenario.console().await;

    step("access");
    let bearer = format!("Bearer {}", console.token);
    let address = format!("/?token={}", console.token);
    for (method, target, headers, status) in [
        ("GET", address.as_str(), &[][..], 200),
        ("GET", "/?token=guess", &[], 303),
        ("GET", "/api/mesh", &[], 401),
        ("GET", "/api/mesh", &[("authorization", bearer.as_str()), ("host", "mesh.example")], 403),
        ("POST", "/api/mesh", &[("authorization", &bearer)], 405),
        ("GET", "/api/traffic?window=x", &[("authorization", &bearer)], 400),
        ("GET", "/api/nothing", &[("authorization", &bearer)], 404),
    ] {
        let response = console.send(method, target, headers).await;
        assert_eq!(response.status(), status, "{method} {target} {headers:?}");
        assert!(response.headers().contains_key("content-security-policy"));
        assert!(!response.headers().contains_key("set-cookie"));
    }

    step("documents");
    let mesh = console.document("/api/mesh").await;
    assert_eq!(json!([mesh["hubAvailable"], column(&mesh["clusters"], "state")]), json!([true, ["live", "live"]]));
    scenario.get("9080/").await;
    let service = eventually("the routes of a client are shown", WAIT, async || {
        let service = console.document("/api/service?name=default/reviews").await;
        if service["routes"] == json!([]) { Err(service.to_string()) } else { Ok(service) }
    })
    .await;
    assert_eq!(service["clusters"], json!([{"cluster": "west", "endpoints": 1, "ready": 1, "exported": true}]));
    assert_eq!(service["ports"][0], "9000/tcp", "{service}");
    assert!(service["routes"].to_string().contains("timeout 20000 ms"), "{service}");
    assert_eq!(service["policies"][0]["cluster"], "west", "{service}");
    assert_eq!(console.document("/api/service?name=..%2F%3Cb%3E").await["routes"], json!([]));
    let findings = console.document("/api/findings").await;
    let analyzed = scenario.hubctl(&["analyze", "--all-clusters", "-o", "json"]).await.stdout;
    assert_eq!(findings["findings"], serde_json::from_slice::<Value>(&analyzed).expect("JSON"));
    assert!(findings.to_string().contains("default/nobody"), "{findings}");
    let explained = console.document(&format!("/api/explain?from=east/web&url=http://{REVIEWS}:9080/")).await;
    assert!(explained["text"].as_str().is_some_and(|text| text.contains("west")), "{explained}");
    let hub = console.document("/api/hub").await;
    let facts = json!([column(&hub["nodes"], "role"), column(&hub["authorities"], "cluster"), hub["problems"]]);
    assert_eq!(facts, json!([["leader"], ["east", "west"], []]));

    step("without the hub");
    scenario.ok(&["fleet", "kill", "hub-1"]).await;
    let mesh = console.document("/api/mesh").await;
    let facts =
        json!([mesh["hubAvailable"], column(&mesh["clusters"], "cluster"), column(&mesh["problems"], "cluster")]);
    assert_eq!(facts, json!([false, ["east", "west"], [""]]));
    let mut events = console.get("/api/tap?cluster=west&path=/seen").await.into_body();
    let sending = eventually::<()>("the tap shows a request", WAIT, async || {
        scenario.get("9080/seen").await;
        Err(String::new())
    });
    let event = tokio::select! {
        frame = events.frame() => frame.expect("an event").expect("a frame").into_data().expect("data"),
        () = sending => unreachable!(),
    };
    let event: Value = serde_json::from_slice(event.strip_prefix(b"data: ").expect("an event")).expect("JSON");
    assert_eq!([&event["event"]["pod"], &event["event"]["path"]], ["west/default/reviews-1", "/seen"]);
}
