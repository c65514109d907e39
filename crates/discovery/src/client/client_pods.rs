//! Asks the agent which pods have the addresses of unmeshed clients, on the connection of discovery (ADR 48).
//!
//! Answers are not cached, so each answer comes from a call that began after its question was asked. One call is in
//! flight at a time, and carries the questions that have waited for it. A flood of connections therefore makes calls
//! larger, but not more frequent.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use mesh::model::{ClientLookup, Unidentified};
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, timeout, timeout_at};

/// Maximum number of addresses in one call to the agent.
pub const ADDRESSES_PER_LOOKUP: usize = 256;
/// Maximum number of questions that wait for a call. The number of client connections also limits them, but a question
/// stays queued after its connection has given up.
const QUESTIONS_MAX: usize = 16 * 1024;
/// Timeout of a call to the agent. The call is then abandoned, so that later questions can go to another agent.
const CALL_TIMEOUT: Duration = Duration::from_secs(2);

/// A handle for looking up the pods of unmeshed clients. Clones share one queue of questions.
#[derive(Debug, Clone)]
pub struct ClientPods {
    questions: mpsc::Sender<Question>,
    /// Since when the agent has been silent: the start of the first call after the last one that was answered or
    /// failed. A timeout does not reset it.
    unanswered_since: Arc<Mutex<Option<Instant>>>,
}

struct Question {
    address: IpAddr,
    answer: oneshot::Sender<ClientLookup>,
}

impl ClientPods {
    /// Starts the task that makes the calls, until the last handle is dropped. `call` returns one answer for each address, or
    /// none if it fails.
    pub fn start<F>(call: impl FnMut(Vec<IpAddr>) -> F + Send + 'static) -> Self
    where
        F: Future<Output = Vec<ClientLookup>> + Send + 'static,
    {
        let (questions, waiting) = mpsc::channel(QUESTIONS_MAX);
        let unanswered_since = Arc::default();
        telemetry::spawn(make_calls(waiting, Arc::clone(&unanswered_since), call));
        Self { questions, unanswered_since }
    }

    /// Looks up the pod that has an address. Fails unless the agent answers by `deadline`.
    pub async fn look_up(&self, address: IpAddr, deadline: Instant) -> ClientLookup {
        let (answer, answered) = oneshot::channel();
        self.questions.try_send(Question { address, answer }).map_err(|_| Unidentified::NoAgent)?;

        timeout_at(deadline, answered).await.ok().and_then(Result::ok).unwrap_or(Err(Unidentified::NoAgent))
    }

    /// Looks up the pod that has an address, but waits only until the agent has been silent for `silence_timeout`.
    /// Unlike with [`Self::look_up`], an agent that hangs thus delays no later question.
    pub async fn look_up_briefly(&self, address: IpAddr, silence_timeout: Duration) -> ClientLookup {
        let silent_since = self.unanswered_since.lock().unwrap_or_else(Instant::now);
        self.look_up(address, silent_since + silence_timeout).await
    }
}

async fn make_calls<F: Future<Output = Vec<ClientLookup>>>(
    mut questions: mpsc::Receiver<Question>,
    unanswered_since: Arc<Mutex<Option<Instant>>>,
    mut call: impl FnMut(Vec<IpAddr>) -> F,
) {
    while let Some(first) = questions.recv().await {
        let mut waiting = BTreeMap::from([(first.address, vec![first.answer])]);
        while waiting.len() < ADDRESSES_PER_LOOKUP
            && let Ok(Question { address, answer }) = questions.try_recv()
        {
            waiting.entry(address).or_default().push(answer);
        }

        unanswered_since.lock().get_or_insert_with(Instant::now);
        let calling = call(waiting.keys().copied().collect());
        let Ok(lookups) = timeout(CALL_TIMEOUT, calling).await else { continue };
        *unanswered_since.lock() = None;

        for (answers, lookup) in waiting.into_values().zip(lookups) {
            for answer in answers {
                let _has_given_up = answer.send(lookup.clone());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU8, Ordering};

    use mesh::model::{ClientPod, Labels};
    use tokio::task::JoinSet;
    use tokio::time::sleep;

    use super::*;

    const CALL_TIME: Duration = Duration::from_millis(10);

    /// An agent that names each pod `<number of the call> <address>`.
    fn numbering_agent() -> ClientPods {
        let calls = AtomicU8::new(0);
        ClientPods::start(move |addresses| {
            let call = calls.fetch_add(1, Ordering::Relaxed) + 1;
            let pod = move |address| ClientPod {
                name: format!("{call} {address}"),
                identity: "spiffe://east.demo/ns/a/sa/b".parse().unwrap(),
                labels: Labels::new(),
            };
            async move {
                sleep(CALL_TIME).await;
                addresses.into_iter().map(pod).map(Ok).collect()
            }
        })
    }

    async fn name_after(pods: ClientPods, delay: Duration, host: u16) -> String {
        sleep(delay).await;
        let address = IpAddr::from([0, 0, 0, 0, 0, 0, 1, host]);
        let name = pods.look_up(address, Instant::now() + CALL_TIMEOUT).await.unwrap().name;
        name.strip_suffix(&format!(" {address}")).expect("the answer for its own address").to_owned()
    }

    #[tokio::test(start_paused = true)]
    async fn a_question_never_gets_the_answer_of_an_earlier_call() {
        let pods = numbering_agent();
        let calls = [Duration::ZERO, CALL_TIME / 2, CALL_TIME * 9].map(|delay| name_after(pods.clone(), delay, 1));
        assert_eq!(JoinSet::from_iter(calls).join_all().await, ["1", "2", "3"]);
    }

    #[tokio::test(start_paused = true)]
    async fn ten_thousand_connections_of_one_pod_take_two_calls_and_delay_nobody() {
        let pods = numbering_agent();
        let hosts = std::iter::repeat_n(1, 10_000).chain([2]);
        let calls =
            JoinSet::from_iter(hosts.map(|host| name_after(pods.clone(), Duration::ZERO, host))).join_all().await;
        assert!(calls.iter().all(|call| call == "1" || call == "2"), "{:?}", calls.last());
    }

    #[tokio::test(start_paused = true)]
    async fn an_agent_that_hangs_delays_only_the_first_brief_question() {
        let pods = ClientPods::start(|_| std::future::pending());
        let start = Instant::now();

        for round in 1..=100 {
            assert_eq!(pods.look_up_briefly([10, 0, 0, 1].into(), CALL_TIME).await, Err(Unidentified::NoAgent));
            sleep(CALL_TIMEOUT / 4).await;
            assert_eq!(start.elapsed(), CALL_TIME + CALL_TIMEOUT / 4 * round);
        }
    }
}
