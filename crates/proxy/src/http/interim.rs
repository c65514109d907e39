//! Interim responses (1xx), from the connection to the server to the listener (RFC 9110 §15.2).
//!
//! A request is forwarded on the task that polls its handler. The listener lends that task a queue for the duration of each
//! poll, so a request without interim responses allocates nothing for them.

use std::cell::RefCell;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use http::header::{CONTENT_LENGTH, EXPECT};
use http::{Request, Response, StatusCode, Version};
use tokio::time::Sleep;

use crate::http::{head_size, headers};

/// Maximum number of interim responses to one request, besides `100 Continue`. HTTP/2 has no flow control for them.
pub(crate) const INTERIM_MAX: usize = 32;

/// How long a client waits for the server's decision before the proxy sends `100 Continue` itself. Some clients never stop
/// waiting, and servers that ignore `expect` do not respond before they have the body.
const CONTINUE_TIMEOUT: Duration = Duration::from_secs(10);

tokio::task_local! {
    static QUEUE: RefCell<Vec<Response<()>>>;
}

/// Passes an interim response to the client of the request that the current task is forwarding, if there is one.
pub(crate) fn forward(mut head: Response<()>) {
    if head.status() == StatusCode::SWITCHING_PROTOCOLS || !head_size::may_enter(head.headers()) {
        return;
    }
    headers::strip_hop_by_hop(head.headers_mut());
    headers::strip_trusted_headers(head.headers_mut());
    head.headers_mut().remove(CONTENT_LENGTH);
    let _without_client = QUEUE.try_with(|queue| {
        let mut queue = queue.borrow_mut();
        if queue.len() <= INTERIM_MAX {
            queue.push(head);
        }
    });
}

/// Tells a client that waits for `100 Continue` to send its body, because the proxy itself needs it.
pub(crate) fn request_body() {
    forward(continue_response());
}

/// Runs a request of the proxy itself, whose interim responses are not for the client.
pub(crate) fn discard<F: Future>(request: F) -> impl Future<Output = F::Output> {
    QUEUE.scope(RefCell::default(), request)
}

fn continue_response() -> Response<()> {
    let mut head = Response::new(());
    *head.status_mut() = StatusCode::CONTINUE;
    head
}

/// Decides which interim responses the client of one request gets.
pub(crate) struct InterimRelay {
    /// Set while the client waits for `100 Continue`.
    continue_deadline: Option<Pin<Box<Sleep>>>,
    /// How many other interim responses it may still get.
    remaining: usize,
}

impl InterimRelay {
    pub(crate) fn of(request: &Request<impl http_body::Body>) -> Self {
        // HTTP/1.0 has no interim responses.
        let is_supported = request.version() >= Version::HTTP_11;
        let expects =
            || request.headers().get_all(EXPECT).iter().any(|it| it.as_bytes().eq_ignore_ascii_case(b"100-continue"));
        let waits = is_supported && !request.body().is_end_stream() && expects();
        Self {
            continue_deadline: waits.then(|| Box::pin(tokio::time::sleep(CONTINUE_TIMEOUT))),
            remaining: if is_supported { INTERIM_MAX } else { 0 },
        }
    }

    /// Whether the client has asked for `100 Continue` and has not got it.
    pub(crate) fn awaits_continue(&self) -> bool {
        self.continue_deadline.is_some()
    }

    /// Polls the handler of the request, and calls `send` for each interim response that precedes its result.
    pub(crate) fn poll_response<F: Future + ?Sized>(
        &mut self,
        cx: &mut Context<'_>,
        handler: Pin<&mut F>,
        mut send: impl FnMut(Response<()>),
    ) -> Poll<F::Output> {
        let (polled, mut heads) =
            QUEUE.sync_scope(RefCell::default(), || (handler.poll(cx), QUEUE.with(RefCell::take)));
        if polled.is_pending() && self.continue_deadline.as_mut().is_some_and(|at| at.as_mut().poll(cx).is_ready()) {
            heads.push(continue_response());
        }
        for head in heads {
            if self.admit(head.status()) {
                send(head);
            }
        }
        polled
    }

    fn admit(&mut self, status: StatusCode) -> bool {
        if status == StatusCode::CONTINUE {
            return self.continue_deadline.take().is_some();
        }
        let has_room = self.remaining > 0;
        self.remaining = self.remaining.saturating_sub(1);
        has_room
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use super::*;
    use crate::http::body;

    /// The statuses that a client that sent `expect` gets while `handler` runs.
    async fn relayed(handler: impl Future<Output = ()>) -> Vec<u16> {
        let request = Request::put("/").header(EXPECT, "100-Continue").body(body::full("x")).unwrap();
        let (mut relay, mut handler, mut seen) = (InterimRelay::of(&request), Box::pin(handler), Vec::new());
        poll_fn(|cx| relay.poll_response(cx, handler.as_mut(), |head| seen.push(head.status().as_u16()))).await;
        seen
    }

    fn hint() {
        forward(Response::builder().status(103).body(()).unwrap());
    }

    #[tokio::test(start_paused = true)]
    async fn the_proxy_sends_continue_only_when_the_server_stays_silent() {
        assert!(relayed(tokio::time::sleep(CONTINUE_TIMEOUT / 2)).await.is_empty());
        assert_eq!(relayed(tokio::time::sleep(CONTINUE_TIMEOUT * 3)).await, [100]);
    }

    #[tokio::test]
    async fn responses_to_the_proxys_own_requests_are_not_forwarded() {
        assert!(relayed(discard(async { hint() })).await.is_empty());
        assert_eq!(relayed(async { hint() }).await, [103]);
    }

    #[tokio::test]
    async fn the_number_of_interim_responses_is_limited() {
        let flood = async {
            for _ in 0..1000 {
                hint();
                tokio::task::yield_now().await;
            }
        };
        assert_eq!(relayed(flood).await.len(), INTERIM_MAX);
    }
}
