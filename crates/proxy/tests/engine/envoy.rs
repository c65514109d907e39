//! Features that applications and operators know from Envoy: request headers, format strings, response code details.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use http::{Response, StatusCode};
use mesh::model::*;
use proxy::http::body;

use crate::policy::{routed, rule, unmeshed};
use crate::world::*;

fn set(pairs: &[(&str, &str)]) -> HeaderEdits {
    let set: BTreeMap<_, _> = pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    HeaderEdits { set, ..HeaderEdits::default() }
}

#[tokio::test]
async fn x_envoy_headers_set_the_timeout_and_retries() {
    let world = World::new();
    let app = app_with(|_| std::future::pending()).await;
    let client = Client::start(&world, unmeshed(&[app]));
    let mut request = get("/");
    request.headers_mut().insert("x-envoy-upstream-rq-timeout-ms", "50".parse().unwrap());
    assert_eq!(client.http1("reviews", request).await.status(), StatusCode::GATEWAY_TIMEOUT);
    let calls = Arc::new(AtomicU32::new(0));
    let counted = calls.clone();
    let app = app_with(move |request| {
        let overridden =
            request.headers().keys().any(|name| mesh::request::REQUEST_OVERRIDE_HEADERS.contains(&name.as_str()));
        let failed = counted.fetch_add(1, Ordering::SeqCst) < 3;
        let status = if overridden {
            400
        } else if failed {
            500
        } else {
            200
        };
        async move {
            let mut response = Response::new(body::empty());
            *response.status_mut() = StatusCode::from_u16(status).unwrap();
            response
        }
    })
    .await;
    let client = Client::start(&world, unmeshed(&[app]));
    let mut request = post("/", "body");
    request.headers_mut().insert("x-envoy-retry-on", "5xx".parse().unwrap());
    request.headers_mut().insert("x-envoy-max-retries", "3".parse().unwrap());
    assert_eq!(client.http1("reviews", request).await.status(), StatusCode::OK);
    assert_eq!(calls.load(Ordering::SeqCst), 4);
}

#[tokio::test]
async fn header_values_are_formatted_from_the_request_and_its_response() {
    let world = World::new();
    let request = set(&[
        ("x-client", "%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%"),
        ("x-formatted", "<%REQ(x-user)% %PROTOCOL% 100%%>"),
        ("x-none", "%REQ(x-missing)%"),
        ("x-user", "changed"),
    ]);
    let response =
        set(&[("x-status", "%RESPONSE_CODE% %REQ(x-user)% %RESP(served)%"), ("x-unknown", "%UPSTREAM_HOST%")]);
    let app = app_with(|request| async move {
        let mut response = answer("one", request);
        response.headers_mut().insert("served", "v1".parse().unwrap());
        response
    })
    .await;
    let headers = HeaderOperations { request, response };
    let client = Client::start(&world, routed(unmeshed(&[app]), HttpRule { headers, ..rule() }));
    let mut request = get("/");
    request.headers_mut().insert("x-user", "jason".parse().unwrap());
    request.headers_mut().insert("user-agent", "test/1".parse().unwrap());
    let response = client.http1("reviews", request).await;
    let seen = &json(&response)["headers"];
    assert_eq!((&seen["x-client"], &seen["x-formatted"]), (&"127.0.0.1".into(), &"<jason HTTP/1.1 100%>".into()));
    assert_eq!((seen.get("x-none"), &seen["x-user"]), (None, &"changed".into()));
    assert_eq!(response.headers()["x-status"], "200 jason v1");
    assert_eq!(response.headers()["x-unknown"], "%UPSTREAM_HOST%");
    let record = client.records.lock()[0].clone();
    assert_eq!((record.user_agent.as_str(), &*record.response_code_details), ("test/1", "via_upstream"));
    assert_eq!(record.downstream_remote_address.map(|address| address.ip()), Some([127, 0, 0, 1].into()));
}
