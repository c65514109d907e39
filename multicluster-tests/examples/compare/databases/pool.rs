//! A pool of sessions in a client's pod, each with one query in flight.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use multicluster_tests::{NamespaceRuntime, Scenario};
use parking_lot::Mutex;
use tokio::task::JoinSet;

use super::clients::{Postgres, Protocol, Result, Session, Transfer};
use crate::open_loop::Latencies;

const OPEN_TIMEOUT: Duration = Duration::from_secs(30);

/// Where a pool connects.
pub(super) struct Server {
    pub(super) protocol: Protocol,
    pub(super) address: SocketAddr,
    pub(super) authority: String,
}

/// The sessions run until the pool is dropped.
pub(super) struct Pool {
    tasks: JoinSet<Result<()>>,
    took: Arc<Mutex<Vec<Duration>>>,
    copied: Arc<AtomicU64>,
    address: SocketAddr,
    runtime: NamespaceRuntime,
}

/// What a pool has done in one period.
pub(super) struct Period {
    pub(super) queries: Latencies,
    pub(super) copy_mbit: f64,
}

impl Pool {
    /// Opens all sessions at once, and returns when each has had an answer. A session waits for `pause` between queries.
    pub(super) async fn open(scenario: &Scenario, pod: &str, server: Server, size: usize, pause: Duration) -> Self {
        let mut pool = Self {
            tasks: JoinSet::new(),
            took: Arc::default(),
            copied: Arc::default(),
            address: server.address,
            runtime: NamespaceRuntime::of(&scenario.fleet, &format!("{pod}-1")),
        };

        let mut opening = JoinSet::new();
        for _ in 0..size {
            let authority = server.authority.clone();
            let open = async move {
                let mut session = Session::open(server.protocol, server.address, &authority).await?;
                session.query().await.map(|()| session)
            };
            opening.spawn_on(open, pool.runtime.handle());
        }

        for session in tokio::time::timeout(OPEN_TIMEOUT, opening.join_all()).await.expect("the sessions open in time")
        {
            let session = session.unwrap_or_else(|error| panic!("{}: {error}", server.authority));
            pool.tasks.spawn_on(keep_querying(session, pause, Arc::clone(&pool.took)), pool.runtime.handle());
        }
        pool
    }

    /// Adds a session that runs a `COPY`.
    pub(super) fn start_copy(&mut self, transfer: Transfer) {
        let address = self.address;
        let copied = Arc::clone(&self.copied);
        let copy = async move { Postgres::open(address).await?.copy(transfer, &copied).await };
        self.tasks.spawn_on(copy, self.runtime.handle());
    }

    /// Adds a session that selects 1 MB several times in a row, and returns the milliseconds of each.
    pub(super) async fn time_large_results(&self, count: usize) -> Vec<f64> {
        let address = self.address;
        let select = async move {
            let mut session = Postgres::open(address).await?;
            let mut took = Vec::new();
            for _ in 0..count {
                let began = Instant::now();
                session.select_large().await?;
                took.push(began.elapsed().as_secs_f64() * 1e3);
            }
            Result::Ok(took)
        };
        self.runtime.handle().spawn(select).await.expect("no panic").expect("the results arrive")
    }

    /// Measures the next `time`. Any error ends the benchmark.
    pub(super) async fn watch(&mut self, time: Duration) -> Period {
        self.took.lock().clear();
        self.copied.store(0, Ordering::Relaxed);
        if let Ok(ended) = tokio::time::timeout(time, self.tasks.join_next()).await {
            panic!("a session has ended: {ended:?}");
        }

        let copy_mbit = self.copied.load(Ordering::Relaxed) as f64 * 8.0 / 1e6 / time.as_secs_f64();
        Period { queries: Latencies::of(self.took.lock().drain(..).map(Some)), copy_mbit }
    }
}

async fn keep_querying(mut session: Session, pause: Duration, took: Arc<Mutex<Vec<Duration>>>) -> Result<()> {
    loop {
        let began = Instant::now();
        session.query().await?;
        took.lock().push(began.elapsed());

        if !pause.is_zero() {
            tokio::time::sleep(pause.mul_f64(rand::random_range(0.5..1.5))).await;
        }
    }
}
