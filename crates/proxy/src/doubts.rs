//! The proxies, paths and remote pods whose answers are overdue (ADR 54).
//!
//! **Guarantee:** a subject is in doubt only while something waits for its answer. Whoever waits holds a [`Doubt`], so no
//! doubt outlasts its cause.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use mesh::timers::OVERDUE_MIN;
use mesh::transport::{DialDelay, overdue_after};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};

use crate::remote_key::RemoteKey;

/// What can be in doubt.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) enum Subject {
    /// A sidecar or gateway in the local cluster, by the address of its mTLS port.
    Proxy(SocketAddr),
    /// A connection between gateways, by its id.
    Path(String),
    /// A group in another cluster, or one of its pods.
    Remote(RemoteKey),
}

/// The doubts of one proxy; clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct DoubtTable(Arc<Table>);

#[derive(Debug, Default)]
struct Table {
    /// No other lock is taken while this is held.
    subjects: Mutex<HashMap<Subject, Weak<Entry>>>,
    /// Each request asks, and nearly always needs no more than this.
    has_any: AtomicBool,
    changed: Notify,
    dial_delay: Mutex<DialDelay>,
}

/// Keeps a subject in doubt until it is dropped.
#[derive(Debug)]
pub(crate) struct Doubt(Arc<Entry>);

#[derive(Debug)]
struct Entry {
    table: DoubtTable,
    subject: Subject,
}

impl DoubtTable {
    pub(crate) fn raise(&self, subject: Subject) -> Doubt {
        self.edit(|subjects| {
            let known = subjects.entry(subject.clone()).or_default();
            let entry = known.upgrade().unwrap_or_else(|| Arc::new(Entry { table: self.clone(), subject }));
            *known = Arc::downgrade(&entry);
            Doubt(entry)
        })
    }

    pub(crate) fn is_empty(&self) -> bool {
        !self.0.has_any.load(Ordering::Acquire)
    }

    /// `subject` is called only if there are doubts.
    pub(crate) fn contains(&self, subject: impl FnOnce() -> Option<Subject>) -> bool {
        !self.is_empty() && subject().is_some_and(|it| self.0.subjects.lock().contains_key(&it))
    }

    /// Waits for a dial, and doubts its subject once the two answers that it takes are overdue. `on_silence` gets the
    /// error of such a dial, unless another one has succeeded meanwhile.
    pub(crate) async fn watch_dial<T, E>(
        &self,
        subject: Subject,
        round_trip: Duration,
        dial: impl Future<Output = Result<T, E>>,
        on_silence: impl FnOnce(&E),
    ) -> Result<T, E> {
        let began = Instant::now();
        let mut dial = pin!(dial);
        let mut doubt = None;
        let dialled = tokio::select! {
            biased;
            dialled = &mut dial => dialled,
            () = self.until_dial_is_overdue(began, round_trip) => {
                doubt = Some(self.raise(subject.clone()));
                dial.await
            }
        };

        // The dial of a group includes the wait for a silent pod. Its handshakes count instead.
        if dialled.is_ok() && !matches!(subject, Subject::Remote(_)) {
            self.record_dial(began, round_trip);
        }
        match &dialled {
            // An older dial may wait for its next SYN for seconds yet.
            Ok(_) if !self.is_empty() => self.edit(|subjects| drop(subjects.remove(&subject))),
            Err(error) if doubt.is_some_and(|it| it.0.is_current(&self.0.subjects.lock())) => on_silence(error),
            Ok(_) | Err(_) => {}
        }
        dialled
    }

    /// Resolves when the two answers of a dial or a handshake are overdue.
    pub(crate) async fn until_dial_is_overdue(&self, began: Instant, round_trip: Duration) {
        let usual = overdue_after(round_trip) * 2;
        sleep(usual).await;
        while began.elapsed() < usual + self.patience() {
            sleep(OVERDUE_MIN / 2).await;
        }
    }

    /// A dial or a handshake with one peer has succeeded.
    pub(crate) fn record_dial(&self, began: Instant, round_trip: Duration) {
        self.0.dial_delay.lock().record(began.elapsed(), round_trip, Instant::now().into_std());
    }

    /// How much longer than usual an answer may take, because dials are slow at the moment.
    pub(crate) fn patience(&self) -> Duration {
        self.0.dial_delay.lock().patience(Instant::now().into_std())
    }

    /// Resolves when `condition` holds. It is checked after each change of a doubt, and after [`Self::announce`].
    pub(crate) async fn until(&self, condition: impl Fn() -> bool) {
        loop {
            let changed = self.0.changed.notified();
            if condition() {
                return;
            }
            changed.await;
        }
    }

    /// Tells the calls that wait that something else has changed, such as the paths of a gateway.
    pub(crate) fn announce(&self) {
        self.0.changed.notify_waiters();
    }

    fn edit<T>(&self, edit: impl FnOnce(&mut HashMap<Subject, Weak<Entry>>) -> T) -> T {
        let mut subjects = self.0.subjects.lock();
        let result = edit(&mut subjects);
        self.0.has_any.store(!subjects.is_empty(), Ordering::Release);
        drop(subjects);

        self.announce();
        result
    }
}

impl Entry {
    /// Whether no answer has ended this doubt.
    fn is_current(&self, subjects: &HashMap<Subject, Weak<Self>>) -> bool {
        subjects.get(&self.subject).is_some_and(|it| std::ptr::eq(it.as_ptr(), self))
    }
}

impl Drop for Entry {
    fn drop(&mut self) {
        self.table.edit(|subjects| {
            if self.is_current(subjects) {
                subjects.remove(&self.subject);
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn subject() -> Subject {
        Subject::Path("a".to_owned())
    }

    #[test]
    fn a_doubt_ends_with_its_last_holder() {
        let table = DoubtTable::default();
        let [first, second] = [(); 2].map(|()| table.raise(subject()));
        drop(first);
        assert!(table.contains(|| Some(subject())));
        drop(second);
        assert!(table.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn a_dial_is_doubted_only_if_it_is_much_slower_than_the_last_two() {
        let table = DoubtTable::default();
        let mut doubted = Vec::new();
        for millis in [500, 500, 900, 1_100, 1, 500] {
            let dial = async {
                sleep(Duration::from_millis(millis)).await;
                doubted.push(!table.is_empty());
                Ok::<(), ()>(())
            };
            table.watch_dial(subject(), Duration::ZERO, dial, |()| {}).await.unwrap();
        }
        assert_eq!(doubted, [true, true, false, false, false, true]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_dial_counts_unless_another_has_succeeded() {
        for has_other_dial in [false, true] {
            let table = DoubtTable::default();
            let mut has_counted = false;
            let silent = async {
                sleep(Duration::from_secs(10)).await;
                Err::<(), ()>(())
            };

            let other = async {
                table.until(|| !table.is_empty()).await;
                if has_other_dial {
                    table.watch_dial(subject(), Duration::ZERO, async { Ok::<(), ()>(()) }, |()| {}).await.unwrap();
                }
                assert_eq!(table.is_empty(), has_other_dial);
            };
            let _ = tokio::join!(table.watch_dial(subject(), Duration::ZERO, silent, |()| has_counted = true), other);
            assert_eq!(has_counted, !has_other_dial);
            assert!(table.is_empty());
        }
    }
}
