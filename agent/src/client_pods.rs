//! Tells the east-west gateways which pod has the address of a client without a sidecar (ADR 48).
//!
//! Answers come from the cluster's objects and not from a snapshot, so a slow compilation cannot make them out of date.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use api::client_pods::client_pods_server::{ClientPods, ClientPodsServer};
use api::client_pods::{Answer, LookUpRequest, LookUpResponse, LostContact};
use config::resolve::client_pods::{client_pod, remembered_client_pod};
use discovery::client::ADDRESSES_PER_LOOKUP;
use futures_util::StreamExt as _;
use grpc_listener::ClientIdentity;
use mesh::model::{ClientLookup, SYSTEM_NAMESPACE, SpiffeId, Unidentified};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, Streaming};

use crate::source::{Content, PodContact};

/// Maximum size of a request, in bytes. A full request with the longest IPv6 addresses fits.
const REQUEST_BYTES_MAX: usize = ADDRESSES_PER_LOOKUP * 64;

/// The gRPC service that looks up pods by address, in the newest objects of the cluster.
#[derive(Clone)]
pub(crate) struct ClientPodService {
    pub(crate) content: watch::Receiver<Arc<Content>>,
    /// Where this agent serves discovery, on Kubernetes. The other agents use the same port.
    pub(crate) address: Option<SocketAddr>,
    /// Ends the streams, which would keep the agent from exiting.
    pub(crate) draining: CancellationToken,
}

impl ClientPodService {
    /// Returns the tonic service, which requires connections with a TLS identity of the local trust domain.
    pub(crate) fn into_service(self) -> ClientPodsServer<Self> {
        ClientPodsServer::new(self).max_decoding_message_size(REQUEST_BYTES_MAX)
    }

    fn respond(&self, peer: &SpiffeId, request: &LookUpRequest) -> Result<LookUpResponse, Status> {
        let content = Arc::clone(&self.content.borrow());
        let now = SystemTime::now();

        Ok(LookUpResponse {
            answers: answer(&content, peer, &request.addresses, now)?.iter().map(Answer::from).collect(),
            lost_contact: lost_contact(&content, self.address, now),
        })
    }
}

#[tonic::async_trait]
impl ClientPods for ClientPodService {
    type LookUpEachStream = BoxStream<LookUpResponse>;

    async fn look_up(&self, request: Request<LookUpRequest>) -> Result<Response<LookUpResponse>, Status> {
        self.respond(&peer_of(&request)?, request.get_ref()).map(Response::new)
    }

    async fn look_up_each(
        &self,
        request: Request<Streaming<LookUpRequest>>,
    ) -> Result<Response<Self::LookUpEachStream>, Status> {
        let peer = peer_of(&request)?;
        let service = self.clone();

        let requests = request.into_inner().take_until(self.draining.clone().cancelled_owned());
        Ok(Response::new(Box::pin(requests.map(move |request| service.respond(&peer, &request?)))))
    }
}

fn peer_of<T>(request: &Request<T>) -> Result<SpiffeId, Status> {
    let peer = request.extensions().get::<ClientIdentity>().and_then(|client| client.0.as_ref());
    peer.map(|peer| peer.id.clone()).ok_or_else(|| Status::unauthenticated("a client certificate is required"))
}

fn answer(
    content: &Content,
    peer: &SpiffeId,
    addresses: &[String],
    now: SystemTime,
) -> Result<Vec<ClientLookup>, Status> {
    if !peer.is_system("gateway") {
        return Err(Status::permission_denied("only east-west gateways may look up pods"));
    }
    if addresses.len() > ADDRESSES_PER_LOOKUP {
        return Err(Status::invalid_argument(format!("a request may have at most {ADDRESSES_PER_LOOKUP} addresses")));
    }

    let seconds = now.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs().cast_signed();
    let look_up = |address: &String| {
        let address = address.parse().map_err(|_| Unidentified::UnknownAddress)?;
        match content.pod_contact {
            PodContact::Watching => client_pod(&content.local, peer.trust_domain(), address, seconds),
            PodContact::LostSince(since) if content.inventory.manifests.settings().remembers_pods => {
                remembered_client_pod(&content.local, peer.trust_domain(), address, age(since, now))
            }
            PodContact::LostSince(_) | PodContact::ForbiddenSince(_) => Err(Unidentified::StalePods),
        }
    };
    Ok(addresses.iter().map(look_up).collect())
}

/// Tells a gateway how old the answers are, and which agents may know better.
fn lost_contact(content: &Content, own: Option<SocketAddr>, now: SystemTime) -> Option<LostContact> {
    let (PodContact::LostSince(since) | PodContact::ForbiddenSince(since)) = content.pod_contact else { return None };

    let others = own.into_iter().flat_map(|own| {
        agents(content).filter(move |it| *it != own.ip()).map(move |it| SocketAddr::new(it, own.port()))
    });
    Some(LostContact {
        milliseconds_ago: age(since, now).as_millis().try_into().unwrap_or(u64::MAX),
        other_agents: others.map(|address| address.to_string()).collect(),
    })
}

