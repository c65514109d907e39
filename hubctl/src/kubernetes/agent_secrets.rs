//! The Secrets in which the agent keeps its state (ADR 10).

use std::collections::BTreeSet;
use std::io::Read as _;

use anyhow::{Context as _, Result};
use flate2::read::DeflateDecoder;
use hub_client::MemberFile;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;

use super::client::explain;
use crate::selection::Identity;

/// The Secret with the cluster's CA.
pub(crate) const CA: &str = "ca";
/// The Secret with the fingerprints that `hubctl trust accept` has stored.
pub(crate) const ACCEPTED: &str = "agent-state-accepted";
/// The Secret with the cluster's membership, which the agent writes when the hub has admitted the cluster.
pub(crate) const MEMBERSHIP: &str = "agent-state-data-hub";

/// Returns the API for the Secrets in the agent's namespace.
pub(crate) fn api(client: &Client) -> Api<Secret> {
    Api::namespaced(client.clone(), SYSTEM_NAMESPACE)
}

/// The names of all Secrets in the agent's namespace.
pub(crate) async fn names(client: &Client) -> Result<BTreeSet<String>> {
    let secrets = api(client).list_metadata(&ListParams::default()).await.map_err(explain)?;
    Ok(secrets.iter().map(|secret| secret.name_any()).collect_tree())
}

/// What the cluster knows about its mesh; `None` if it is not a member.
pub(crate) async fn membership(client: &Client) -> Result<Option<MemberFile>> {
    api(client).get_opt(MEMBERSHIP).await.map_err(explain)?.as_ref().map(member_file).transpose()
}

/// The mesh that the cluster is a member of.
pub(crate) async fn mesh(client: &Client) -> Result<Identity> {
    Ok(Identity::of_member(&membership(client).await?.context("the cluster is not a member of a mesh")?))
}

/// The content of the Secret [`MEMBERSHIP`].
pub(super) fn member_file(secret: &Secret) -> Result<MemberFile> {
    let content = secret.data.as_ref().and_then(|data| data.get("content.deflate")).context("it has no content")?;
    let mut json = Vec::new();
    DeflateDecoder::new(content.0.as_slice()).read_to_end(&mut json)?;
    Ok(identity::versioned::decode(&json)?)
}
