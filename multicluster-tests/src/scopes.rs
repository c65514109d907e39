//! A vendor, a partner, and the customer `acme`, which tries to exceed its scope.

use std::time::Duration;

use futures_util::{StreamExt, stream};
use rustix::process::Signal;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;

use crate::application::TEST_TIMEOUT;
use crate::{Association, Scenario, call_many, count_by, eventually, step};

/// `acme` exports `shop/api` too, and has a workload in the vendor's namespace.
pub const FLEET: &str = "
name: scopes
mesh: demo
hub: {nodes: 1}
clusters:
  - name: vendor
    workloads:
      - &api
        name: api
        namespace: shop
        export: true
        ports: &ports
          - {name: http, port: 9080, protocol: http}
          - {name: tcp, port: 9000, protocol: tcp}
          - {name: datagrams, port: 7, protocol: udp}
      - {name: orders, namespace: shop, export: true, ports: *ports}
      - {name: ledger, namespace: shop, export: true, ports: *ports}
  - name: partner
    workloads: [{name: web}]
  - name: acme
    workloads: [{name: client, namespace: acme}, *api]
";

/// A caller, a service of the vendor, and whether the scope allows the call.
const CALLS: [(&str, &str, bool); 3] =
    [("acme/client", "orders", true), ("acme/client", "ledger", false), ("acme/api", "orders", false)];
const API: &str = "http://api.shop.svc.clusterset.local:9080/";

/// Restricts `acme`, and checks that the others enforce it. `restart` starts a process that was killed.
pub async fn assert_enforced(scenario: &Scenario, restart: impl AsyncFn(&str)) {
    let kill = async |process: &str| scenario.fleet.signal(process, Signal::KILL).await.expect("it runs");
    step("without a scope, everything works");
    for (caller, service, _) in CALLS {
        until_answers(scenario, caller, service, [1; 3]).await;
    }
    until_served_by(scenario, &["acme", "vendor"]).await;

    step("acme does not hear of its scope, and its proxies keep trying");
    kill("acme/agent").await;
    let scope = ["cluster", "scope", "acme", "--may-export=acme", "--may-import=shop/orders", "--may-call-as=acme"];
    scenario.ok(&scope).await;
    until_answers(scenario, "acme/client", "ledger", [0; 3]).await;
    until_served_by(scenario, &["vendor"]).await;
    assert_holds(scenario).await;

    step("the namespace allows acme everything, the hub stops, and the others restart");
    scenario.apply("vendor", ALLOW_ALL).await;
    scenario.apply("partner", IMPORT_FROM_ACME).await;
    kill("hub-1").await;
    for process in ["vendor/agent", "partner/agent", "vendor/ledger-1/sidecar", "vendor/orders-1/sidecar"] {
        kill(process).await;
        restart(process).await;
    }
    assert_holds(scenario).await;

    step("its ServiceExport says why");
    restart("hub-1").await;
    restart("acme/agent").await;
    let agent = (scenario.fleet.process("acme/agent").expect("planned").address.ip(), fleet::plan::port::ADMIN);
    eventually("the refusal", TEST_TIMEOUT, async || {
        let exports = format!("{:?}", fleet::http::get_json(agent.into(), "/debug/exports", TEST_TIMEOUT).await);
        exports.contains("shop/api is outside may-export").then_some(()).ok_or(exports)
    })
    .await;
    assert_holds(scenario).await;
}

const ALLOW_ALL: &str = "
{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {name: all, namespace: shop}, spec: {rules: [{}]}}
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: ledger, namespace: shop, annotations: {isthmus.dev/export-to: acme}}
";

const IMPORT_FROM_ACME: &str = "
apiVersion: isthmus.dev/v1alpha1
kind: ClusterTrafficPolicy
metadata: {name: api, namespace: shop}
spec: {services: [api], importFrom: [acme, vendor]}
";

async fn assert_holds(scenario: &Scenario) {
    for (caller, service, is_allowed) in CALLS {
        if is_allowed {
            until_answers(scenario, caller, service, [1; 3]).await;
        } else {
            assert_eq!(answers(scenario, caller, service, 100).await, [0; 3], "{caller} to {service}");
        }
    }
    assert_eq!(servers(scenario, 1000).await, ["vendor"]);
}

/// The clusters that answer the partner's calls. A failure is an empty name.
pub async fn servers(scenario: &Scenario, calls: usize) -> Vec<String> {
    let outcomes = call_many(&scenario.call_from("partner/web", API), calls, 8).await;
    count_by(&outcomes, |it| it.answer.whoami.cluster.clone()).into_keys().collect()
}

/// Waits until exactly these clusters answer the partner's calls.
pub async fn until_served_by(scenario: &Scenario, expected: &[&str]) {
    eventually(&format!("{expected:?} serve"), TEST_TIMEOUT, async || {
        let found = servers(scenario, 40).await;
        (found == expected).then_some(()).ok_or(format!("{found:?}"))
    })
    .await;
}

async fn until_answers(scenario: &Scenario, caller: &str, service: &str, expected: [usize; 3]) {
    eventually(&format!("{caller} gets {expected:?} from {service}"), TEST_TIMEOUT, async || {
        let found = answers(scenario, caller, service, 1).await;
        (found == expected).then_some(()).ok_or(format!("{found:?}"))
    })
    .await;
}

/// How many of so many calls the application answers, over HTTP, TCP and UDP.
async fn answers(scenario: &Scenario, caller: &str, service: &str, calls: usize) -> [usize; 3] {
    let (proxy, host) = (scenario.proxy(caller), &format!("{service}.shop.svc.clusterset.local"));
    let http = call_many(&scenario.call_from(caller, &format!("http://{host}:9080/")), calls, 20).await;
    let echo = async |_| {
        let mut stream = fleet::call::connect(proxy, host, 9000).await.ok()?;
        stream.write_u8(7).await.ok()?;
        timeout(TEST_TIMEOUT, stream.read_u8()).await.ok()?.ok().filter(|it| *it == 7)
    };
    let tcp: Vec<_> = stream::iter(0..calls).map(echo).buffer_unordered(20).collect().await;
    let association = Association::new(proxy).await;
    for _ in 0..calls {
        association.send(host, 7, b"hello").await;
    }
    let mut udp = 0;
    while udp < calls && association.receive(host, Duration::from_secs(2)).await.is_some() {
        udp += 1;
    }
    [http.iter().filter(|it| it.status == 200).count(), tcp.iter().flatten().count(), udp]
}
