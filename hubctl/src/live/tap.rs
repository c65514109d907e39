//! Taps several proxies and merges their streams.

use std::collections::BTreeMap;
use std::time::Duration;

use admin_api::live::{Problem, TAP_PATH, TAP_SECONDS_MAX, TapItem, TapOptions, TapRequest};
use anyhow::{Context as _, Result, ensure};
use hint::Hint;
use http_body_util::BodyExt as _;
use hyper::body::Incoming;
use tokio::sync::mpsc;
use tokio::time::Instant;

use crate::installation::{Controlled, Installation, Role};

/// The most proxies in one tap. On Kubernetes, each is a connection to the API server.
const PROXIES_MAX: usize = 50;
/// The most items that wait for the reader. Beyond that, proxies drop events and count them.
pub(crate) const QUEUE: usize = 256;
/// The longest line from a proxy, in bytes.
const LINE_MAX: usize = 64 * 1024;
/// How long after the end of a tap a proxy may take to close it.
const GRACE: Duration = Duration::from_secs(5);

/// The proxies that a request selects.
pub(crate) struct Selection {
    pub(crate) proxies: Vec<Controlled>,
    /// Why other proxies, which may match too, are left out.
    pub(crate) problems: Vec<Problem>,
}

/// Starts to tap the selected proxies. The tap ends when its time is over, when no proxy is left, or when the receiver
/// is dropped.
pub(crate) fn tap(installation: &Installation, request: TapRequest) -> Result<mpsc::Receiver<TapItem>> {
    let Selection { proxies, problems } = select_some(installation, &request)?;
    let (items, receiver) = mpsc::channel(QUEUE);

    for problem in problems {
        let _full = items.try_send(TapItem::Problem { problem });
    }
    for proxy in proxies {
        tokio::spawn(follow(proxy, request.options.clone(), items.clone()));
    }
    Ok(receiver)
}

/// Like [`select`], but fails if no proxy matches.
pub(crate) fn select_some(installation: &Installation, request: &TapRequest) -> Result<Selection> {
    request.cluster.as_deref().map(|name| installation.cluster(name)).transpose()?;

    let selection = select(installation, request);
    if selection.proxies.is_empty() {
        let hint = "`hubctl proxy-status` lists the proxies; pods without a sidecar cannot be tapped";
        return Err(Hint::error("no sidecar or gateway matches", hint));
    }
    Ok(selection)
}

/// The proxies to tap, up to the limit.
pub(crate) fn select(installation: &Installation, request: &TapRequest) -> Selection {
    let mut proxies: Vec<_> = installation.controlled().into_iter().filter(|it| is_selected(request, it)).collect();
    if let Some(service) = &request.options.filter.service {
        proxies.sort_by_key(|proxy| distance(service, &proxy.namespace, &proxy.workload));
    }

    let mut skipped: BTreeMap<String, usize> = BTreeMap::new();
    for proxy in proxies.drain(PROXIES_MAX.min(proxies.len())..) {
        *skipped.entry(proxy.cluster).or_default() += 1;
    }
    let over_limit = skipped.into_iter().map(|(cluster, count)| {
        let message =
            format!("{count} proxies are not tapped: the limit is {PROXIES_MAX}; select a namespace or a workload");
        Problem { cluster, message }
    });

    let is_wanted = |problem: &&Problem| request.cluster.as_ref().is_none_or(|name| *name == problem.cluster);
    let unreadable = installation.unreadable.iter().filter(is_wanted).cloned();
    Selection { proxies, problems: over_limit.chain(unreadable).collect() }
}

/// Orders proxies by how likely they serve `[<namespace>/]<name>`, so that the limit skips the others.
fn distance(service: &str, namespace: &str, workload: &str) -> (bool, bool) {
    let (wanted, name) = service.split_once('/').unwrap_or((namespace, service));
    (wanted != namespace, !workload.starts_with(name))
}

