//! Hides the credentials of collectors from the admin listener, which has no authentication.

use std::sync::Arc;

use mesh::model::{LogOutput, TelemetrySettings, View};

/// The view with the values of all collectors' headers replaced, because they are usually API keys.
pub fn without_credentials(view: &View) -> View {
    let mut view = view.clone();
    if let Some(workload) = view.workload.as_mut().filter(|workload| !workload.config.telemetry.is_default()) {
        let telemetry = &mut Arc::make_mut(&mut Arc::make_mut(workload).config).telemetry;
        telemetry.client.iter_mut().chain(&mut telemetry.server).map(Arc::make_mut).for_each(redact);
    }
    view
}

fn redact(settings: &mut TelemetrySettings) {
    let of_spans = settings.tracing.as_mut().map(|tracing| &mut Arc::make_mut(tracing).provider.collector);
    let of_logs = settings.access_logs.iter_mut().flatten().filter_map(|log| match &mut log.output {
        LogOutput::Collector { collector, .. } => Some(&mut **collector),
        _ => None,
    });
    for value in of_logs.chain(of_spans).flat_map(|collector| collector.headers.values_mut()) {
        "[redacted]".clone_into(value);
    }
}
