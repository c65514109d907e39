//! Changes the log filter of a running process.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use admin_api::live::{LogLevel, LogLevelChange};
use parking_lot::{Mutex, MutexGuard};
use tokio::task::AbortHandle;
use tokio::time::Instant;
use tracing_subscriber::EnvFilter;

/// The longest filter, in bytes.
const FILTER_MAX: usize = 1024;
/// The longest time that a temporary filter applies.
const TEMPORARY_MAX: Duration = Duration::from_secs(30 * 24 * 3600);
const LEVELS: [&str; 6] = ["off", "error", "warn", "info", "debug", "trace"];

static OF_PROCESS: OnceLock<Arc<Filter>> = OnceLock::new();

struct Filter {
    initial: String,
    reload: Box<dyn Fn(EnvFilter) -> Result<(), String> + Send + Sync>,
    current: Mutex<Current>,
}

struct Current {
    level: String,
    /// When the initial filter returns, and the task that waits for it.
    reset: Option<(Instant, AbortHandle)>,
}

/// Makes the filter of the process changeable.
pub(crate) fn install(initial: &str, reload: impl Fn(EnvFilter) -> Result<(), String> + Send + Sync + 'static) {
    OF_PROCESS.get_or_init(|| Filter::new(initial, reload));
}

/// Applies a change to the filter of the process.
pub(crate) fn change(change: LogLevelChange) -> Result<LogLevel, String> {
    OF_PROCESS.get().ok_or("this process does not log")?.change(change)
}

impl Filter {
    fn new(initial: &str, reload: impl Fn(EnvFilter) -> Result<(), String> + Send + Sync + 'static) -> Arc<Self> {
        let current = Mutex::new(Current { level: initial.to_owned(), reset: None });
        Arc::new(Self { initial: initial.to_owned(), reload: Box::new(reload), current })
    }

    fn change(self: &Arc<Self>, change: LogLevelChange) -> Result<LogLevel, String> {
        let mut current = self.current();
        match change {
            LogLevelChange::Get => {}
            LogLevelChange::Reset => self.apply(&mut current, &self.initial)?,
            LogLevelChange::Set { level, seconds } => {
                check(&level)?;
                self.apply(&mut current, &level)?;
                let at = seconds.map(|seconds| Instant::now() + Duration::from_secs(seconds).min(TEMPORARY_MAX));
                current.reset = at.map(|at| (at, crate::spawn(Arc::clone(self).reset_at(at)).abort_handle()));
            }
        }
        let left = current.reset.as_ref().map(|(at, _)| at.saturating_duration_since(Instant::now()));
        let resets_in_seconds = left.map(|left| left.as_secs_f64().round() as u64);
        Ok(LogLevel { level: current.level.clone(), initial: self.initial.clone(), resets_in_seconds })
    }

    async fn reset_at(self: Arc<Self>, at: Instant) {
        tokio::time::sleep_until(at).await;
        let mut current = self.current();
        // A later change may have taken the lock first.
        if current.reset.as_ref().is_some_and(|(due, _)| *due == at)
            && let Err(error) = self.apply(&mut current, &self.initial)
        {
            tracing::warn!(error, "cannot restore the log level");
        }
    }

    fn apply(&self, current: &mut Current, level: &str) -> Result<(), String> {
        let filter = EnvFilter::try_new(level).map_err(|error| format!("invalid log level {level:?}: {error}"))?;
        // Before the change, so that turning logs off leaves a trace.
        tracing::warn!(from = current.level, to = level, "changing the log level");
        (self.reload)(filter)?;
        level.clone_into(&mut current.level);
        if let Some((_, task)) = current.reset.take() {
            task.abort();
        }
        Ok(())
    }

    fn current(&self) -> MutexGuard<'_, Current> {
        self.current.lock()
    }
}

/// `EnvFilter` reads an unknown word as the name of a module, so a misspelled level would turn all logs off.
fn check(filter: &str) -> Result<(), String> {
    let is_module =
        |name: &str| !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || "_:".contains(c));
    let is_valid = |directive: &str| match directive.split_once('=') {
        Some((module, level)) => is_module(module) && LEVELS.contains(&level),
        None => LEVELS.contains(&directive),
    };
    if filter.len() > FILTER_MAX {
        return Err(format!("the log level is longer than {FILTER_MAX} bytes"));
    }
    match filter.split(',').find(|directive| !is_valid(directive)) {
        Some(invalid) => {
            Err(format!("invalid log level {invalid:?}: expected one of {}, or <module>=<level>", LEVELS.join(", ")))
        }
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(level: &str, seconds: Option<u64>) -> LogLevelChange {
        LogLevelChange::Set { level: level.to_owned(), seconds }
    }

    #[tokio::test(start_paused = true)]
    async fn a_temporary_level_ends_unless_another_one_replaced_it() {
        let filter = Filter::new("info", |_| Ok(()));
        assert_eq!(filter.change(set("debug", Some(60))).unwrap().resets_in_seconds, Some(60));
        tokio::time::sleep(Duration::from_secs(61)).await;
        assert_eq!(filter.change(LogLevelChange::Get).unwrap().level, "info");

        filter.change(set("debug", Some(60))).unwrap();
        filter.change(set("warn,proxy::outbound=trace", None)).unwrap();
        tokio::time::sleep(Duration::from_secs(61)).await;
        assert_eq!(filter.change(LogLevelChange::Get).unwrap().level, "warn,proxy::outbound=trace");
        assert_eq!(filter.change(LogLevelChange::Reset).unwrap().level, "info");
    }

    #[test]
    fn an_invalid_level_changes_nothing() {
        let filter = Filter::new("info", |_| panic!("reloaded"));
        for invalid in ["", "verbose", "info,proxy", "proxy=loud", "[span{a=1}]=debug"] {
            assert!(filter.change(set(invalid, None)).unwrap_err().contains("invalid log level"), "{invalid}");
        }
    }
}
