//! Requests during a change that has reached only some of the proxies.

use std::sync::Arc;
use std::time::Duration;

use mesh::model::{Denial, MTLS_PORT, OutlierDetection, Protocol, TrafficPolicy};
use proxy::http::body;

use crate::policy::with_policy;
use crate::remote::west;
use crate::world::*;

fn leave_service(server: &Server) {
    server.view.send_modify(|view| {
        let mut next = (**view).clone();
        Arc::make_mut(next.workload.as_mut().unwrap()).ports.clear();
        *view = Arc::new(next);
    });
}

async fn until_rejected(client: &Client) {
    while !client.outbound.endpoints().iter().any(|endpoint| endpoint.backing_off) {
        tokio::task::yield_now().await;
    }
}

async fn post_during(client: &Client, change: impl Future<Output = ()>) -> serde_json::Value {
    let change = tokio::time::timeout(Duration::from_secs(20), change);
    let (response, _) = tokio::join!(client.http1("reviews", post("/", "x")), change);
    assert_eq!(response.status(), 200, "{response:?}");
    json(&response)["app"].take()
}

#[tokio::test]
async fn a_request_that_a_remote_pod_no_longer_takes_goes_to_another_pod() {
    let world = World::new();
    let (old, gateway, view) = west(&world, Protocol::Http, http_app("old").await).await;
    let client = Client::start(&world, view);
    assert_eq!(post_during(&client, async {}).await, "old");
    let new = Server::start_meshed(&world, "west", "reviews", Protocol::Http, http_app("new").await).await;
    gateway.behavior.send_replace(Behavior::Pipe((new.ip, MTLS_PORT).into()));
    leave_service(&old);
    assert_eq!(post_during(&client, async {}).await, "new");
}

#[tokio::test]
async fn a_request_whose_only_group_is_gone_waits_for_the_next_view() {
    let world = World::new();
    let (_old, gateway, view) = west(&world, Protocol::Http, http_app("old").await).await;
    gateway.behavior.send_replace(Behavior::Deny(Denial::NoEndpoint));
    let new = Server::start_meshed(&world, "east", "reviews", Protocol::Http, http_app("new").await).await;
    let client = Client::start(&world, view.clone());
    let change = async {
        until_rejected(&client).await;
        client.view.send_replace(Arc::new(view.local("reviews", Protocol::Http, &[new.ip]).0));
    };
    assert_eq!(post_during(&client, change).await, "new");
}

#[tokio::test]
async fn a_request_waits_for_a_sidecar_that_has_not_learnt_its_port_yet() {
    let world = World::new();
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Http, http_app("new").await).await;
    let joined = server.view.borrow().clone();
    leave_service(&server);
    let client = Client::start(&world, ViewBuilder::cluster("east").local("reviews", Protocol::Http, &[server.ip]));
    let change = async {
        until_rejected(&client).await;
        server.view.send_replace(joined);
    };
    assert_eq!(post_during(&client, change).await, "new");
}

#[tokio::test]
async fn new_outlier_settings_end_the_ejections_of_the_old_ones() {
    let app = app_with(|_| async { http::Response::builder().status(500).body(body::empty()).unwrap() }).await;
    let view = |max_ejection_percent| {
        let view = ViewBuilder::cluster("east").endpoints("reviews", Protocol::Http, &[app.ip()], app.port(), None);
        let outlier =
            OutlierDetection { consecutive_5xx: Some(1), max_ejection_percent, ..OutlierDetection::default() };
        with_policy(view, TrafficPolicy { outlier: Some(outlier), ..TrafficPolicy::default() })
    };
    let client = Client::start(&World::new(), view(100));
    let status = async || client.http1("reviews", get("/")).await.status().as_u16();
    assert_eq!([status().await, status().await], [500, 503]);
    client.view.send_replace(Arc::new(view(10).0));
    assert_eq!([status().await, status().await], [500, 500]);
}
