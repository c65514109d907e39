//! Logs the problems of exports, rarely and with the collector's text made harmless.

use std::time::Duration;

use mesh::model::Collector;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::protocol::Signal;

/// Minimum time between two warnings of one kind.
const INTERVAL: Duration = Duration::from_secs(60);
/// Maximum length of an error in characters, before it is escaped.
const ERROR_MAX: usize = 512;
/// Shorter words in a provider's headers, such as `Bearer`, are not treated as credentials.
const SECRET_MIN: usize = 8;

/// Each kind has its own limit, so that a warning about a retry does not hide that data was lost.
#[derive(Debug, Clone, Copy)]
pub(super) enum Warning {
    Retried,
    Dropped,
    Partial,
}

/// When each kind of warning was last logged.
#[derive(Default)]
pub(super) struct Warnings(Mutex<[Option<Instant>; 3]>);

impl Warnings {
    pub(super) fn log(&self, warning: Warning, signal: Signal, collector: &Collector, error: &str) {
        if !self.admit(warning, Instant::now()) {
            return;
        }
        let message = match warning {
            Warning::Retried => "an export failed and will be retried",
            Warning::Dropped => {
                "an export failed and its batch was dropped; hint: check the provider in MeshConfig's extensionProviders"
            }
            Warning::Partial => "a collector accepted an export only in part or with a warning",
        };
        let error = harmless(error, collector.headers.values().map(String::as_str));
        let (host, port) = (collector.destination.host.text(), collector.destination.port);
        tracing::warn!(?signal, collector = host, port, error, "{message}");
    }

    fn admit(&self, warning: Warning, now: Instant) -> bool {
        let last = &mut self.0.lock()[warning as usize];
        let is_due = last.is_none_or(|last| now.duration_since(last) >= INTERVAL);
        if is_due {
            *last = Some(now);
        }
        is_due
    }
}

/// Shortens a text, and escapes what could control a terminal. Collectors often quote a credential that they reject.
fn harmless<'a>(text: &str, header_values: impl Iterator<Item = &'a str>) -> String {
    let secrets = header_values.flat_map(str::split_whitespace).filter(|word| word.len() >= SECRET_MIN);
    let text = secrets.fold(text.to_owned(), |text, secret| text.replace(secret, "[redacted]"));
    let mut escaped = String::new();
    for character in text.chars().take(ERROR_MAX) {
        match character {
            '"' | '\'' | '\\' => escaped.push(character),
            _ => escaped.extend(character.escape_debug()),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_warning_is_logged_once_in_an_interval() {
        let (warnings, start) = (Warnings::default(), Instant::now());
        for (elapsed, expected) in [(Duration::ZERO, true), (INTERVAL / 2, false), (INTERVAL, true), (INTERVAL, false)]
        {
            for warning in [Warning::Retried, Warning::Dropped, Warning::Partial] {
                assert_eq!(warnings.admit(warning, start + elapsed), expected, "{warning:?} after {elapsed:?}");
            }
        }
    }

    #[test]
    fn the_text_of_a_collector_is_short_printable_and_without_credentials() {
        let logged = |text: &str| harmless(text, ["Bearer 0123456789", "1"].into_iter());
        assert_eq!(logged("\"\u{e9}\"\n\u{1b}[2J\u{9b}\u{202e}"), "\"\u{e9}\"\\n\\u{1b}[2J\\u{9b}\\u{202e}");
        assert_eq!(logged("401: Bearer token 0123456789 expired"), "401: Bearer token [redacted] expired");
        assert_eq!(logged(&"\u{e9}".repeat(10_000)).chars().count(), ERROR_MAX);
    }
}
