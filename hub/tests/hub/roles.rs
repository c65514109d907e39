//! Every RPC of the API listener with every kind of caller. The RPCs come from the `.proto` files.

use std::collections::BTreeSet;
use std::time::SystemTime;

use identity::{ClusterCa, Credentials};
use mesh::model::SpiffeId;
use tonic::transport::Channel;
use tonic::{Code, Request};
use tonic_prost::ProstCodec;

use crate::access::{channel, id};
use crate::support::{HOUR, Hub, Setup};

const ADMINS: &str = "shared root admin";
const READERS: &str = "shared root admin read-only";
const RESOURCE_READERS: &str = "shared root admin read-only agent";
const RESOURCE_WRITERS: &str = "shared root admin agent";

const ALLOWED: [(&str, &str); 48] = [
    ("Hub/Transact", RESOURCE_WRITERS),
    ("Hub/Read", RESOURCE_READERS),
    ("Hub/ReadPages", RESOURCE_READERS),
    ("Hub/Watch", RESOURCE_READERS),
    ("Hub/RenewLease", "agent"),
    ("Hub/CheckExport", "agent"),
    ("Hub/DrainCluster", RESOURCE_WRITERS),
    ("Hub/UndrainCluster", RESOURCE_WRITERS),
    ("Hub/LeaveCluster", RESOURCE_WRITERS),
    ("Hub/ClaimPodRange", RESOURCE_WRITERS),
    ("Hub/CreateToken", "shared root admin token-creator"),
    ("Hub/ListTokens", READERS),
    ("Hub/RevokeToken", ADMINS),
    ("Hub/Status", READERS),
    ("Hub/ListAudit", READERS),
    ("Hub/AddMember", ADMINS),
    ("Hub/RemoveMember", ADMINS),
    ("Hub/RaiseFeatureLevel", ADMINS),
    ("Hub/ListQuotas", READERS),
    ("Hub/SetQuota", ADMINS),
    ("Hub/SetScope", ADMINS),
    ("Hub/HandOver", ADMINS),
    ("HubBackup/Backup", ADMINS),
    ("HubCertificates/SyncRoots", "agent"),
    ("HubCertificates/RenewOperator", "shared"),
    ("HubCertificates/ListCertificates", READERS),
    ("HubCertificates/ListSummaries", READERS),
    ("HubCertificates/SetRoots", "shared root admin node"),
    ("HubCertificates/ReportCertificates", "node"),
    ("HubCredentials/CreateCredential", ADMINS),
    ("HubCredentials/ListCredentials", READERS),
    ("HubCredentials/RevokeCredential", ADMINS),
    ("HubCredentials/JoinWithCredential", "shared root admin token-creator"),
    ("HubCredentials/ListJoinEntries", READERS),
    ("HubDecisions/FollowDecisions", "agent"),
    ("HubDecisions/ReturnDecisions", "agent"),
    ("HubDecisions/GetRecovery", READERS),
    ("HubDecisions/AcceptDecisions", ADMINS),
    ("HubMesh/GetMesh", READERS),
    ("HubMesh/PlanMesh", READERS),
    ("HubMesh/ApplyMesh", ADMINS),
    ("HubMesh/GetUnusedJoins", READERS),
    ("HubRenewals/RenewLease", "agent"),
    ("HubReports/SyncRoots", "agent"),
    ("HubPeer/Append", "node"),
    ("HubPeer/Vote", "node"),
    ("HubPeer/InstallSnapshot", "node"),
    ("HubPeer/Forward", "node"),
];

fn declared_rpcs() -> BTreeSet<String> {
    let files = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/api/proto/isthmus")).unwrap();
    let texts = files.map(|file| std::fs::read_to_string(file.unwrap().path()).unwrap());
    let mut rpcs = BTreeSet::new();
    for text in texts.filter(|text| text.contains("package isthmus.hub.")) {
        let mut service = "";
        for line in text.lines() {
            match line.trim().split([' ', '(']).collect::<Vec<_>>()[..] {
                ["service", name, ..] => service = name,
                ["rpc", name, ..] => drop(rpcs.insert(format!("{service}/{name}"))),
                _ => {}
            }
        }
    }
    rpcs
}