/// The addresses of the agents' pods.
fn agents(content: &Content) -> impl Iterator<Item = IpAddr> {
    let system = content.local.pods.range(format!("{SYSTEM_NAMESPACE}/")..format!("{SYSTEM_NAMESPACE}0"));
    system.filter(|(_, pod)| pod.service_account == "agent").filter_map(|(_, pod)| pod.addresses.first().copied())
}

/// A clock that was set back must not extend how long pods are remembered.
fn age(since: SystemTime, now: SystemTime) -> Duration {
    now.duration_since(since).unwrap_or(Duration::MAX)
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
        content_with("{}")
    }

    fn content_with(settings: &str) -> Content {
        let pod = |account: &str, host| Pod {
            service_account: account.to_owned(),
            addresses: vec![[10, 1, 0, host].into()],
            ..Pod::default()
        };
        let pods = [
            ("shop/web-0", pod("web", 7)),
            ("shop/agent", pod("agent", 1)),
            ("isthmus-system/agent-a", pod("agent", 2)),
            ("isthmus-system/agent-b", pod("agent", 3)),
            ("isthmus-system/gateway-0", pod("gateway", 4)),
        ];
        let mesh_config = format!(
            "{{apiVersion: v1, kind: ConfigMap, metadata: {{name: istio, namespace: istio-system}}, \
             data: {{mesh: 'isthmus: {settings}'}}}}"
        );
        let inventory = Inventory {
            manifests: federation_crds::parse_manifests(&mesh_config, "mesh.yaml").unwrap(),
            pods: pods.into_iter().map(|(key, pod)| (key.to_owned(), pod)).collect(),
            ..Inventory::default()
        };
        Content::new(Arc::new(inventory.into()), id("shop/sa/web").trust_domain())
    }

    fn minute(number: u64) -> SystemTime {
        UNIX_EPOCH + Duration::from_mins(number)
    }

    fn names(content: &Content, addresses: &[&str]) -> Vec<Result<String, Unidentified>> {
        let addresses = Vec::from_iter(addresses.iter().map(ToString::to_string));
        let answers = answer(content, &id("isthmus-system/sa/gateway"), &addresses, minute(20)).unwrap();
        answers.into_iter().map(|answer| answer.map(|pod| pod.name)).collect()
    }

    #[test]
    fn each_address_gets_its_own_answer() {
        let unknown = || Err(Unidentified::UnknownAddress);
        assert_eq!(names(&content(), &["10.1.0.8", "10.1.0.7", "web"]), [unknown(), Ok("web-0".into()), unknown()]);
    }

    #[test]
    fn a_pod_is_remembered_unless_that_is_turned_off_or_pods_may_have_changed() {
        let stale = Err(Unidentified::StalePods);
        for (settings, pod_contact, expected) in [
            ("{}", PodContact::LostSince(minute(6)), Ok("web-0".to_owned())),
            ("{}", PodContact::LostSince(minute(4)), stale.clone()),
            ("{}", PodContact::LostSince(minute(21)), stale.clone()),
            ("{}", PodContact::ForbiddenSince(minute(19)), stale.clone()),
            ("{unmeshedClientsWithoutApiServer: forget}", PodContact::LostSince(minute(19)), stale.clone()),
            ("{unmeshedClientsWithoutApiServer: forgt}", PodContact::LostSince(minute(19)), stale.clone()),
        ] {
            let content = Content { pod_contact, ..content_with(settings) };
            assert_eq!(names(&content, &["10.1.0.7"]), [expected], "{settings} {pod_contact:?}");
        }
    }

    #[test]
    fn an_agent_without_contact_names_the_other_agents() {
        let own = "10.1.0.2:15012".parse().ok();
        let lost = Content { pod_contact: PodContact::LostSince(minute(19)), ..content() };
        let expected = LostContact { milliseconds_ago: 60_000, other_agents: vec!["10.1.0.3:15012".to_owned()] };

        assert_eq!(lost_contact(&lost, own, minute(20)), Some(expected));
        assert_eq!(lost_contact(&content(), own, minute(20)), None);
    }

    #[test]
    fn only_gateways_get_answers_and_only_within_the_limit() {
        let code = |peer: &str, count| {
            answer(&content(), &id(peer), &vec![String::new(); count], minute(20)).unwrap_err().code()
        };
        assert_eq!(code("shop/sa/gateway", 1), Code::PermissionDenied);
        assert_eq!(code("isthmus-system/sa/dns", 1), Code::PermissionDenied);
        assert_eq!(code("isthmus-system/sa/gateway", ADDRESSES_PER_LOOKUP + 1), Code::InvalidArgument);
    }
}
