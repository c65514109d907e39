//! Data of a released build can be read completely by this one: the hub's log, rows and snapshots, the agents' state,
//! the proxies' caches and the fleet's own file.

use std::net::SocketAddr;
use std::time::Duration;

use fleet::http::get_json;
use fleet::plan::{ProcessKind, port};
use identity::bootstrap::{CredentialFile, RegistrationRecord};
use identity::versioned::{self, FormatError};
use multicluster_tests::{Released, Scenario, eventually, step};
use rustix::process::Signal;
use serde_json::{Value, json};
use tokio::time::Instant;

async fn try_admin(scenario: &Scenario, process: &str, path: &str) -> Result<Value, String> {
    let address = scenario.fleet.process(process).unwrap().address;
    let address = SocketAddr::new(address.ip(), port::ADMIN);
    get_json(address, path, Duration::from_secs(5)).await.map_err(|error| format!("{process}{path}: {error}"))
}

async fn admin(scenario: &Scenario, process: &str, path: &str) -> Value {
    try_admin(scenario, process, path).await.unwrap_or_else(|error| panic!("{error}"))
}

fn names<'a>(rows: &'a Value, field: &str) -> Vec<&'a str> {
    rows.as_array().into_iter().flatten().filter_map(|row| row[field].as_str()).collect()
}

/// Every value of `old` is in `new`; `new` may contain more. Values that change with time are skipped.
fn assert_holds(old: &Value, new: &Value, at: &str) {
    const PASSING: [&str; 7] = ["state", "lease", "drain", "unreachableFrom", "age", "staleSeconds", "serial"];
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            for (key, value) in old.iter().filter(|(key, _)| !PASSING.contains(&key.as_str())) {
                assert_holds(value, new.get(key).unwrap_or(&Value::Null), &format!("{at}.{key}"));
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (index, (old, new)) in old.iter().zip(new).enumerate() {
                assert_holds(old, new, &format!("{at}[{index}]"));
            }
        }
        _ => assert_eq!(old, new, "{at}"),
    }
}

async fn assert_as_stored(released: Released, scenario: &Scenario) {
    for command in ["clusters", "services", "exports", "gateways"] {
        let printed = scenario.json(&[command, "-o", "json"]).await;
        assert_holds(&released.printed(command), &printed, command);
    }
}

async fn until_level(hub: &hub_client::HubClient, level: u32) {
    eventually(&format!("the hub has level {level}"), Duration::from_secs(60), async || match hub.status().await {
        Ok(status) if status.feature_level == level => Ok(()),
        other => Err(format!("{other:?}")),
    })
    .await;
}

