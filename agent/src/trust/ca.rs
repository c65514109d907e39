//! The certificate authority as a service: SVIDs for workloads that present their bootstrap secret or their pod's token.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use api::agent::certificate_authority_server::CertificateAuthority;
use api::agent::{IssueSvidRequest, IssueSvidResponse};
use config::LocalCluster;
use identity::bootstrap::{BootstrapError, RegistrationRecord};
use mesh::model::{SYSTEM_NAMESPACE, SpiffeId, TrustDomain};
use tokio::sync::watch;
use tonic::{Request, Response, Status};

use crate::kubernetes::token_review::{ReviewError, TokenRefusal, TokenReviewer};
use crate::trust::authority::LiveAuthority;
use crate::trust::peer_trust::PeerTrust;

/// A CSR is a few hundred bytes.
const MAX_CSR: usize = 16 * 1024;

/// Why no SVID is issued.
#[derive(Debug, thiserror::Error)]
enum IssueSvidError {
    /// Unknown workload and wrong secret look alike to the caller, so that names cannot be probed.
    #[error("the workload is not registered, or its secret is wrong")]
    InvalidBootstrapSecret,
    /// The token of the pod proves no identity.
    #[error(transparent)]
    Token(#[from] TokenRefusal),
    /// Nobody could say whose token it is.
    #[error("cannot verify the pod's token right now")]
    Review(#[source] ReviewError),
    /// The runtime ends.
    #[error("the agent is shutting down")]
    ShuttingDown,
    /// The CSR is not one, or does not prove its key.
    #[error("cannot issue a certificate")]
    Issue(#[source] identity::IssueError),
    /// The registration is there but cannot be used.
    #[error("cannot load the workload's registration")]
    Registration(#[source] BootstrapError),
    /// The workload may not act under the requested unmeshed identity.
    #[error(
        "cannot issue {0:?} to this workload; hint: only gateways can request another identity, and only one that a \
         ServiceExport specifies"
    )]
    UnmeshedIdentity(String),
    /// An operator has cut it off.
    #[error("{0} is revoked; hint: to lift the revocation, run `hubctl trust unrevoke`")]
    Revoked(SpiffeId),
    /// The CSR is too large.
    #[error("the CSR is larger than {MAX_CSR} bytes")]
    TooLarge,
}

/// What decides who a proxy is.
#[derive(Clone)]
enum Identification {
    /// The registrations in `<data_dir>/bootstrap`, read live.
    Registrations(PathBuf),
    /// The API server of the cluster.
    TokenReview(Arc<TokenReviewer>),
}

/// Issues SVIDs.
#[derive(Clone)]
pub struct CaService {
    authority: LiveAuthority,
    identification: Identification,
    ttl: Duration,
    /// The local cluster, used to look up the identities that exports specify for unmeshed pods.
    local: watch::Receiver<Arc<LocalCluster>>,
    trust: watch::Receiver<Arc<PeerTrust>>,
}

impl CaService {
    /// A certificate authority for the registrations in `data_dir/bootstrap`.
    pub(crate) fn new(
        authority: LiveAuthority,
        data_dir: &Path,
        ttl: Duration,
        local: watch::Receiver<Arc<LocalCluster>>,
    ) -> Self {
        Self {
            authority,
            identification: Identification::Registrations(data_dir.to_owned()),
            ttl,
            local,
            trust: watch::channel(Arc::default()).1,
        }
    }

    /// Makes the service issue nothing to or for a revoked identity.
    pub(crate) fn with_revocations(self, trust: watch::Receiver<Arc<PeerTrust>>) -> Self {
        Self { trust, ..self }
    }

    /// Makes the service issue only to the pods of a Kubernetes cluster.
    pub(crate) fn for_pods(self, reviewer: TokenReviewer) -> Self {
        Self { identification: Identification::TokenReview(Arc::new(reviewer)), ..self }
    }

    /// Issues an SVID for the identity of whoever asks, whatever the CSR requests.
    async fn issue(
        &self,
        request: IssueSvidRequest,
        now: SystemTime,
    ) -> Result<(SpiffeId, IssueSvidResponse), IssueSvidError> {
        if request.csr.len() > MAX_CSR {
            return Err(IssueSvidError::TooLarge);
        }
        let own = self.identify(&request).await?;
        let is_concerned = |id: &&SpiffeId| **id == own || id.to_string() == request.stand_in;
        let revoked = self.trust.borrow().revoked.ids().find(is_concerned).cloned();
        if let Some(id) = revoked {
            return Err(IssueSvidError::Revoked(id));
        }
        let authority = self.clone();
        blocking(move || authority.certify(&own, &request, now)).await
    }

    async fn identify(&self, request: &IssueSvidRequest) -> Result<SpiffeId, IssueSvidError> {
        let (workload, secret) = (request.workload.clone(), request.secret.clone());
        let trust_domain = self.authority.borrow().ca.trust_domain().clone();
        match &self.identification {
            Identification::Registrations(data_dir) => {
                let data_dir = data_dir.clone();
                blocking(move || registered(&data_dir, &workload, &secret, &trust_domain)).await
            }
            Identification::TokenReview(reviewer) => {
                let pod = reviewer.identify(&workload, &secret).await.map_err(|error| match error {
                    ReviewError::Refused(refusal) => IssueSvidError::Token(refusal),
                    error => IssueSvidError::Review(error),
                })?;
                SpiffeId::new(trust_domain, pod.namespace, pod.service_account.as_str())
                    .map_err(|error| IssueSvidError::Registration(BootstrapError::Name(error)))
            }
        }
    }

    fn certify(
        &self,
        own: &SpiffeId,
        request: &IssueSvidRequest,
        now: SystemTime,
    ) -> Result<(SpiffeId, IssueSvidResponse), IssueSvidError> {
        let authority = Arc::clone(&self.authority.borrow());
        let ca = authority.workload_ca();
        let (id, chain) = match request.stand_in.as_str() {
            "" => (own.clone(), ca.issue(&request.csr, own, self.ttl, now)),
            requested => {
                let id = allowed_unmeshed_identity(own, requested, &self.local.borrow());
                let id = id.ok_or_else(|| IssueSvidError::UnmeshedIdentity(truncated(requested)))?;
                // If it is stolen from a gateway, it can serve as the service, but call nobody in its name.
                let chain = ca.issue_server_only(&request.csr, &id, self.ttl, now);
                (id, chain)
            }
        };
        let chain = chain.map_err(IssueSvidError::Issue)?;
        let chain = chain.iter().map(|der| der.as_ref().to_vec()).collect();
        let roots = authority.roots();
        Ok((id, IssueSvidResponse { chain, roots }))
    }
}

/// The identity of a registered workload that presents its secret. Blocking: it reads a file.
fn registered(
    data_dir: &Path,
    workload: &str,
    secret: &str,
    trust_domain: &TrustDomain,
) -> Result<SpiffeId, IssueSvidError> {
    match RegistrationRecord::load(data_dir, workload) {
        Ok(registered) if registered.check(secret) => {
            registered.spiffe_id(trust_domain).map_err(IssueSvidError::Registration)
        }
        Ok(_) | Err(BootstrapError::NotRegistered(_) | BootstrapError::Name(_)) => {
            Err(IssueSvidError::InvalidBootstrapSecret)
        }
        Err(error) => Err(IssueSvidError::Registration(error)),
    }
}

/// Runs work that must not hold up other requests.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, IssueSvidError> + Send + 'static,
) -> Result<T, IssueSvidError> {
    // It does not panic, so a task that is lost means that the runtime ends.
    tokio::task::spawn_blocking(work).await.unwrap_or(Err(IssueSvidError::ShuttingDown))
}

/// The unmeshed identity that a gateway requests, if an export of the cluster allows it.
fn allowed_unmeshed_identity(own: &SpiffeId, requested: &str, local: &LocalCluster) -> Option<SpiffeId> {
    let id: SpiffeId = requested.parse().ok()?;
    let ours = id.trust_domain() == own.trust_domain() && id.namespace().as_str() != SYSTEM_NAMESPACE;
    let mut endpoints = local.services.values().flat_map(|service| &service.endpoints);
    let named = endpoints.any(|endpoint| endpoint.unmeshed_identity.as_ref() == Some(&id));
    (own.is_system("gateway") && ours && named).then_some(id)
}

fn truncated(requested: &str) -> String {
    requested.chars().take(300).collect()
}

#[tonic::async_trait]
impl CertificateAuthority for CaService {
    async fn issue_svid(&self, request: Request<IssueSvidRequest>) -> Result<Response<IssueSvidResponse>, Status> {
        let request = request.into_inner();
        let workload: String = request.workload.chars().take(200).collect();
        match self.issue(request, SystemTime::now()).await {
            Ok((identity, response)) => {
                tracing::info!(workload, %identity, "svid issued");
                Ok(Response::new(response))
            }
            Err(error) => {
                tracing::warn!(workload, error = &error as &dyn std::error::Error, "failed to issue an SVID");
                Err(status(&error))
            }
        }
    }
}

fn status(error: &IssueSvidError) -> Status {
    let message = error.to_string();
    match error {
        IssueSvidError::InvalidBootstrapSecret
        | IssueSvidError::UnmeshedIdentity(_)
        | IssueSvidError::Token(_)
        | IssueSvidError::Revoked(_) => Status::permission_denied(message),
        IssueSvidError::Issue(_) | IssueSvidError::TooLarge => Status::invalid_argument(message),
        IssueSvidError::Registration(_) => Status::internal(message),
        IssueSvidError::Review(_) | IssueSvidError::ShuttingDown => Status::unavailable(message),
    }
}

#[cfg(test)]
mod tests {
    use federation_crds::parse_manifests;

