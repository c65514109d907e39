//! The controller against an API server in memory.

use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use super::super::controller::Controller;
use super::super::mirror::Target;
use super::super::requests::{Requests, WriteError};
use super::*;
use crate::kubernetes::testing::ApiServer;

const GATEWAY: &str = "gateways/shop/web";
const ROUTE: &str = "httproutes/shop/cart";

fn requests(server: &ApiServer) -> Requests {
    Requests { client: server.client(), versions: status::KINDS.map(|kind| (kind, API_VERSION)).into() }
}

fn start(server: &ApiServer) -> AbortOnDropHandle<()> {
    server.put(GATEWAY, gateway());
    server.put(ROUTE, route("web"));
    let in_force = watch::channel(Some(Arc::new(compile(&[gateway(), route("web")])))).1;
    let controller = Controller::new(requests(server), Some(injection::Options::new("isthmus:1")), Mirror::default());
    AbortOnDropHandle::new(telemetry::spawn(controller.run(in_force)))
}

async fn until_gateway_has(server: &ApiServer, condition: &str) {
    let has = |gateway: Value| conditions(&gateway["status"]).iter().any(|it| it == condition);
    server.wait_until(|server| server.object(GATEWAY).is_some_and(has)).await;
}

fn set_status(server: &ApiServer, path: &str, status: Value) {
    let mut object = server.object(path).unwrap();
    object["status"] = status;
    server.put(path, object);
}

#[tokio::test(start_paused = true)]
async fn a_gateway_is_deployed_and_programmed_with_one_write_for_each_change() {
    let server = ApiServer::default();
    let _running = start(&server);
    until_gateway_has(&server, "Programmed=False AddressNotAssigned").await;
    set_status(&server, "services/shop/web-isthmus", json!({"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}));
    until_gateway_has(&server, "Programmed=False Pending").await;
    set_status(&server, "deployments/shop/web-isthmus", json!({"readyReplicas": 1}));
    until_gateway_has(&server, "Programmed=True Programmed").await;
    let mut writes: Vec<String> = server.requests().into_iter().filter(|it| !it.starts_with("GET")).collect();
    writes.sort();
    let expected = [
        "PATCH deployments/web-isthmus",
        "PATCH gateways/web",
        "PATCH gateways/web",
        "PATCH gateways/web",
        "PATCH httproutes/cart",
        "PATCH serviceaccounts/web-isthmus",
        "PATCH services/web-isthmus",
        "POST gatewayclasses",
    ];
    assert_eq!(writes, expected);
}

#[tokio::test(start_paused = true)]
async fn no_pod_starts_with_a_service_account_that_the_gateway_does_not_own() {
    const ACCOUNT: &str = "serviceaccounts/shop/web-isthmus";
    let server = ApiServer::default();
    server.put(ACCOUNT, json!({}));
    let account = server.object(ACCOUNT);
    let _running = start(&server);
    until_gateway_has(&server, "Programmed=False NoResources").await;
    assert_eq!((server.object(ACCOUNT), server.names("deployments")), (account, Vec::new()));
    server.put(ACCOUNT, Value::Null);
    until_gateway_has(&server, "Programmed=False AddressNotAssigned").await;
}

#[tokio::test]
async fn a_status_does_not_overwrite_what_was_written_since_it_was_planned() {
    let server = ApiServer::default();
    server.put(ROUTE, route("web"));
    let version = server.object(ROUTE).unwrap()["metadata"]["resourceVersion"].as_str().map(str::to_owned);
    set_status(&server, ROUTE, json!({"parents": [{"controllerName": "example.com/other"}]}));
    let target = Target::new(Collection::Api(Kind::HttpRoute), "shop", "cart");
    let write = Write { target, version, action: Action::Status(json!({"parents": []})) };
    assert!(matches!(requests(&server).write(&write).await, Err(WriteError::Outdated)));
}
