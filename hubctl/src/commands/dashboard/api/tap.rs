//! The live requests of the page. Unlike `hubctl tap`, the stream outlives its proxies: it taps a proxy again after a
//! restart, and follows the pods that come and go.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use admin_api::live::{Problem, TapItem, TapOptions, TapRequest};
use anyhow::{Result, anyhow};
use mesh::CollectTree as _;
use serde_json::{Value, json};
use tokio::sync::mpsc;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{MissedTickBehavior, interval, sleep};

use super::installations::Installations;
use crate::installation::{Controlled, Installation};
use crate::live::tap::{self, QUEUE, Selection};

/// The time between two attempts to tap a proxy, and between two looks at the pods.
const PERIOD: Duration = Duration::from_secs(2);

/// Starts a stream of `TapItem`s, as `api.ts` describes them. It ends when its time is over, or when the receiver is
/// dropped. Must be called inside a `LocalSet`.
pub(super) fn start(
    installations: Rc<Installations>,
    current: &Installation,
    request: TapRequest,
) -> Result<mpsc::Receiver<Value>> {
    let selection = tap::select_some(current, &request)?;
    let (page, receiver) = mpsc::channel(1);

    tokio::task::spawn_local(async move {
        tokio::select! {
            () = page.closed() => {}
            () = sleep(Duration::from_secs(request.options.seconds)) => {}
            _closed = Box::pin(stream(&installations, selection, &request, &page)) => {}
        }
    });
    Ok(receiver)
}

/// Sends the items of the proxies, and all current problems whenever these change. Fails when the page has left.
async fn stream(
    installations: &Installations,
    first: Selection,
    request: &TapRequest,
    page: &mpsc::Sender<Value>,
) -> Result<()> {
    let (items, mut received) = mpsc::channel(QUEUE);
    let mut taps = Taps::new(request.options.clone(), items);
    taps.select(first);

    let mut ticks = interval(PERIOD);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut reported = Vec::new();
    loop {
        tokio::select! {
            Some(item) = received.recv() => page.send(json!(item)).await?,
            _ = ticks.tick() => {
                // Without a new list of pods, the known proxies are still tapped.
                if let Ok(installation) = installations.current().await {
                    taps.select(tap::select(&installation, request));
                }

                let problems = taps.problems();
                if problems != reported {
                    page.send(json!({"type": "problems", "problems": problems})).await?;
                    reported = problems;
                }
            }
        }
    }
}

/// Why a proxy is not tapped at the moment.
type Interruption = Rc<RefCell<Option<Problem>>>;

/// One task for each selected proxy. Dropping it ends them.
struct Taps {
    options: TapOptions,
    items: mpsc::Sender<TapItem>,
    tasks: JoinSet<()>,
    /// By the full name of the proxy.
    tapped: BTreeMap<String, Tapped>,
    /// The problems of the selection itself.
    left_out: Vec<Problem>,
}

struct Tapped {
    task: AbortHandle,
    interruption: Interruption,
}

impl Taps {
    fn new(options: TapOptions, items: mpsc::Sender<TapItem>) -> Self {
        Self { options, items, tasks: JoinSet::new(), tapped: BTreeMap::new(), left_out: Vec::new() }
    }

    /// Starts the taps of new proxies, and gives up on those that are gone.
    fn select(&mut self, Selection { proxies, problems }: Selection) {
        self.left_out = problems;
        let selected: BTreeMap<String, Controlled> = proxies.into_iter().map(|it| (it.full_name(), it)).collect_tree();

        for (_, gone) in self.tapped.extract_if(.., |name, _| !selected.contains_key(name)) {
            gone.task.abort();
        }
        while self.tasks.try_join_next().is_some() {}

        for (name, proxy) in selected {
            self.tapped.entry(name).or_insert_with(|| {
                let interruption = Interruption::default();
                let work = keep_tapping(proxy, self.options.clone(), self.items.clone(), Rc::clone(&interruption));
                Tapped { task: self.tasks.spawn_local(work), interruption }
            });
        }
    }

    fn problems(&self) -> Vec<Problem> {
        let interruptions = self.tapped.values().filter_map(|it| it.interruption.borrow().clone());
        self.left_out.iter().cloned().chain(interruptions).collect()
    }
}

/// Taps one proxy until the task is aborted.
async fn keep_tapping(
    proxy: Controlled,
    options: TapOptions,
    items: mpsc::Sender<TapItem>,
    interruption: Interruption,
) {
    loop {
        let tapped = async {
            let open = tap::open(&proxy, &options).await?;
            interruption.replace(None);
            tap::relay(&proxy, open, &items).await
        };
        let error = Box::pin(tapped).await.err().unwrap_or_else(|| anyhow!("it ended the tap"));

        interruption.replace(Some(tap::problem(&proxy, &error)));
        sleep(PERIOD).await;
    }
}
