//! Builds a state for unit tests, without a node.

use hub_state::{Action, Command, Join, NewToken, State};
use identity::ClusterCa;
use mesh::model::{ClusterName, MeshId, TrustDomain};
use prost::Message as _;

pub(crate) fn apply(state: &mut State, action: Action) {
    state.apply(&Command { actor: "test".to_owned(), now_ms: 1, action }).outcome.unwrap();
}

/// Joins a cluster with a real CA to the mesh `demo`.
pub(crate) fn join(state: &mut State, name: &str) -> ClusterName {
    let cluster = ClusterName::new(name).unwrap();
    let domain = TrustDomain::of_cluster(&cluster, &MeshId::new("demo").unwrap());
    let ca = ClusterCa::create(tempfile::tempdir().unwrap().path(), &domain).unwrap();
    let mut bundle = api::trust::Bundle { serial: 1, roots: vec![ca.root_der().to_vec()], ..Default::default() };
    (bundle.cluster, bundle.trust_domain) = (name.to_owned(), domain.to_string());
    let signed =
        api::trust::Signed { kind: "bundle".to_owned(), payload: bundle.encode_to_vec(), ..Default::default() };
    let token = NewToken {
        id: name.to_owned(),
        secret_sha256: [0; 32],
        cluster: cluster.clone(),
        trust_domain: domain.clone(),
        expires_at_ms: 2,
    };
    apply(state, Action::CreateToken(token));
    let join = Join {
        token_id: name.to_owned(),
        secret_sha256: [0; 32],
        cluster: cluster.clone(),
        trust_domain: domain,
        request_id: name.to_owned(),
        key_fingerprint: identity::sha256(ca.root_der()),
        bundle: crate::signed_facts::decode(signed.encode_to_vec()).unwrap().fact,
    };
    apply(state, Action::Join(join));
    cluster
}
