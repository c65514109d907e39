//! The labels of the standard metrics, made from a record. Pure.

use crate::records::access::Party;
use crate::records::access::record::{Record, Reporter, host_of, unrouted_cluster};
use crate::records::access::workload_metadata::workload_of;

pub(super) const UNKNOWN: &str = "unknown";

/// How much a label set tells. Every level has the proxy's own workload, and shows whether a request failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Detail {
    Full,
    /// Without the workload at the other end.
    WithoutPeer,
    /// Also without the service, and with only the class of the HTTP status.
    Least,
}

/// Names and values of labels.
pub(super) type Pairs<'a> = Vec<(&'static str, &'a str)>;

pub(super) trait LabelSet: 'static {
    fn of(record: &Record, detail: Detail) -> Self;

    fn pairs(&self) -> Pairs<'_>;
}

/// The fields of a label set, each under its own name.
macro_rules! pairs {
    ($set:ident: $($name:ident),+) => { vec![$((stringify!($name), &*$set.$name)),+] };
}

/// The labels of a connection.
pub(super) struct ConnectionLabels {
    /// `source`: the client's proxy. `destination`: the server's proxy.
    reporter: &'static str,
    /// The client's workload: the pod name without the suffix that its controller added.
    source_workload: String,
    /// Namespace of the client's workload.
    source_workload_namespace: String,
    /// SPIFFE ID that the client authenticated with; `unknown` without mutual TLS.
    source_principal: String,
    /// The client's label `app`, `app.kubernetes.io/name` or `service.istio.io/canonical-name`.
    source_app: String,
    /// The client's label `version`, `app.kubernetes.io/version` or `service.istio.io/canonical-revision`.
    source_version: String,
    /// Cluster of the client.
    source_cluster: String,
    /// Canonical service of the client: the label `service.istio.io/canonical-name`, `app.kubernetes.io/name` or `app`,
    /// or else the workload name.
    source_canonical_service: String,
    /// Canonical revision of the client: the label `service.istio.io/canonical-revision`, `app.kubernetes.io/version`
    /// or `version`, or else `latest`.
    source_canonical_revision: String,
    /// The server's workload.
    destination_workload: String,
    /// Namespace of the server's workload.
    destination_workload_namespace: String,
    /// SPIFFE ID that the server authenticated with; `unknown` without mutual TLS.
    destination_principal: String,
    /// The server's app, from the same labels as `source_app`.
    destination_app: String,
    /// The server's version, from the same labels as `source_version`.
    destination_version: String,
    /// Cluster of the server.
    destination_cluster: String,
    /// Canonical service of the server.
    destination_canonical_service: String,
    /// Canonical revision of the server.
    destination_canonical_revision: String,
    /// Host of the service, such as `reviews.default.svc.cluster.local`; or `PassthroughCluster`, `BlackHoleCluster`,
    /// `InboundPassthroughCluster`. A server reports the Service that owns the port.
    destination_service: String,
    /// Name of the service.
    destination_service_name: String,
    /// Namespace of the service.
    destination_service_namespace: String,
    /// `http`, `grpc`, `tcp` or `udp`.
    request_protocol: &'static str,
    /// The [response flags](../troubleshooting/response-flags.md), as in the access log.
    response_flags: &'static str,
    /// `mutual_tls`; `none`: plain text; `unknown`: plain text, reported by the client's proxy.
    connection_security_policy: &'static str,
}

/// The labels of a request: those of its connection and its response.
pub(super) struct RequestLabels {
    connection: ConnectionLabels,
    /// HTTP status; 0 if there was no response.
    response_code: String,
    /// gRPC status, 0 to 16; empty for other requests.
    grpc_response_status: &'static str,
}

/// The labels of a request or connection that left its cluster.
pub(super) struct RemoteLabels {
    /// The client's workload.
    source_workload: String,
    /// Namespace of the client's workload.
    source_workload_namespace: String,
    /// Cluster of the client.
    source_cluster: String,
    /// Host of the service.
    destination_service: String,
    /// Cluster of the server.
    destination_cluster: String,
    /// `no-local-endpoint`: the client's cluster has no healthy endpoint. `retry`: an earlier attempt failed. `draining`:
    /// a cluster is being drained. `cluster-policy`: a ClusterTrafficPolicy applies. `failover`: local endpoints are
    /// ejected or warming up, or locality settings prefer another cluster. `overloaded`, `failing`: pods declined the
    /// request under `overflow.onLoad`.
    reason: &'static str,
}

