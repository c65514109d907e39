//! A client that authenticates as a member cluster, with the files of its agent.

use std::path::Path;
use std::time::{Duration, SystemTime};

use identity::versioned::{self, VersionedError};
use identity::{CaError, ClusterCa, Credentials, IssueError, TrustBundles};
use mesh::model::SpiffeId;

use crate::client::HubClient;
use crate::error::HubError;
use crate::instance::{Lineage, instance_in_directory};
use crate::member_file::{MemberFile, MemberFileError};

/// The system account of agents in a cluster's trust domain.
pub const AGENT_ACCOUNT: &str = "agent";

/// Long enough for one command at a hub whose clock is 10 minutes ahead.
const TTL: Duration = Duration::from_secs(3600);

/// Why no client could be made.
#[derive(Debug, thiserror::Error)]
pub enum MemberClientError {
    /// `hub.json` is not usable.
    #[error(transparent)]
    Member(#[from] MemberFileError),
    /// The file that tells this instance from its snapshots is not usable.
    #[error("cannot tell which instance of the member this is")]
    Lineage(#[source] VersionedError),
    /// The cluster's CA is not usable.
    #[error("cannot load the cluster's CA")]
    Ca(#[from] CaError),
    /// The CA issued no certificate.
    #[error("the cluster's CA failed to issue a certificate")]
    Issue(#[from] IssueError),
    /// The hub's addresses are not usable.
    #[error(transparent)]
    Hub(#[from] HubError),
}

/// A client of the hub that acts as the agent whose data directory this is: it issues itself a certificate from the
/// cluster's CA there.
pub fn member_client(data_dir: &Path) -> Result<HubClient, MemberClientError> {
    let member = MemberFile::load(data_dir)?;
    let ca = ClusterCa::load(&data_dir.join("ca"))?;
    let id = SpiffeId::system(member.trust_domain.clone(), AGENT_ACCOUNT).map_err(|_| IssueError::Validity)?;
    let svid = ca.cross_certified(usize::MAX).issue_with_new_key(&id, TTL, SystemTime::now())?;
    let credentials = Credentials::fixed(svid, TrustBundles::from(member.hub_bundle()?));
    let client = HubClient::new(member.hub_addresses, credentials, member.hub_trust_domain)?;
    let lineage = match versioned::read(&Lineage::path(data_dir)) {
        Err(error) if error.is_not_found() => Lineage::default(),
        // Ignore a malformed file, as the agent does.
        Err(VersionedError::Format { source: versioned::FormatError::Malformed(_), .. }) => Lineage::default(),
        read => read.map_err(MemberClientError::Lineage)?,
    };
    Ok(client.with_instance(&lineage.instance(&instance_in_directory(data_dir)).id))
}