    use super::*;

    const SERVICE: &str = "\
apiVersion: v1
kind: Service
metadata: {name: legacy, namespace: shop}
spec: {ports: [{name: http, port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: legacy-1
  namespace: shop
  labels: {kubernetes.io/service-name: legacy}
  annotations: {isthmus.dev/service-account: old}
addressType: IPv4
ports: [{name: http, port: 8080}]
endpoints: [{addresses: [10.0.0.9]}]
";

    fn local(export: &str) -> LocalCluster {
        let mut text = SERVICE.to_owned();
        if !export.is_empty() {
            text.push_str("---\napiVersion: multicluster.x-k8s.io/v1alpha1\nkind: ServiceExport\n");
            text.push_str(&format!("metadata: {{name: legacy, namespace: shop, annotations: {export}}}\n"));
        }
        let parsed = parse_manifests(&text, "test").expect("manifests");
        config::local::build(&config::Inventory::from_manifests(parsed), &"east.demo".parse().expect("trust domain"))
    }

    #[test]
    fn gateways_get_the_identities_that_exports_name_and_nobody_else_does() {
        const GATEWAY: &str = "isthmus-system/sa/gateway";
        const ALLOW: &str = "{isthmus.dev/unmeshed: allow}";
        const NAMED: &str = "{isthmus.dev/unmeshed: allow, isthmus.dev/unmeshed-service-account: front}";
        let cases = [
            ("the pods' own account", GATEWAY, ALLOW, "east.demo/ns/shop/sa/old", true),
            ("the account that the export names", GATEWAY, NAMED, "east.demo/ns/shop/sa/front", true),
            ("not the pods' own then", GATEWAY, NAMED, "east.demo/ns/shop/sa/old", false),
            ("another account", GATEWAY, ALLOW, "east.demo/ns/shop/sa/admin", false),
            ("another namespace", GATEWAY, ALLOW, "east.demo/ns/default/sa/old", false),
            ("another trust domain", GATEWAY, ALLOW, "west.demo/ns/shop/sa/old", false),
            ("not exported", GATEWAY, "", "east.demo/ns/shop/sa/old", false),
            ("exported for meshed pods", GATEWAY, "{}", "east.demo/ns/shop/sa/old", false),
            ("denied", GATEWAY, "{isthmus.dev/unmeshed: deny}", "east.demo/ns/shop/sa/old", false),
            ("a workload", "shop/sa/web", ALLOW, "east.demo/ns/shop/sa/old", false),
            ("the DNS shim", "isthmus-system/sa/dns", ALLOW, "east.demo/ns/shop/sa/old", false),
            ("an agent's", GATEWAY, ALLOW, "east.demo/ns/isthmus-system/sa/agent", false),
            ("no identity", GATEWAY, ALLOW, "everything", false),
        ];
        for (name, own, export, requested, expected) in cases {
            let own = format!("spiffe://east.demo/ns/{own}").parse().expect("identity");
            let requested =
                if requested.contains('/') { format!("spiffe://{requested}") } else { requested.to_owned() };
            assert_eq!(allowed_unmeshed_identity(&own, &requested, &local(export)).is_some(), expected, "{name}");
        }
    }
}
