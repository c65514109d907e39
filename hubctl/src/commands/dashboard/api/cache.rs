//! Keeps a value that is slow to read, such as all pods of all clusters, for the requests of a page that polls.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// A younger value is used as it is.
const FRESH: Duration = Duration::from_secs(10);
/// A younger value is used while it is read again, so that a stalled cluster delays no request.
const USABLE: Duration = Duration::from_secs(60);

pub(super) struct Cache<T> {
    latest: Rc<RefCell<(Rc<T>, Instant)>>,
    /// Held by the one read that runs.
    reading: Arc<Mutex<()>>,
}

impl<T: 'static> Cache<T> {
    pub(super) fn new(value: T) -> Self {
        Self { latest: Rc::new(RefCell::new((Rc::new(value), Instant::now()))), reading: Arc::default() }
    }

    /// Polls `read` only if the value is due. Must be called inside a `LocalSet`.
    pub(super) async fn get(&self, read: impl Future<Output = Result<T>> + 'static) -> Result<Rc<T>> {
        let age = || self.latest.borrow().1.elapsed();
        let latest = Rc::clone(&self.latest);
        let refresh = async move {
            let value = Rc::new(read.await?);
            latest.replace((value, Instant::now()));
            anyhow::Ok(())
        };
        if age() >= USABLE {
            let _reading = self.reading.lock().await;
            if age() >= USABLE {
                refresh.await?;
            }
        } else if age() >= FRESH
            && let Ok(reading) = Arc::clone(&self.reading).try_lock_owned()
        {
            // A failure that lasts is reported when the value is no longer usable.
            tokio::task::spawn_local(async move { drop((refresh.await, reading)) });
        }
        Ok(Rc::clone(&self.latest.borrow().0))
    }
}

#[cfg(test)]
mod tests {
    use anyhow::anyhow;
    use tokio::time::sleep;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_slow_read_delays_no_request_until_the_value_is_too_old() {
        let slow = |value| async move {
            sleep(Duration::from_secs(15)).await;
            Ok(value)
        };
        let test = async {
            let cache = Cache::new(1);
            assert_eq!(*cache.get(slow(2)).await.unwrap(), 1);
            sleep(FRESH).await;
            let began = Instant::now();
            assert_eq!([*cache.get(slow(3)).await.unwrap(), *cache.get(slow(4)).await.unwrap()], [1, 1]);
            assert_eq!(began.elapsed(), Duration::ZERO);
            sleep(Duration::from_secs(16)).await;
            assert_eq!(*cache.get(slow(5)).await.unwrap(), 3);
            sleep(USABLE).await;
            assert!(cache.get(async { Err(anyhow!("gone")) }).await.is_err());
            assert_eq!(*cache.get(slow(6)).await.unwrap(), 6);
        };
        tokio::task::LocalSet::new().run_until(test).await;
    }
}
