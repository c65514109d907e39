//! Conversions between the API's messages and the state's types; nothing else.

pub(crate) mod members;

use api::hub as pb;
use hub_client::{Advertised, is_host_port};
use hub_state::{Compare, Key, Kind, Refusal, Resource, Value};
use mesh::model::{ClusterName, NameError};
use prost::Message as _;
use tonic::{Code, Status};

use crate::raft_types::{HubNode, NodeId};

/// Reads a key. The error names what is wrong.
pub(crate) fn key(key: Option<pb::Key>) -> Result<Key, Status> {
    let key = key.ok_or_else(|| Status::invalid_argument("key is missing"))?;
    let kind = kind(key.kind)?.ok_or_else(|| Status::invalid_argument("key.kind is missing"))?;
    let cluster = || ClusterName::new(key.cluster.clone()).map_err(invalid);
    let service = || key.name.parse().map_err(|error: NameError| invalid(error));
    let has_service = matches!(kind, Kind::Export | Kind::Address);
    if (!has_service && !key.name.is_empty()) || (kind == Kind::Address && !key.cluster.is_empty()) {
        return Err(Status::invalid_argument("key has a part that its kind does not have"));
    }
    Ok(match kind {
        Kind::Cluster => Key::Cluster(cluster()?),
        Kind::Bundle => Key::Bundle(cluster()?),
        Kind::Gateways => Key::Gateways(cluster()?),
        Kind::Export => Key::Export(cluster()?, service()?),
        Kind::Address => Key::Address(service()?),
        Kind::Lease => Key::Lease(cluster()?),
        Kind::Drain => Key::Drain(cluster()?),
    })
}

/// Reads a kind; `None` if it is unspecified.
pub(crate) fn kind(kind: i32) -> Result<Option<Kind>, Status> {
    let kind = pb::Kind::try_from(kind).map_err(|_| Status::invalid_argument("unknown kind"))?;
    Ok(match kind {
        pb::Kind::Unspecified => None,
        pb::Kind::Cluster => Some(Kind::Cluster),
        pb::Kind::Bundle => Some(Kind::Bundle),
        pb::Kind::Gateways => Some(Kind::Gateways),
        pb::Kind::Export => Some(Kind::Export),
        pb::Kind::Address => Some(Kind::Address),
        pb::Kind::Lease => Some(Kind::Lease),
        pb::Kind::Drain => Some(Kind::Drain),
    })
}

pub(crate) fn compare(compare: pb::Compare) -> Result<Compare, Status> {
    Ok(Compare { key: key(compare.key)?, revision: compare.revision })
}

pub(crate) fn to_key(key: &Key) -> pb::Key {
    let kind = match key.kind() {
        Kind::Cluster => pb::Kind::Cluster,
        Kind::Bundle => pb::Kind::Bundle,
        Kind::Gateways => pb::Kind::Gateways,
        Kind::Export => pb::Kind::Export,
        Kind::Address => pb::Kind::Address,
        Kind::Lease => pb::Kind::Lease,
        Kind::Drain => pb::Kind::Drain,
    };
    pb::Key {
        kind: kind.into(),
        cluster: key.cluster().map(ToString::to_string).unwrap_or_default(),
        name: key.service().map(ToString::to_string).unwrap_or_default(),
    }
}

pub(crate) fn to_resource(key: &Key, resource: &Resource) -> pb::Resource {
    let cluster = || key.cluster().map(ToString::to_string).unwrap_or_default();
    let value = match &resource.value {
        Value::Signed(fact) => fact.bytes.clone(),
        Value::Cluster(record) | Value::ClusterWithDetails(record, _) | Value::ClusterWithPodRange(record, ..) => {
            pb::Cluster {
                name: cluster(),
                trust_domain: record.trust_domain.to_string(),
                joined_at_ms: record.joined_at_ms,
                pod_range: resource.value.pod_range().map(mesh::model::PodRange::get),
                ..resource.value.details().map(members::to_details).unwrap_or_default()
            }
            .encode_to_vec()
        }
        Value::Address(address) => {
            pb::Address { ipv4: address.ipv4().to_string(), ipv6: address.ipv6().to_string() }.encode_to_vec()
        }
        Value::Lease(lease) => {
            pb::Lease { cluster: cluster(), live: lease.live, changed_at_ms: lease.changed_at_ms }.encode_to_vec()
        }
        Value::Drain(drain) | Value::DrainWithOptions(drain, _) => {
            let options = resource.value.drain().map(|(_, options)| options).unwrap_or_default();
            let hub_state::DrainRecord { started_at_ms, over_ms, leaving } = *drain;
            pb::Drain { cluster: cluster(), started_at_ms, over_ms, leaving, all: options.all, for_ms: options.for_ms }
                .encode_to_vec()
        }
    };

    pb::Resource { key: Some(to_key(key)), revision: resource.revision, value }
}

/// The gRPC status of a rejection, with its reason as text and, for machines, in the metadata `isthmus-reason`.
pub(crate) fn refusal_status(refusal: &Refusal) -> Status {
    let code = match refusal {
        Refusal::Conflict { .. } => Code::Aborted,
        Refusal::Forbidden { .. }
        | Refusal::CredentialRevoked
        | Refusal::OutsideScope { .. }
        | Refusal::AboveCeiling { .. }
        | Refusal::Fenced { .. }
        | Refusal::TokenUnknown
        | Refusal::TokenUsed
        | Refusal::TokenExpired
        | Refusal::TokenRevoked
        | Refusal::TokenForOtherCluster { .. } => Code::PermissionDenied,
        Refusal::FeatureLevel { .. }
        | Refusal::Serial { .. }
        | Refusal::NotMember { .. }
        | Refusal::Leaving { .. }
        | Refusal::LastAdministrator { .. }
        | Refusal::LastExporter { .. } => Code::FailedPrecondition,
        Refusal::CredentialUnknown { .. } => Code::NotFound,
        Refusal::Quota { .. } | Refusal::AddressesExhausted => Code::ResourceExhausted,
        Refusal::Mismatch { .. } | Refusal::Invalid { .. } | Refusal::Reserved { .. } => Code::InvalidArgument,
        Refusal::AlreadyMember { .. }
        | Refusal::CredentialExists { .. }
        | Refusal::FormerMember { .. }
        | Refusal::TrustDomainTaken { .. } => Code::AlreadyExists,
    };
    let mut status = Status::new(code, refusal.to_string());
    if let Ok(reason) = refusal.code().parse() {
        status.metadata_mut().insert("isthmus-reason", reason);
    }
    status
}

