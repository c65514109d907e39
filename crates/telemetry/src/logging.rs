//! Logs as JSON lines on stderr.

use std::error::Error;
use std::fmt;

use serde_json::{Map, Value};
use tracing::field::{Field, Visit};
use tracing::{Event, Subscriber};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::fmt::format::{Format, Json, JsonFields, Writer};
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields};
use tracing_subscriber::registry::LookupSpan;

use crate::log_level;

/// The environment variable that sets what is logged, such as `info,gateway=debug`; `info` by default.
pub const LOG_VARIABLE: &str = "ISTHMUS_LOG";

/// What is logged by default. hickory logs every DNS query at info: metrics count them. rustls warns about
/// every client that sends an address as its server name, so any client could fill the log.
const DEFAULT_FILTER: &str = "info,hickory_server=warn,rustls::msgs::handshake=error";

/// Logs from here on, one JSON object a line, each with the component's name. A second call changes nothing, so that
/// several components can run in the process of one test.
pub fn init_logging(component: &str) {
    let wanted = std::env::var(LOG_VARIABLE).unwrap_or_default();
    let filter = EnvFilter::try_new(if wanted.is_empty() { DEFAULT_FILTER } else { &wanted });
    let refused = filter.is_err();
    let initial = if refused || wanted.is_empty() { DEFAULT_FILTER } else { &wanted };
    let format = WithComponent { component: component.to_owned(), inner: Format::default().json().flatten_event(true) };
    let subscriber = tracing_subscriber::fmt()
        .with_env_filter(filter.unwrap_or_else(|_| EnvFilter::new(DEFAULT_FILTER)))
        .with_writer(std::io::stderr)
        .fmt_fields(JsonFields::new())
        .event_format(format)
        .with_filter_reloading();
    let handle = subscriber.reload_handle();
    if subscriber.try_init().is_err() {
        return;
    }
    log_level::install(initial, move |filter| handle.reload(filter).map_err(|error| error.to_string()));
    if refused {
        tracing::warn!(value = wanted, "{LOG_VARIABLE} is not a valid log filter; logging at level info");
    }
}

/// The JSON format with one more field in front, and with the causes of errors.
struct WithComponent {
    component: String,
    inner: Format<Json>,
}

impl<S, N> FormatEvent<S, N> for WithComponent
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(&self, ctx: &FmtContext<'_, S, N>, mut writer: Writer<'_>, event: &Event<'_>) -> fmt::Result {
        let mut line = String::new();
        self.inner.format_event(ctx, Writer::new(&mut line), event)?;
        let mut errors = Errors::default();
        event.record(&mut errors);
        if !errors.0.is_empty()
            && let Ok(mut fields) = serde_json::from_str::<Map<String, Value>>(&line)
        {
            fields.extend(errors.0);
            line = format!("{}\n", Value::Object(fields));
        }
        let name = Value::from(self.component.as_str());
        let rest = admin_api::harmless::encoded(line.strip_prefix('{').unwrap_or(&line));
        write!(writer, "{{\"component\":{name},{rest}")
    }
}

/// The fields of an event that are errors with a cause. The JSON format itself writes only the outermost message.
#[derive(Default)]
struct Errors(Map<String, Value>);

impl Visit for Errors {
    fn record_debug(&mut self, _: &Field, _: &dyn fmt::Debug) {}

    fn record_error(&mut self, field: &Field, error: &(dyn Error + 'static)) {
        if error.source().is_some() {
            self.0.insert(field.name().to_owned(), with_causes(error).into());
        }
    }
}

/// The message of an error, followed by those of its causes that it does not already quote.
pub fn with_causes(error: &dyn Error) -> String {
    let causes = std::iter::successors(error.source(), |&cause| cause.source()).map(ToString::to_string);
    causes.fold(error.to_string(), |text, cause| if text.ends_with(&cause) { text } else { format!("{text}: {cause}") })
}

#[cfg(test)]
mod tests {
    use std::io::{self, Write};
    use std::sync::Arc;

    use parking_lot::Mutex;

    use super::*;

    #[derive(Clone, Default)]
    struct SharedBuffer(Arc<Mutex<Vec<u8>>>);

    impl Write for SharedBuffer {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().extend_from_slice(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[derive(Debug, thiserror::Error)]
    #[error("cannot store")]
    struct Outer(#[source] io::Error);

    #[test]
    fn a_line_is_one_json_object_that_names_the_component() {
        let out = SharedBuffer::default();
        let writer = out.clone();
        let format = WithComponent { component: "dns".to_owned(), inner: Format::default().json().flatten_event(true) };
        let subscriber = tracing_subscriber::fmt()
            .with_writer(move || writer.clone())
            .fmt_fields(JsonFields::new())
            .event_format(format)
            .finish();
        tracing::subscriber::with_default(subscriber, || {
            let span = tracing::info_span!("query", id = 7);
            let error = Outer(io::Error::other("disk full"));
            span.in_scope(|| tracing::info!(error = &error as &dyn Error, name = "a\"b\n\u{9b}", "answered"));
        });
        let text = String::from_utf8(out.0.lock().clone()).unwrap();
        assert!(text.lines().count() == 1 && text.is_ascii(), "{text}");
        let line: serde_json::Value = serde_json::from_str(&text).unwrap();
        assert_eq!((&line["component"], &line["level"]), (&"dns".into(), &"INFO".into()));
        assert_eq!((&line["message"], &line["name"]), (&"answered".into(), &"a\"b\n\u{9b}".into()));
        assert_eq!(line["span"]["id"], 7);
        assert_eq!(line["error"], "cannot store: disk full");
    }
}