impl LabelSet for ConnectionLabels {
    fn of(record: &Record, detail: Detail) -> Self {
        let nobody = Party::default();
        let (source, destination) = match (detail, record.reporter) {
            (Detail::Full, _) => (record.reported_source(), &record.destination),
            (_, Reporter::Source) => (record.reported_source(), &nobody),
            (_, Reporter::Destination) => (&nobody, &record.destination),
        };
        let known = |value: &str| if value.is_empty() { UNKNOWN } else { value }.to_owned();
        // As in Istio, principals come from the connection's certificates, so even the proxy's own needs mutual TLS.
        let principal = |party: &Party| known(if record.mutual_tls { party.identity.as_str() } else { "" });
        let revision = |party: &Party| match party.canonical_revision.as_str() {
            "" => canonical_labels::LATEST.to_owned(),
            revision => revision.to_owned(),
        };
        let unrouted = unrouted_cluster(record).unwrap_or(UNKNOWN);
        let [destination_service, destination_service_name, destination_service_namespace] =
            match record.service.as_ref().filter(|_| detail != Detail::Least) {
                Some(service) => [host_of(service), service.name().to_owned(), service.namespace().to_string()],
                None => [unrouted, unrouted, UNKNOWN].map(str::to_owned),
            };
        Self {
            reporter: record.reporter.as_str(),
            source_workload: known(workload_of(&source.workload)),
            source_workload_namespace: known(&source.namespace),
            source_principal: principal(source),
            source_app: known(&source.app),
            source_version: known(&source.version),
            source_cluster: known(&source.cluster),
            source_canonical_service: known(&source.canonical_service),
            source_canonical_revision: revision(source),
            destination_workload: known(workload_of(&destination.workload)),
            destination_workload_namespace: known(&destination.namespace),
            destination_principal: principal(destination),
            destination_app: known(&destination.app),
            destination_version: known(&destination.version),
            destination_cluster: known(&destination.cluster),
            destination_canonical_service: known(&destination.canonical_service),
            destination_canonical_revision: revision(destination),
            destination_service,
            destination_service_name,
            destination_service_namespace,
            request_protocol: record.protocol,
            response_flags: record.flags,
            // Only the server's end knows that nothing else secured the connection.
            connection_security_policy: match (record.mutual_tls, record.reporter) {
                (true, _) => "mutual_tls",
                (false, Reporter::Destination) => "none",
                (false, Reporter::Source) => UNKNOWN,
            },
        }
    }

    fn pairs(&self) -> Pairs<'_> {
        pairs!(self:
            reporter, source_workload, source_workload_namespace, source_principal, source_app, source_version,
            source_cluster, source_canonical_service, source_canonical_revision, destination_workload,
            destination_workload_namespace, destination_principal, destination_app, destination_version,
            destination_cluster, destination_canonical_service, destination_canonical_revision, destination_service,
            destination_service_name, destination_service_namespace, request_protocol, response_flags,
            connection_security_policy
        )
    }
}

impl LabelSet for RequestLabels {
    fn of(record: &Record, detail: Detail) -> Self {
        let status = if detail == Detail::Least { record.status / 100 * 100 } else { record.status };
        Self {
            connection: ConnectionLabels::of(record, detail),
            response_code: status.to_string(),
            grpc_response_status: grpc_status(record),
        }
    }

    fn pairs(&self) -> Pairs<'_> {
        [self.connection.pairs(), pairs!(self: response_code, grpc_response_status)].concat()
    }
}

impl LabelSet for RemoteLabels {
    fn of(record: &Record, detail: Detail) -> Self {
        let labels = ConnectionLabels::of(record, detail);
        Self {
            source_workload: labels.source_workload,
            source_workload_namespace: labels.source_workload_namespace,
            source_cluster: labels.source_cluster,
            destination_service: labels.destination_service,
            destination_cluster: labels.destination_cluster,
            reason: record.remote_reason().unwrap_or(UNKNOWN),
        }
    }

    fn pairs(&self) -> Pairs<'_> {
        pairs!(self:
            source_workload, source_workload_namespace, source_cluster, destination_service, destination_cluster, reason
        )
    }
}

/// The server chooses the status: an invalid gRPC status must not create a series.
pub(super) fn grpc_status(record: &Record) -> &'static str {
    const CODES: [&str; 17] =
        ["0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11", "12", "13", "14", "15", "16"];
    let Some(status) = &record.grpc_status else { return "" };
    status.parse().ok().and_then(|code: usize| CODES.get(code)).unwrap_or(&UNKNOWN)
}
