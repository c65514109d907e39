//! Whether the name server of this pod knows `clusterset.local`. The shim's pod has no sidecar, so it gets the answer that
//! other such pods get, whatever caches and providers are in between.

use std::net::SocketAddr;
use std::time::Duration;

use admin_api::dns::PodResolver;
use hickory_proto::op::Query;
use hickory_proto::rr::{Name, RecordType};
use mesh::model::CLUSTERSET_ZONE;

use crate::forward::Flags;
use crate::forward::exchange::exchange;

const TIMEOUT: Duration = Duration::from_secs(2);

/// The admin page: the name server, and why it does not resolve the zone, if so.
pub(crate) async fn check(name_servers: Vec<SocketAddr>) -> PodResolver {
    let Some(server) = name_servers.first() else {
        return PodResolver { name_server: None, error: Some("the pod has no name server".to_owned()) };
    };
    PodResolver { name_server: Some(server.ip()), error: resolve(*server).await.err() }
}

async fn resolve(server: SocketAddr) -> Result<(), String> {
    let name = Name::from_ascii(format!("dns-version.{CLUSTERSET_ZONE}.")).map_err(|error| error.to_string())?;
    let flags = Flags { recursion_desired: true, checking_disabled: false, dnssec_ok: false };
    let response = exchange(server, &Query::query(name, RecordType::TXT), flags, TIMEOUT).await;
    let response =
        response.map_err(|error| format!("the name server {} does not answer: {error}", server.ip()))?.answer;
    if response.answers.is_empty() {
        return Err(format!("the name server {} answers {}", server.ip(), response.metadata.response_code));
    }
    Ok(())
}