fn is_selected(request: &TapRequest, proxy: &Controlled) -> bool {
    let is = |wanted: &Option<String>, own: &str| wanted.as_deref().is_none_or(|wanted| wanted == own);
    proxy.role != Role::Other
        && is(&request.cluster, &proxy.cluster)
        && is(&request.namespace, &proxy.namespace)
        && is(&request.pod, &proxy.name)
        && (is(&request.workload, &proxy.workload) || is(&request.workload, &proxy.name))
}

async fn follow(proxy: Controlled, options: TapOptions, items: mpsc::Sender<TapItem>) {
    let tapped = async { relay(&proxy, open(&proxy, &options).await?, &items).await };
    let outcome = tokio::select! {
        () = items.closed() => return,
        outcome = Box::pin(tapped) => outcome,
    };
    if let Err(error) = outcome {
        let _closed = items.send(TapItem::Problem { problem: problem(&proxy, &error) }).await;
    }
}

/// Says why a proxy is not tapped.
pub(crate) fn problem(proxy: &Controlled, error: &anyhow::Error) -> Problem {
    let message = format!("cannot tap {}/{}: {error:#}", proxy.namespace, proxy.name);
    Problem { cluster: proxy.cluster.clone(), message }
}

/// A tap that a proxy has started. Dropping it ends the tap.
pub(crate) struct OpenTap {
    body: Incoming,
    /// When the proxy must have closed the stream.
    deadline: Instant,
}

/// Asks a proxy to start a tap.
pub(crate) async fn open(proxy: &Controlled, options: &TapOptions) -> Result<OpenTap> {
    let body = proxy.post(TAP_PATH, options).await?;
    let deadline = Instant::now() + Duration::from_secs(options.seconds.min(TAP_SECONDS_MAX)) + GRACE;
    Ok(OpenTap { body, deadline })
}

/// Passes on the items of a proxy until it ends its tap.
pub(crate) async fn relay(proxy: &Controlled, tap: OpenTap, items: &mpsc::Sender<TapItem>) -> Result<()> {
    let OpenTap { mut body, deadline } = tap;
    let (name, mut pending) = (proxy.full_name(), Vec::new());
    while let Some(frame) = tokio::time::timeout_at(deadline, body.frame()).await.context("it stopped responding")? {
        let Ok(data) = frame.context("the connection broke")?.into_data() else { continue };
        for part in data.split_inclusive(|byte| *byte == b'\n') {
            pending.extend_from_slice(part);
            ensure!(pending.len() <= LINE_MAX, "it sent a line of more than {LINE_MAX} bytes");
            if part.ends_with(b"\n")
                && let Some(item) = parse(&std::mem::take(&mut pending), &name)
            {
                items.send(item).await?;
            }
        }
    }
    Ok(())
}

/// A proxy cannot speak for another pod. An item that only a newer proxy knows counts as lost.
fn parse(line: &[u8], name: &str) -> Option<TapItem> {
    match serde_json::from_slice(line) {
        Ok(TapItem::Event { mut event }) => {
            name.clone_into(&mut event.pod);
            Some(TapItem::Event { event })
        }
        Ok(TapItem::Lost { count, .. }) => Some(TapItem::Lost { pod: name.to_owned(), count }),
        Ok(TapItem::Problem { .. }) => None,
        Err(_) => Some(TapItem::Lost { pod: name.to_owned(), count: 1 }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_likely_servers_of_a_service_come_first() {
        let mut proxies = [("blog", "web"), ("blog", "reviews"), ("shop", "web"), ("shop", "reviews-v2")];
        proxies.sort_by_key(|(namespace, workload)| distance("shop/reviews", namespace, workload));
        assert_eq!(proxies, [("shop", "reviews-v2"), ("shop", "web"), ("blog", "reviews"), ("blog", "web")]);
        assert!(distance("reviews", "blog", "reviews") < distance("reviews", "blog", "web"));
    }
}
