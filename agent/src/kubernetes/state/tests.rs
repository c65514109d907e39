use std::collections::BTreeMap;

use mesh::model::TrustDomain;
use serde_json::json;

use super::*;
use crate::kubernetes::testing::ApiServer;
use crate::state::{self, Replicated, StateError};

/// An agent's disk and its Secrets.
struct Agent {
    disk: tempfile::TempDir,
    _replicated: Replicated,
}

impl Agent {
    /// On a new disk.
    async fn start(server: &ApiServer) -> Self {
        Self::restart(server, tempfile::tempdir().expect("a disk")).await
    }

    async fn restart(server: &ApiServer, disk: tempfile::TempDir) -> Self {
        let secrets = StateSecrets::restore(server.client(), disk.path()).await.expect("restored");
        secrets.take_over().await;
        Self { _replicated: state::replicate(disk.path(), secrets), disk }
    }

    fn write(&self, file: &str, value: &impl serde::Serialize) -> Result<(), StateError> {
        state::write(&self.disk.path().join(file), &json!(value))
    }

    fn read(&self, file: &str) -> Option<serde_json::Value> {
        state::read(&self.disk.path().join(file)).expect("readable")
    }
}

/// A large state: names, and texts that cannot be compressed.
fn exports(count: u64) -> BTreeMap<String, String> {
    let text = |number: u64| identity::root_hash(&number.to_le_bytes());
    (0..count).map(|number| (format!("team-{}/service-{number}", number % 40), text(number))).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_pod_continues_with_the_state_and_the_ca_of_the_last() {
    let server = ApiServer::default();
    let agent = Agent::start(&server).await;
    agent.write("state/revision.json", &7).expect("stored");
    agent.write("state/imports.json", &exports(10_000)).expect("stored");
    let trust_domain = TrustDomain::new("east.demo").expect("valid");
    let ca = identity::ClusterCa::create(&agent.disk.path().join("ca"), &trust_domain).expect("a CA");
    // A container that restarts finds its disk; whatever has no Secret yet gets one.
    let agent = Agent::restart(&server, agent.disk).await;
    drop(agent);

    let next = Agent::start(&server).await;
    assert_eq!(next.read("state/revision.json"), Some(json!(7)));
    assert_eq!(next.read("state/imports.json"), Some(json!(exports(10_000))));
    let restored = identity::ClusterCa::load(&next.disk.path().join("ca")).expect("the CA");
    assert_eq!(restored.root_der(), ca.root_der());
}

#[tokio::test(flavor = "multi_thread")]
async fn two_agents_notice_each_other_and_no_serial_goes_back() {
    let server = ApiServer::default();
    let one = Agent::start(&server).await;
    one.write("state/exports.json", &json!({"serial": 5})).expect("stored");
    let two = Agent::start(&server).await;
    one.write("state/exports.json", &json!({"serial": 9})).expect("stored");
    for _ in 0..2 {
        let error = two.write("state/exports.json", &json!({"serial": 6})).expect_err("it does not know of 9");
        assert!(error.is_superseded(), "{error}");
    }
    assert_eq!(two.read("state/exports.json"), Some(json!({"serial": 9})));
    two.write("state/exports.json", &json!({"serial": 10})).expect("stored");
    assert!(one.write("state/exports.json", &json!({"serial": 11})).expect_err("likewise").is_superseded());
    // Both come with a first version of a new file.
    one.write("state/listeners.json", &1).expect("stored");
    assert!(two.write("state/listeners.json", &2).expect_err("it exists").is_superseded());
    one.write("state/hub.json", &1).expect("stored");
    two.write("state/hub.json", &1).expect("they agree");
}

#[tokio::test(flavor = "multi_thread")]
async fn nothing_is_written_while_the_api_server_is_away() {
    let server = ApiServer::default();
    let agent = Agent::start(&server).await;
    agent.write("state/exports.json", &json!({"serial": 5})).expect("stored");
    server.fail_with(503);
    let error = agent.write("state/exports.json", &json!({"serial": 6})).expect_err("not stored");
    assert!(!error.is_superseded() && error.to_string().ends_with("state/exports.json in the cluster"));
    assert_eq!(agent.read("state/exports.json"), Some(json!({"serial": 5})));
    // Done, but nobody here knows.
    server.lose_answers();
    agent.write("state/exports.json", &json!({"serial": 7})).expect_err("perhaps stored");
    server.recover();
    agent.write("state/exports.json", &json!({"serial": 8})).expect("not mistaken for another agent's");
    assert_eq!(Agent::start(&server).await.read("state/exports.json"), Some(json!({"serial": 8})));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_agent_that_starts_while_the_api_server_is_away_waits_for_it() {
    let server = ApiServer::default();
    server.fail_with(503);
    let (disk, shutdown) = (tempfile::tempdir().expect("a disk"), CancellationToken::new());
    let opened = StateSecrets::open(server.client(), disk.path(), &shutdown);
    let (opened, ()) = tokio::join!(opened, async {
        server.wait_for_request().await;
        server.recover();
    });
    assert!(opened.expect("restored").is_some());
    shutdown.cancel();
    server.fail_with(503);
    assert!(StateSecrets::open(server.client(), disk.path(), &shutdown).await.expect("no error").is_none());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_secret_that_somebody_deleted_or_labelled_is_written_again() {
    let server = ApiServer::default();
    let agent = Agent::start(&server).await;
    agent.write("state/exports.json", &1).expect("stored");
    let secret = "secrets/isthmus-system/agent-state-exports";
    let mut labelled = server.object(secret).expect("there");
    labelled["metadata"]["labels"]["team"] = "mesh".into();
    server.put(secret, labelled);
    agent.write("state/exports.json", &2).expect("stored");
    server.put(secret, serde_json::Value::Null);
    agent.write("state/exports.json", &3).expect("stored");
    assert_eq!(Agent::start(&server).await.read("state/exports.json"), Some(json!(3)));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_of_a_large_file_writes_little_and_leaves_nothing_behind() {
    let server = ApiServer::default();
    let agent = Agent::start(&server).await;
    let mut state = exports(20_000);
    agent.write("state/imports.json", &state).expect("stored");
    let (count, requests) = (server.names("secrets").len(), server.requests().len());
    assert!(count > 5, "{count}");
    state.insert("team-1/service-1".to_owned(), "changed".to_owned());
    agent.write("state/imports.json", &state).expect("stored");
    let requests = &server.requests()[requests..];
    assert!(requests.len() <= 5, "{requests:?}");
    assert!(server.names("secrets").len().abs_diff(count) <= 1);
    agent.write("state/imports.json", &exports(10)).expect("stored");
    assert_eq!(server.names("secrets"), ["agent-state-imports"]);
    agent.write("state/imports.json", &exports(10)).expect("nothing to do");
}

#[tokio::test(flavor = "multi_thread")]
async fn what_the_agent_may_not_do_is_said_with_a_hint() {
    let server = ApiServer::default();
    server.fail_with(403);
    let disk = tempfile::tempdir().expect("a disk");
    let error = StateSecrets::restore(server.client(), disk.path()).await.err().expect("forbidden").to_string();
    assert!(error.contains("the agent is not allowed to list Secrets in isthmus-system\nhint: "), "{error}");
}