/// Files outside the agent's state are written as they were released, may gain fields, and have a version.
fn assert_forms_are_kept(scenario: &Scenario) {
    let check = |file: &str, rewrite: fn(&[u8]) -> Result<Value, FormatError>| {
        let released: Value = versioned::read(&scenario.path().join(file)).unwrap();
        let with = |field: &str| {
            let mut json = released.clone();
            json[field] = json!(2);
            rewrite(json.to_string().as_bytes())
        };
        assert!(matches!(with("version"), Err(FormatError::Newer(2))), "{file}");
        // The released hubctl accepts unknown fields in this one only.
        match file {
            "fleet.json" => assert_holds(&released, &with("later").unwrap(), file),
            _ => assert_eq!(released, with("later").unwrap(), "{file}"),
        }
    };
    check("fleet.json", |bytes| Ok(json!(versioned::decode::<fleet::handle::State>(bytes)?)));
    check("east/dns/credential.json", |bytes| Ok(json!(versioned::decode::<CredentialFile>(bytes)?)));
    check("east/agent/bootstrap/default.web-1.json", |bytes| {
        Ok(json!(versioned::decode::<RegistrationRecord>(bytes)?))
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_data_of_the_first_release_opens_whole() {
    opens_whole(Released::FIRST).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_data_of_the_second_release_opens_whole() {
    opens_whole(Released::SECOND).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_data_of_the_third_release_opens_whole() {
    opens_whole(Released::THIRD).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_data_of_the_fourth_release_opens_whole() {
    opens_whole(Released::FOURTH).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_data_of_the_fifth_release_opens_whole() {
    opens_whole(Released::FIFTH).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_data_of_the_sixth_release_opens_whole() {
    opens_whole(Released::SIXTH).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_data_of_the_latest_release_opens_whole() {
    opens_whole(Released::LATEST).await;
}

async fn opens_whole(released: Released) {
    let scenario = released.open().await;
    assert_forms_are_kept(&scenario);

    step("agents alone, without a hub and without their manifests");
    for cluster in ["east", "west"] {
        std::fs::remove_dir_all(scenario.fleet.layout.manifests(cluster)).unwrap();
    }
    scenario.start(&[ProcessKind::Agent]).await;
    let imports = admin(&scenario, "east/agent", "/debug/imports").await;
    let west = &imports["clusters"][0];
    assert_eq!(west["cluster"], "west", "{imports}");
    assert_eq!(names(&west["exports"], "service"), ["default/ratings", "default/reviews"], "{imports}");
    assert_eq!(west["gateways"]["gateways"].as_array().map(Vec::len), Some(2), "{imports}");
    assert_eq!(imports["addresses"]["default/reviews"][0], "243.0.0.2", "{imports}");
    assert_eq!(imports["refused"], json!([]), "{imports}");
    let snapshot = admin(&scenario, "west/agent", "/debug/snapshot").await;
    assert!(snapshot["revision"].as_u64() > Some(1000), "revisions go on from where they were: {snapshot}");

    step("proxies on their caches, without an agent");
    for cluster in ["east", "west"] {
        scenario.fleet.signal(&format!("{cluster}/agent"), Signal::KILL).await.unwrap();
    }
    // A sidecar has cached only the services that it had called.
    let is_first = released.commit == Released::FIRST.commit;
    let of_sidecar = if is_first { "default/reviews" } else { "default/ratings" };
    for (process, cached) in
        [("east/web-1/sidecar", of_sidecar), ("east/gateway-1", "default/reviews"), ("east/dns", "default/reviews")]
    {
        scenario.fleet.spawn(&scenario.fleet.process(process).unwrap()).unwrap();
        eventually("the cached view is served", Duration::from_secs(20), async || {
            let view = try_admin(&scenario, process, "/debug/view").await?;
            let is_there = view.to_string().contains(cached);
            if is_there { Ok(()) } else { Err(format!("{process}: {view}")) }
        })
        .await;
        scenario.fleet.signal(process, Signal::KILL).await.unwrap();
    }

    step("the whole fleet goes on");
    scenario.start(&[ProcessKind::Hub]).await;
    assert_as_stored(released, &scenario).await;

    step("the hub raises itself to the level of the latest release, and no further, so that it can be downgraded");
    let hub = hub_client::OperatorCredential::load(&scenario.fleet.layout.operator()).unwrap().client().unwrap();
    until_level(&hub, Released::LATEST.feature_level).await;
    assert_as_stored(released, &scenario).await;

    step("after the migration to the newest feature level, and a restart");
    scenario.ok(&["hub", "feature-level", "--raise"]).await;
    for node in ["hub-1", "hub-2", "hub-3"] {
        scenario.fleet.signal(node, Signal::KILL).await.unwrap();
    }
    scenario.start(&[ProcessKind::Hub]).await;
    assert_as_stored(released, &scenario).await;
    until_level(&hub, hub_state::FeatureLevel::LATEST.get()).await;
    scenario.start(&[ProcessKind::Agent]).await;
    // An agent with unpacked data is a new instance, which publishes only after the lease of the stored instance has
    // expired.
    for agent in ["east/agent", "west/agent"] {
        eventually("the agent holds its cluster's name", Duration::from_secs(60), async || {
            let membership = try_admin(&scenario, agent, "/debug/membership").await?;
            if membership["standing"] == "serving" { Ok(()) } else { Err(format!("{agent}: {membership}")) }
        })
        .await;
    }
    if !is_first {
        step("the stored backup and revocation");
        scenario.ok(&["hub", "verify", scenario.path().join("hub.backup").to_str().unwrap()]).await;
        let revoked = "spiffe://west.demo/ns/default/sa/secrets";
        assert!(scenario.ok(&["trust", "revocations"]).await.contains(revoked));
        scenario.ok(&["trust", "unrevoke", revoked]).await;
    }
    scenario.start(&[ProcessKind::Gateway, ProcessKind::Dns, ProcessKind::Sidecar, ProcessKind::App]).await;
    let deadline = Instant::now() + Duration::from_secs(60);
    fleet::converge::wait_converged(&scenario.fleet, deadline).await.unwrap_or_else(|error| panic!("{error:#}"));
    scenario.get("9080/").await;
    for command in ["services", "gateways"] {
        let printed = scenario.json(&[command, "-o", "json"]).await;
        assert_holds(&released.printed(command), &printed, command);
    }
}