/// Sends an empty message, which every RPC can decode.
async fn is_allowed(channel: &Channel, rpc: &str) -> bool {
    let mut client = tonic::client::Grpc::new(channel.clone());
    client.ready().await.unwrap();
    let path = format!("/isthmus.hub.v1.{rpc}").parse().unwrap();
    let Err(status) = client.server_streaming(Request::new(()), path, ProstCodec::<(), ()>::default()).await else {
        return true;
    };
    assert!(![Code::Unimplemented, Code::Unavailable, Code::Unknown].contains(&status.code()), "{rpc}: {status}");
    // A rejection by the state has a reason, and comes after the authorization.
    status.code() != Code::PermissionDenied || status.metadata().contains_key("isthmus-reason")
}

async fn check(hub: &Hub, caller: &str, credentials: &Credentials) {
    let channel = channel(&hub.api(1), credentials);
    for (rpc, allowed) in ALLOWED {
        assert_eq!(is_allowed(&channel, rpc).await, allowed.split(' ').any(|it| it == caller), "{caller} calls {rpc}");
    }
}

#[test]
fn every_rpc_is_listed() {
    // They have their own listener, without client certificates.
    let listed = ALLOWED.iter().map(|(rpc, _)| *rpc).chain(["Join/Join", "JoinDecisions/ReturnDecisions"]);
    assert_eq!(declared_rpcs(), listed.map(str::to_owned).collect(), "hint: say in ALLOWED who may call a new RPC");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn every_rpc_admits_exactly_its_roles() {
    let hub = Hub::start(Setup { nodes: 1, ..Setup::default() }).await;
    let east = hub.join("east").await;
    let shared = hub.operator.to_credentials().unwrap();
    let issued = |ca: &ClusterCa, id: &SpiffeId| {
        Credentials::fixed(ca.issue_with_new_key(id, HOUR, SystemTime::now()).unwrap(), hub.hub_bundles())
    };
    check(&hub, "shared", &shared).await;
    check(&hub, "agent", &east.credentials).await;
    check(&hub, "node", &issued(&hub.root(), &id("hub.demo", "hub"))).await;
    for role in hub_state::OperatorRole::ALL.map(hub_state::OperatorRole::as_str) {
        check(&hub, role, &hub.operator.create_named(role, role, HOUR).await.unwrap().to_credentials().unwrap()).await;
    }
    let named_like_a_node = hub.operator.create_named("hub", "read-only", HOUR).await.unwrap();
    check(&hub, "read-only", &named_like_a_node.to_credentials().unwrap()).await;

    for (ca, impostor) in [
        (&east.ca, id("east.demo", "gateway")),
        (&east.ca, id("east.demo", "operator")),
        (&east.ca, id("east.demo", "root")),
        (&east.ca, id("east.demo", "hub")),
        (&east.ca, "spiffe://east.demo/ns/isthmus-operators/sa/admin".parse().unwrap()),
        (&hub.root(), id("hub.demo", "agent")),
        // The right name with another key.
        (&hub.root(), "spiffe://hub.demo/ns/isthmus-operators/sa/admin".parse().unwrap()),
    ] {
        check(&hub, &impostor.to_string(), &issued(ca, &impostor)).await;
    }

    let former = hub.operator.create_named("former", "admin", HOUR).await.unwrap();
    hub.client.revoke_credential("former").await.unwrap();
    hub.client.revoke_credential("operator").await.unwrap();
    check(&hub, "revoked admin", &former.to_credentials().unwrap()).await;
    check(&hub, "revoked shared", &shared).await;
    check(&hub, "root", &issued(&hub.root(), &id("hub.demo", "root"))).await;
}
