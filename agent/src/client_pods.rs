//! Tells the east-west gateways which pod has the address of a client without a sidecar (ADR 48).
//!
//! Answers come from the cluster's objects and not from a snapshot, so a slow compilation cannot make them out of date.

use std::sync::Arc;
use std::time::UNIX_EPOCH;

use api::client_pods::client_pods_server::{ClientPods, ClientPodsServer};
use api::client_pods::{Answer, LookUpRequest, LookUpResponse};
use config::resolve::client_pods::client_pod;
use discovery::client::ADDRESSES_PER_LOOKUP;
use grpc_listener::ClientIdentity;
use mesh::model::{ClientLookup, SpiffeId, Unidentified};
use tokio::sync::watch;
use tonic::{Request, Response, Status};

use crate::source::Content;

/// Maximum size of a request, in bytes. A full request with the longest IPv6 addresses fits.
const REQUEST_BYTES_MAX: usize = ADDRESSES_PER_LOOKUP * 64;

/// The gRPC service that looks up pods by address, in the newest objects of the cluster.
pub(crate) struct ClientPodService {
    pub(crate) content: watch::Receiver<Arc<Content>>,
}

impl ClientPodService {
    /// Returns the tonic service, which requires connections with a TLS identity of the local trust domain.
    pub(crate) fn into_service(self) -> ClientPodsServer<Self> {
        ClientPodsServer::new(self).max_decoding_message_size(REQUEST_BYTES_MAX)
    }
}

#[tonic::async_trait]
impl ClientPods for ClientPodService {
    async fn look_up(&self, request: Request<LookUpRequest>) -> Result<Response<LookUpResponse>, Status> {
        let peer = request.extensions().get::<ClientIdentity>().and_then(|client| client.0.clone());
        let peer = peer.ok_or_else(|| Status::unauthenticated("a client certificate is required"))?;

        let content = Arc::clone(&self.content.borrow());
        let answers = answer(&content, &peer.id, &request.get_ref().addresses)?;
        Ok(Response::new(LookUpResponse { answers: answers.iter().map(Answer::from).collect() }))
    }
}

fn answer(content: &Content, peer: &SpiffeId, addresses: &[String]) -> Result<Vec<ClientLookup>, Status> {
    if !peer.is_system("gateway") {
        return Err(Status::permission_denied("only east-west gateways may look up pods"));
    }
    if addresses.len() > ADDRESSES_PER_LOOKUP {
        return Err(Status::invalid_argument(format!("a request may have at most {ADDRESSES_PER_LOOKUP} addresses")));
    }

    let now = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs().cast_signed();
    let look_up = |address: &String| {
        if content.are_pods_stale {
            return Err(Unidentified::StalePods);
        }
        let address = address.parse().map_err(|_| Unidentified::UnknownAddress)?;
        client_pod(&content.local, peer.trust_domain(), address, now)
    };
    Ok(addresses.iter().map(look_up).collect())
}

#[cfg(test)]
mod tests {
    use config::{Inventory, Pod};
    use tonic::Code;

    use super::*;

    fn id(account: &str) -> SpiffeId {
        format!("spiffe://east.demo/ns/{account}").parse().unwrap()
    }

    fn content() -> Content {
        let pod = Pod { addresses: vec![[10, 1, 0, 7].into()], ..Pod::default() };
        let inventory =
            Inventory { pods: [("shop/web-0".to_owned(), pod)].into_iter().collect(), ..Inventory::default() };
        Content::new(Arc::new(inventory.into()), id("shop/sa/web").trust_domain())
    }

    fn names(content: &Content, addresses: &[&str]) -> Vec<Result<String, Unidentified>> {
        let addresses = Vec::from_iter(addresses.iter().map(ToString::to_string));
        let answers = answer(content, &id("isthmus-system/sa/gateway"), &addresses).unwrap();
        answers.into_iter().map(|answer| answer.map(|pod| pod.name)).collect()
    }

    #[test]
    fn each_address_gets_its_own_answer() {
        let unknown = || Err(Unidentified::UnknownAddress);
        assert_eq!(names(&content(), &["10.1.0.8", "10.1.0.7", "web"]), [unknown(), Ok("web-0".into()), unknown()]);
    }

    #[test]
    fn a_stale_list_names_no_pod() {
        let stale = Content { are_pods_stale: true, ..content() };
        assert_eq!(names(&stale, &["10.1.0.7"]), [Err(Unidentified::StalePods)]);
    }

    #[test]
    fn only_gateways_get_answers_and_only_within_the_limit() {
        let code = |peer: &str, count| answer(&content(), &id(peer), &vec![String::new(); count]).unwrap_err().code();
        assert_eq!(code("shop/sa/gateway", 1), Code::PermissionDenied);
        assert_eq!(code("isthmus-system/sa/dns", 1), Code::PermissionDenied);
        assert_eq!(code("isthmus-system/sa/gateway", ADDRESSES_PER_LOOKUP + 1), Code::InvalidArgument);
    }
}
