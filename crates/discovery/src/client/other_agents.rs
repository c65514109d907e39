//! Gets each lookup of pods answered by the agent that has had the latest contact with the API server (ADR 48).

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use api::client_pods::{LookUpRequest, LookUpResponse};
use dial::Dialer;
use futures_util::future::join_all;
use identity::{Credentials, PeerPolicy};
use mesh::model::ClientLookup;
use parking_lot::Mutex;
use tokio::time::{Instant, timeout};

use super::connect::{ALPN, connect};
use super::lookup_stream::LookupStream;

/// How long another agent may take to connect and answer. New connections wait meanwhile.
const ANSWER_TIMEOUT: Duration = Duration::from_millis(500);
/// How long an agent is not asked after it has failed. Without an API server, a dead agent stays on the list.
const PAUSE: Duration = Duration::from_secs(5);
/// The most other agents that one lookup asks.
const OTHERS_MAX: usize = 8;

/// The calls to agents.
pub(super) trait Agents {
    type Connection: Clone;

    /// Connects to the agent at `ip:port`.
    async fn connect(&self, address: &str) -> Option<Self::Connection>;
    async fn ask(&self, connection: Self::Connection, request: LookUpRequest) -> Option<LookUpResponse>;
}

/// The agents of the proxy's cluster.
pub(super) struct GrpcAgents {
    pub(super) dialer: Dialer,
    pub(super) credentials: Credentials,
}

impl Agents for GrpcAgents {
    type Connection = Arc<LookupStream>;

    async fn connect(&self, address: &str) -> Option<Self::Connection> {
        let trust_domain = Some(self.credentials.svid()?.id().trust_domain().clone());
        let config =
            self.credentials.client_config(PeerPolicy::System { account: "agent", trust_domain }, ALPN).ok()?;

        let connected = connect(self.dialer, address, config, &self.credentials, None).await.map(LookupStream::new);
        connected.inspect_err(|error| tracing::debug!(%error, "cannot ask another agent about client pods")).ok()
    }

    async fn ask(&self, stream: Self::Connection, request: LookUpRequest) -> Option<LookUpResponse> {
        stream
            .look_up(request)
            .await
            .inspect_err(|status| tracing::debug!(%status, "a lookup of client pods failed"))
            .ok()
    }
}

/// Asks the proxy's own agent, and the others only while that one has no contact with the API server.
pub(super) struct PodLookups<A: Agents> {
    agents: A,
    /// By address. Never held across an await.
    others: Mutex<BTreeMap<String, Other<A::Connection>>>,
}

#[derive(Clone)]
enum Other<C> {
    Connected(C),
    PausedUntil(Instant),
}

impl<A: Agents> PodLookups<A> {
    pub(super) fn new(agents: A) -> Self {
        Self { agents, others: Mutex::default() }
    }

    /// Returns no answers if the proxy has no connection to its own agent, or if the call to that agent fails.
    pub(super) async fn look_up(&self, own: Option<A::Connection>, addresses: Vec<IpAddr>) -> Vec<ClientLookup> {
        let request = LookUpRequest { addresses: addresses.iter().map(IpAddr::to_string).collect() };
        let Some(own) = own else { return Vec::new() };
        let Some(first) = self.agents.ask(own, request.clone()).await else { return Vec::new() };

        let others = first.lost_contact.as_ref().map_or(&[][..], |lost| &lost.other_agents);
        self.others.lock().retain(|address, _| others.contains(address));
        let asked = join_all(others.iter().take(OTHERS_MAX).map(|address| self.ask_other(address, &request))).await;

        let responses = std::iter::once(first).chain(asked.into_iter().flatten());
        let newest = responses.min_by_key(|it| it.lost_contact.as_ref().map(|lost| lost.milliseconds_ago));
        newest.into_iter().flat_map(|it| it.answers).map(Into::into).collect()
    }

    async fn ask_other(&self, address: &str, request: &LookUpRequest) -> Option<LookUpResponse> {
        let known = self.others.lock().get(address).cloned();
        if matches!(known, Some(Other::PausedUntil(end)) if Instant::now() < end) {
            return None;
        }

        let asking = async {
            let connection = match known {
                Some(Other::Connected(connection)) => connection,
                _ => self.agents.connect(address).await?,
            };
            Some((self.agents.ask(connection.clone(), request.clone()).await?, connection))
        };
        let (response, connection) = timeout(ANSWER_TIMEOUT, asking).await.ok().flatten().unzip();

        let state = connection.map_or_else(|| Other::PausedUntil(Instant::now() + PAUSE), Other::Connected);
        self.others.lock().insert(address.to_owned(), state);
        response
    }
}

#[cfg(test)]
mod tests {
    use api::client_pods::{Answer, LostContact};

    use super::*;

    /// An address describes its agent: `live`, `hung`, or the age of its last contact. Each agent names the pod after itself.
    struct Described(&'static [&'static str]);

    impl Agents for Described {
        type Connection = String;

        async fn connect(&self, address: &str) -> Option<String> {
            Some(address.to_owned())
        }

        async fn ask(&self, agent: String, _: LookUpRequest) -> Option<LookUpResponse> {
            if agent == "hung" {
                std::future::pending::<()>().await;
            }
            let other_agents = self.0.iter().map(ToString::to_string).collect();
            let lost_contact =
                agent.parse().ok().map(|milliseconds_ago| LostContact { milliseconds_ago, other_agents });
            let answer = Answer { pod: agent, identity: "spiffe://east.demo/ns/a/sa/b".into(), ..Answer::default() };
            Some(LookUpResponse { answers: vec![answer], lost_contact })
        }
    }

    /// Returns the agent that answered, and how long that took.
    async fn ask(lookups: &PodLookups<Described>, own: &str) -> (String, Duration) {
        let start = Instant::now();
        let answers = lookups.look_up(Some(own.to_owned()), vec![[10, 0, 0, 1].into()]).await;
        (answers[0].clone().unwrap().name, start.elapsed())
    }

    #[tokio::test(start_paused = true)]
    async fn the_agent_with_the_latest_contact_answers() {
        let cases: [(_, &[_], _); 5] = [
            ("live", &["hung"], "live"),
            ("900", &[], "900"),
            ("900", &["0", "live"], "live"),
            ("900", &["5000", "100"], "100"),
            ("900", &["5000"], "900"),
        ];
        for (own, others, expected) in cases {
            assert_eq!(ask(&PodLookups::new(Described(others)), own).await, (expected.to_owned(), Duration::ZERO));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_agent_that_hangs_delays_one_lookup_in_each_pause() {
        let lookups = PodLookups::new(Described(&["hung", "live"]));
        for _ in 0..2 {
            assert_eq!(ask(&lookups, "900").await, ("live".to_owned(), ANSWER_TIMEOUT));
            assert_eq!(ask(&lookups, "900").await, ("live".to_owned(), Duration::ZERO));
            tokio::time::sleep(PAUSE).await;
        }
    }
}
