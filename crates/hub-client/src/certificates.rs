//! The calls of the service `HubCertificates`.

use api::hub as pb;
use api::hub::hub_certificates_client::HubCertificatesClient as Rpc;

use crate::client::HubClient;
use crate::error::HubError;
use crate::nodes::Node;

/// The largest answer with summaries.
const SUMMARIES_MAX: usize = 64 * 1024 * 1024;

impl HubClient {
    /// Reports the calling cluster's summary and stored roots, and returns the roots of a node; agents only.
    pub async fn sync_roots(&self, request: pb::SyncRootsRequest) -> Result<pb::SyncRootsResponse, HubError> {
        let send = |node: Node, request| async move {
            node.streams.reports.call(node.channel.clone(), self.of_instance(request)).await
        };
        self.call_with_failover(request, send).await.map(|(_, answer)| answer)
    }

    /// What the members have said about themselves lately. A node of 0.6.0 answers `Unimplemented`.
    pub async fn list_summaries(&self) -> Result<Vec<pb::ListedSummary>, HubError> {
        let send = |channel, request| async move {
            Rpc::new(channel).max_decoding_message_size(SUMMARIES_MAX).list_summaries(request).await
        };
        Ok(self.call_service(pb::ListSummariesRequest {}, send).await?.members)
    }

    /// Has the key of a signing request certified as an operator's. Returns the chain, DER.
    pub async fn renew_operator(&self, csr: &[u8]) -> Result<Vec<Vec<u8>>, HubError> {
        let send = |channel, request| async move { Rpc::new(channel).renew_operator(request).await };
        Ok(self.call_service(pb::RenewOperatorRequest { csr: csr.to_vec() }, send).await?.chain)
    }

    /// The roots and certificates of all nodes and clusters.
    pub async fn list_certificates(
        &self,
        request: pb::ListCertificatesRequest,
    ) -> Result<pb::ListCertificatesResponse, HubError> {
        let send = |channel, request| async move { Rpc::new(channel).list_certificates(request).await };
        self.call_service(request, send).await
    }

    /// Replaces the roots of one node, which passes them on to the others.
    pub async fn set_roots(&self, request: pb::SetRootsRequest) -> Result<(), HubError> {
        let send = |channel, request| async move { Rpc::new(channel).set_roots(request).await };
        self.call_service(request, send).await.map(|_| ())
    }

    /// What one node has; for the other nodes.
    pub async fn report_certificates(
        &self,
        request: pb::ReportCertificatesRequest,
    ) -> Result<pb::ReportCertificatesResponse, HubError> {
        let send = |channel, request| async move {
            Rpc::new(channel).max_decoding_message_size(SUMMARIES_MAX).report_certificates(request).await
        };
        self.call_service(request, send).await
    }
}
