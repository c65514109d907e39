//! The edge that a record belongs to, and how the record ended. Pure.

use std::hash::{BuildHasher, Hash, Hasher};

use admin_api::live::{EdgeKey, Observer, Outcome, Peer, Protocol};
use mesh::model::{ServiceName, SpiffeId};

use crate::error::flag;
use crate::records::access::record::{Record, Reporter};
use crate::records::access::workload_metadata::{WorkloadMetadata, workload_of};

/// The longest DNS name.
const HOST_MAX: usize = 253;

pub(super) fn key(record: &Record) -> EdgeKey {
    let source = peer(record.reported_source());
    let is_relayed = is_from_unmeshed_client(record);
    EdgeKey {
        observer: if record.reporter == Reporter::Source { Observer::Client } else { Observer::Server },
        // Report only the cluster of a client without a sidecar, unless the gateway has named its pod. The gateway
        // knows no more than that either.
        source: if is_relayed && !record.has_claimed_source() {
            Peer { cluster: source.cluster, ..Peer::default() }
        } else {
            source
        },
        destination: peer(&record.destination),
        service: service(record),
        protocol: Protocol::from_name(record.protocol),
        reason: record.remote_reason().map(str::to_owned),
        // The gateway of a claimed client has mutual TLS with the server, so both ends report the same traffic.
        mtls: record.mutual_tls || (record.has_claimed_source() && !is_unconnected(record)),
        claimed: record.has_claimed_source(),
        plain_hop: is_relayed || has_unmeshed_end(record),
        unconnected: is_unconnected(record),
        version: version(&record.destination).to_owned(),
    }
}

/// Differs for records with different [`key`]s, and allocates nothing.
pub(super) fn hash(record: &Record, hasher: &impl BuildHasher) -> u64 {
    let mut hasher = hasher.build_hasher();
    (record.reported_source().labels_hash(), record.destination.labels_hash()).hash(&mut hasher);
    (record.reporter == Reporter::Source, record.mutual_tls, is_unconnected(record), record.protocol).hash(&mut hasher);
    if has_unmeshed_end(record) {
        hasher.write_u8(1);
    }
    if let Some(reason) = record.remote_reason() {
        reason.hash(&mut hasher);
    }
    match &record.service {
        Some(service) => service.hash(&mut hasher),
        None => outside_host(record).hash(&mut hasher),
    }
    hasher.finish()
}

/// Whether the record is for the service `<namespace>/<name>`, for a service called `<name>`, or for this host.
pub(super) fn is_for(record: &Record, wanted: &str) -> bool {
    let is_named = |service: &ServiceName| match wanted.split_once('/') {
        Some((namespace, name)) => service.namespace().as_str() == namespace && service.name() == name,
        None => service.name() == wanted,
    };
    record.service.as_ref().map_or_else(|| outside_host(record).eq_ignore_ascii_case(wanted), is_named)
}

pub(super) fn peer(party: &WorkloadMetadata) -> Peer {
    Peer {
        cluster: party.cluster.clone(),
        namespace: party.namespace.clone(),
        workload: workload_of(&party.workload).to_owned(),
    }
}

fn has_unmeshed_end(record: &Record) -> bool {
    record.unmeshed_client.is_some() || record.unmeshed_server.is_some()
}

/// An east-west gateway calls a server with its own identity only for a client without a sidecar.
fn is_from_unmeshed_client(record: &Record) -> bool {
    record.reporter == Reporter::Destination
        && record.source.identity.parse::<SpiffeId>().is_ok_and(|id| id.is_system("gateway"))
}

/// The client's proxy could not connect, or it responded without a server.
fn is_unconnected(record: &Record) -> bool {
    !record.mutual_tls
        && record.reporter == Reporter::Source
        && (record.is_server_unreached || record.upstream.is_empty())
}

/// Istio's canonical revision, which is `latest` for a pod without any version label.
fn version(party: &WorkloadMetadata) -> &str {
    if party.canonical_revision == "latest" { &party.version } else { &party.canonical_revision }
}

fn service(record: &Record) -> String {
    record.service.as_ref().map_or_else(|| outside_host(record).to_ascii_lowercase(), service_name)
}

/// Formats a service as `<namespace>/<name>`, or as the host of a ServiceEntry.
pub(super) fn service_name(service: &ServiceName) -> String {
    if service.is_service_entry() { service.name().to_owned() } else { service.to_string() }
}

/// The host outside the mesh that the workload called. Hosts that no route matches are left out, because any client of
/// a gateway could create edges with them.
fn outside_host(record: &Record) -> &str {
    if !matches!(record.upstream_cluster.as_str(), "PassthroughCluster" | "BlackHoleCluster") {
        return "";
    }
    let with_port = record.authority.rsplit_once(':').filter(|(_, port)| !port.ends_with(']'));
    let host = with_port.map_or(record.authority.as_str(), |(host, _)| host);
    host.get(..HOST_MAX).unwrap_or(host)
}

/// How a request or connection ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Class {
    Success,
    ClientError,
    /// By this proxy, or by a gateway on the way to the server.
    Denied,
    Failure,
}

/// A failure is a server error, a response that the server broke off, or none at all: clients of a hung server give up. A
/// client that gives up during its own upload says nothing about the server.
pub(super) fn class_of_request(record: &Record) -> Class {
    let grpc_status = record.grpc_status.as_deref();
    // UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE and DATA_LOSS, as in OpenTelemetry's conventions.
    let is_grpc_error = matches!(grpc_status, Some("2" | "4" | "12" | "13" | "14" | "15"));
    let is_cut_off = matches!(record.flags, flag::UPSTREAM_CONNECTION_TERMINATION | flag::UPSTREAM_REQUEST_TIMEOUT);
    let is_unanswered = record.status == 0 && !record.has_failed_upload;
    if record.is_denied() {
        Class::Denied
    } else if record.status >= 500 || is_grpc_error || is_cut_off || is_unanswered {
        Class::Failure
    } else if record.status >= 400 || record.status == 0 || grpc_status.is_some_and(|status| status != "0") {
        Class::ClientError
    } else {
        Class::Success
    }
}

/// Of a connection that has just been recorded as opened. A refusal by the policy of the server's proxy has no flag.
pub(super) fn class_of_connection(record: &Record) -> Class {
    if record.is_denied() {
        Class::Denied
    } else if record.flags != flag::NONE {
        Class::Failure
    } else if record.error.is_some() {
        Class::ClientError
    } else {
        Class::Success
    }
}

pub(super) fn outcome(record: &Record) -> Outcome {
    Outcome::new(record.status, record.grpc_status.as_ref().and_then(|status| status.parse().ok()), record.flags)
}
