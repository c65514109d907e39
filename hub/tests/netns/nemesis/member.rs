//! A cluster that joined the hub, and how keys and values become its signed exports.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use api::hub::operation::Operation;
use api::{hub as pb, trust};
use hub_client::{AGENT_ACCOUNT, HubClient, JoinConfig, MemberFile};
use identity::{ClusterCa, Credentials, TrustBundles};
use mesh::model::{ClusterName, SpiffeId};
use prost::Message as _;

use crate::nemesis::history::{Entries, Entry, Transaction, is_private};
use crate::nemesis::hub::{Hub, eventually};
use crate::nemesis::network::{Host, api_address};

/// The cluster that writes.
pub(crate) const OWNER: &str = "east";
const NAMESPACE: &str = "default";
const CERTIFICATE_TTL: Duration = Duration::from_secs(24 * 3600);

pub(crate) struct Member {
    pub(crate) name: &'static str,
    ca: ClusterCa,
    file: MemberFile,
}

impl Member {
    pub(crate) async fn join(hub: &Hub, name: &'static str) -> Arc<Self> {
        let request = pb::CreateTokenRequest { cluster: name.to_owned(), ..Default::default() };
        let token = eventually("a token", async || hub.operator.create_token(request.clone()).await).await;
        let config = JoinConfig {
            hub: token.join_addresses,
            token: token.token,
            ca_hash: token.hub_ca_hash,
            cluster: ClusterName::new(name).unwrap(),
            trust_domain: None,
            data_dir: hub.directory.join(name),
        };
        let joined = eventually("joining", async || Box::pin(hub_client::join(config.clone())).await).await;
        Arc::new(Self { name, ca: ClusterCa::load(&config.data_dir.join("ca")).unwrap(), file: joined.member })
    }

    pub(crate) fn connect(&self, hosts: &[Host]) -> HubClient {
        let id = SpiffeId::system(self.file.trust_domain.clone(), AGENT_ACCOUNT).unwrap();
        let svid = self.ca.issue_with_new_key(&id, CERTIFICATE_TTL, SystemTime::now()).unwrap();
        let credentials = Credentials::fixed(svid, TrustBundles::from(self.file.hub_bundle().unwrap()));
        let addresses = hosts.iter().copied().map(api_address).collect();
        HubClient::new(addresses, credentials, self.file.hub_trust_domain.clone()).unwrap().with_instance("original")
    }

    pub(crate) fn request(&self, Transaction { value, compare, put, delete }: &Transaction) -> pb::TransactRequest {
        let put =
            put.iter().map(|name| Operation::Put(pb::Put { key: Some(key(name)), value: self.sign(name, *value) }));
        let delete = delete.iter().map(|name| Operation::Delete(key(name)));
        pb::TransactRequest {
            request_id: value.to_string(),
            compare: compare.iter().map(|it| pb::Compare { key: Some(key(&it.key)), revision: it.revision }).collect(),
            operations: put.chain(delete).map(|operation| pb::Operation { operation: Some(operation) }).collect(),
        }
    }

    /// All have one serial, so that the hub takes them in any order.
    fn sign(&self, name: &str, value: u64) -> Vec<u8> {
        let export = trust::Export {
            cluster: OWNER.to_owned(),
            serial: 1,
            namespace: NAMESPACE.to_owned(),
            name: name.to_owned(),
            to_clusters: Vec::from_iter(is_private(name).then(|| OWNER.to_owned())),
            created_at: value,
            ..Default::default()
        };
        let parts = self.ca.sign("export", export.encode_to_vec()).unwrap();
        trust::Signed { kind: parts.kind, payload: parts.payload, signature: parts.signature, signer: parts.signer }
            .encode_to_vec()
    }
}

fn key(name: &str) -> pb::Key {
    pb::Key { kind: pb::Kind::Export.into(), cluster: OWNER.to_owned(), name: format!("{NAMESPACE}/{name}") }
}

/// `None` unless it is an export.
pub(crate) fn name_of(key: &pb::Key) -> Option<String> {
    (key.kind() == pb::Kind::Export).then(|| key.name.split_once('/').unwrap().1.to_owned())
}

pub(crate) fn entries(resources: &[pb::Resource]) -> Entries {
    let mut entries = Entries::new();
    for resource in resources {
        let Some(name) = resource.key.as_ref().and_then(name_of) else { continue };
        let signed = trust::Signed::decode(&resource.value[..]).unwrap();
        let value = trust::Export::decode(&signed.payload[..]).unwrap().created_at;
        let earlier = entries.insert(name, Entry { value, revision: resource.revision });
        assert_eq!(earlier, None, "one message has {:?} twice", resource.key);
    }
    entries
}