/// Reads the id and the addresses of a member.
pub(crate) fn added_member(request: pb::AddMemberRequest) -> Result<(NodeId, HubNode), Status> {
    let pb::AddMemberRequest { id, api_address, join_address, advertised_api_address, advertised_join_address, .. } =
        request;
    if id == 0 {
        return Err(invalid("id: member IDs must be 1 or greater"));
    }
    let is_advertised = !(advertised_api_address.is_empty() && advertised_join_address.is_empty());
    let advertised = is_advertised.then_some(Advertised { api: advertised_api_address, join: advertised_join_address });
    let location = Some(request.location).filter(|location| !location.is_empty());
    if location.as_deref().is_some_and(|it| !crate::hub_node::is_location(it)) {
        return Err(invalid("location: it is too long, or has control characters; hint: use a shorter name"));
    }

    let node = HubNode { api: api_address, join: join_address, advertised, location };
    let fields = [
        ("api_address", &node.api),
        ("join_address", &node.join),
        ("advertised_api_address", node.api_for_clients()),
        ("advertised_join_address", node.join_for_clients()),
    ];
    for (field, address) in fields {
        if !is_host_port(address) {
            return Err(invalid(format!(
                "{field}: {address:?} is not host:port; hint: use an address such as hub-1:7443"
            )));
        }
    }
    Ok((id, node))
}

pub(crate) fn invalid(error: impl std::fmt::Display) -> Status {
    Status::invalid_argument(error.to_string())
}

pub(crate) fn to_quota(state: &hub_state::State, cluster: &ClusterName) -> pb::ClusterQuota {
    let (used, limit) = (state.usage(cluster), state.quota(cluster));
    let amounts = |exports: usize, bytes: usize, addresses: usize| {
        Some(pb::QuotaAmounts { exports: exports as u64, bytes: bytes as u64, addresses: addresses as u64 })
    };
    pb::ClusterQuota {
        cluster: cluster.to_string(),
        used: amounts(used.exports, used.bytes, used.addresses),
        limit: amounts(limit.exports, limit.total_bytes, limit.addresses),
        custom: limit != hub_state::ClusterQuota::CURRENT,
    }
}

/// The answer to a single call that also exists as a stream.
pub(crate) fn offering_stream<T>(answer: T) -> tonic::Response<T> {
    let mut response = tonic::Response::new(answer);
    response.metadata_mut().insert(hub_client::STREAMS_HEADER, tonic::metadata::MetadataValue::from_static("1"));
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_survive_the_wire_and_odd_ones_are_refused() {
        let east = ClusterName::new("east").unwrap();
        let service: mesh::model::ServiceName = "default/web".parse().unwrap();
        for expected in [Key::Cluster(east.clone()), Key::Export(east, service.clone()), Key::Address(service)] {
            assert_eq!(key(Some(to_key(&expected))).unwrap(), expected);
        }
        let odd = |kind: pb::Kind, cluster: &str, name: &str| {
            key(Some(pb::Key { kind: kind.into(), cluster: cluster.to_owned(), name: name.to_owned() })).is_err()
        };
        assert!(odd(pb::Kind::Unspecified, "east", ""));
        assert!(odd(pb::Kind::Cluster, "east", "x"));
        assert!(odd(pb::Kind::Cluster, "", ""));
        assert!(odd(pb::Kind::Export, "east", "web"));
        assert!(odd(pb::Kind::Address, "east", "default/web"));
        assert!(key(Some(pb::Key { kind: 99, cluster: "east".to_owned(), name: String::new() })).is_err());
    }

    #[test]
    fn a_member_without_an_address_is_refused_by_the_field() {
        let request = |id, [api, join, advertised_api, advertised_join]: [&str; 4]| pb::AddMemberRequest {
            id,
            api_address: api.to_owned(),
            join_address: join.to_owned(),
            advertised_api_address: advertised_api.to_owned(),
            advertised_join_address: advertised_join.to_owned(),
            learner: false,
            location: String::new(),
        };
        let (id, node) = added_member(request(4, ["hub-3:1", "hub-3:2", "lb:1", "lb:2"])).unwrap();
        assert_eq!((id, node.api_for_clients().as_str(), node.join_for_clients().as_str()), (4, "lb:1", "lb:2"));
        assert_eq!(added_member(request(4, ["hub-3:1", "hub-3:2", "", ""])).unwrap().1.advertised, None);
        let check = |request, expected: &str| {
            let error = added_member(request).unwrap_err();
            assert!(error.message().starts_with(expected), "{error}");
        };
        check(request(0, ["a:1", "a:2", "", ""]), "id: ");
        check(request(4, ["a", "a:2", "", ""]), "api_address: \"a\"");
        check(request(4, ["a:1", "a:2,b:2", "", ""]), "join_address: \"a:2,b:2\"");
        check(request(4, ["a:1", "a:2", "lb:1", ""]), "advertised_join_address: \"\"");
    }
}
